import * as z from 'zod';
import { type Catalogue, catalogueFrom } from '../../../../../contracts/api/backups/catalogue.ts';
import type { Behind } from '../../../../../contracts/api/restore/behind.ts';
import { restoreToleranceMs } from '../../../../../contracts/backup/time-marks.ts';
import { isoTimeSchema } from '../../../../../contracts/spec/names.ts';
import type { ApiDeps } from '../../../../api-kit/deps.ts';
import { probeLiving } from '../../../../api-kit/liveness.ts';
import { requestReconcile } from '../../../../api-kit/operations.ts';
import { ApiError, BackupsBehindError, SubjectError } from '../../../../api-kit/problem.ts';
import { cellOf, changeTenant } from '../../../../api-kit/tenant-access.ts';
import type { LiveRevision, RequestedTarget } from '../../../../model/record/restore-source.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { catalogueBetween } from '../../../2-records/backup/catalogue/own.ts';
import { withSnapshotAfter } from '../../../2-records/backup/changes.ts';
import { usableSnapshots } from '../../../2-records/backup/plan/choice.ts';
import { spansFor } from '../../../2-records/backup/plan/choose.ts';
import { ofTenant } from '../../../2-records/backup/plan/of-tenant.ts';
import { shippingMemberOf } from '../../../2-records/backup/plan/turn.ts';
import { readCatalogue } from '../../../2-records/backup/steps/catalogue.ts';
import { type Delivery, deliveryOf, describeEnd } from '../../../2-records/restore-source/plan/delivery.ts';
import { type Pinned, withFixedEnd } from '../../../2-records/restore-source/plan/pin.ts';
import { behindOf } from '../plan/behind.ts';
import type { CloneSource } from './deleted-tenant.ts';

export type RestorePoint = Extract<Pinned, { kind: 'pinned' }> & {
  readonly target: RequestedTarget;
  readonly requestedAt: string;
  /** Set while the live cluster has writes up to the target that the backups lack. `pin` is then only an estimate. */
  readonly catchUp: { readonly meanwhile: string } | undefined;
  /** Whether `pin` is known to have every write up to the target. */
  readonly isComplete: boolean;
  /** The backups from which `pin` was chosen. */
  readonly catalogue: Catalogue;
  /** The tenant's record after the cluster was probed. */
  readonly seen: TenantRecord | undefined;
  /** The revision of the running cluster. Undefined if there is none, or if the backups are those of a deleted tenant. */
  readonly living: LiveRevision | undefined;
  readonly behind: Behind | undefined;
  /** For a time that the marks do not show within the tolerance: how many seconds earlier the last mark is. */
  readonly shortfallSeconds: number | undefined;
};

export interface PointOptions {
  readonly target: RequestedTarget;
  /** The beginning of an error message. */
  readonly refusal: string;
  readonly acceptSuspect?: boolean | undefined;
  /** When the request was first sent, if it is repeated. @default now */
  readonly asOf?: string | undefined;
  /** The caller needs the cluster's present revision or users, so it is observed anew. */
  readonly observesAnew?: boolean;
}

export const acceptSuspectSchema = z
  .boolean()
  .default(false)
  .describe('Uses a suspect backup, which may hold wrong values, if no other one reaches the restore point.');

export const asOfQuery = z.strictObject({
  asOf: isoTimeSchema
    .optional()
    .describe('Repeats a request that was answered with `backups-behind`: the `asOf` of that answer.'),
});

/** A change usually reaches S3 within 5 s. The response must be sent within the function's 15 s timeout. */
export const shippingWaitMs = 8_000;
export const pollMs = 500;

export function requestedTargetOf(to: 'newest' | number | string | { backup: string }): RequestedTarget {
  if (typeof to === 'object') return { kind: 'backup', ...to };
  if (to === 'newest') return { kind: 'newest' };
  return typeof to === 'number'
    ? { kind: 'revision', revision: to }
    : { kind: 'time', at: new Date(to).toISOString() };
}

/**
 * Resolves a target to the revision that a restore or a download then delivers. If the target includes changes that are
 * about to reach S3, it waits for them. If they take longer, the result has `catchUp`.
 * @param found the current tenant of the name, if there is one
 * @throws ApiError `conflict`, `suspect-backup`
 */
export async function resolveRestorePoint(
  deps: ApiDeps,
  source: Omit<CloneSource, 'spec'>,
  found: TenantRecord | undefined,
  options: PointOptions,
): Promise<RestorePoint> {
  const { tenantId, cell, former } = source;
  const { target, refusal, acceptSuspect = false, asOf } = options;
  const { store, clock } = deps;
  const begunMs = clock.now().getTime();
  const requestedAt = new Date(asOf ? Math.min(Date.parse(asOf), begunMs) : begunMs).toISOString();
  const atMs = Date.parse(target.kind === 'time' ? target.at : requestedAt);
  if (target.kind === 'time' && atMs > begunMs) {
    throw new ApiError('conflict', `${target.at} is in the future: choose a time that has passed.`);
  }
  const neededMs = former === undefined && mayBeUnshipped(target, found) ? atMs : 0;
  const { tenant: seen, living: probed } =
    found === undefined ? {} : await probeLiving(deps, found, options.observesAnew ? begunMs : neededMs);
  // Another tenant's revisions say nothing of how far this state is behind.
  const [owner, living] = former === undefined ? [seen, probed] : [];
  const objects = deps.objectsOf(cellOf(deps, source));
  // The backups under a name may belong to several tenants. `former` is a deleted one that was addressed by its id.
  const own = (all: Catalogue) => (former ? catalogueBetween(all, former) : ofTenant(all, seen ?? source));
  const resolve = async () => {
    const catalogue = own(
      await readCatalogue({ store, objects }, cell, tenantId, (some) => spansFor(target, own(some))),
    );
    const request = { target, requestedAt, acceptSuspect, living };
    return { catalogue, delivery: deliveryOf(request, catalogue, cell, owner, clock.now()) };
  };

  const { catalogue, delivery: pinned } = await resolveOnceShipped(
    clock,
    resolve,
    begunMs,
    isShipping(owner, living),
  );
  if (pinned.kind === 'refused') {
    const message = `${refusal}: ${pinned.problem}.${earlierBackups(seen)}`;
    throw new SubjectError(pinned.code, 'restore-point', message);
  }
  const pin = withFixedEnd(pinned.pinned.pin);
  const { expectedRevision: revision, contentAt: coveredUntil } = pin;
  return {
    ...pinned.pinned,
    pin,
    target,
    requestedAt,
    catchUp: pinned.kind === 'behind' ? { meanwhile: describeEnd(target, catalogue, cell) } : undefined,
    isComplete: pinned.kind === 'ready' && pinned.isComplete,
    catalogue,
    seen,
    living,
    behind: living && behindOf({ revision, coveredUntil }, living),
    shortfallSeconds: shortfallOf(target, coveredUntil),
  };
}

/** The cluster's revision then says which changes to wait for, so it must be observed at the target's time or later. */
const mayBeUnshipped = (target: RequestedTarget, tenant: TenantRecord | undefined): boolean =>
  target.kind === 'revision' ? target.revision > (tenant?.highestRevision ?? 0) : target.kind !== 'backup';

function shortfallOf(target: RequestedTarget, coveredUntil: string): number | undefined {
  const shortMs = target.kind === 'time' ? Date.parse(target.at) - Date.parse(coveredUntil) : 0;
  return shortMs > restoreToleranceMs ? Math.ceil(shortMs / 1_000) : undefined;
}

/** Waiting within a request helps only if the change stream works. */
function isShipping(tenant: TenantRecord | undefined, living: LiveRevision | undefined): boolean {
  const shippingMember = tenant && shippingMemberOf(tenant);
  return living?.answered === true && shippingMember !== undefined && shippingMember.problem === undefined;
}

function earlierBackups(tenant: TenantRecord | undefined): string {
  const old = tenant?.migration?.oldTenant;
  return old ? ` The backups from before its move belong to "${old.tenantId}" at ${old.url}.` : '';
}

/** Resolves the target again while the backups are behind, for at most `shippingWaitMs`. */
async function resolveOnceShipped<T extends { readonly delivery: Delivery }>(
  clock: ApiDeps['clock'],
  resolve: () => Promise<T>,
  begunMs: number,
  mayWait: boolean,
): Promise<T> {
  let resolved = await resolve();
  let waitedMs = clock.now().getTime() - begunMs;
  while (mayWait && resolved.delivery.kind === 'behind' && waitedMs < shippingWaitMs) {
    await clock.sleep(pollMs);
    resolved = await resolve();
    waitedMs = Math.max(waitedMs + pollMs, clock.now().getTime() - begunMs);
  }
  return resolved;
}

/**
 * Has the cluster save the writes that the backups lack. For the newest state, a full snapshot overtakes a slow change
 * stream. Only the change stream can supply an earlier state, and the backup function moves one that is stuck.
 */
export async function fetchMissingWrites(deps: ApiDeps, point: RestorePoint): Promise<void> {
  const { catchUp, seen, target, requestedAt } = point;
  if (catchUp === undefined || seen === undefined) return;
  await requestBackups(deps, seen, (tenant) =>
    target.kind === 'newest' ? withSnapshotAfter(tenant, requestedAt, 'new-chain') : undefined,
  );
}

/**
 * The backups of a tenant that gets the data of a deleted one. It keeps its clients, and so its own users.
 * @throws ApiError `not-available`
 */
export async function backupsWithUsers(deps: ApiDeps, tenant: TenantRecord): Promise<Catalogue> {
  const { tenantId, cell } = tenant;
  const objects = deps.objectsOf(cellOf(deps, tenant));
  const all = await readCatalogue({ store: deps.store, objects }, cell, tenantId);
  const catalogue = catalogueFrom(ofTenant(all, tenant), tenant.firstIncarnation ?? 1);
  if (usableSnapshots(catalogue).some(({ doubted }) => doubted === undefined)) return catalogue;
  throw new ApiError(
    'not-available',
    `"${tenantId}" keeps its own users, and has no usable snapshot of them. Take one with "nanny backup create ${tenantId} --wait", or restore into a new tenant.`,
  );
}

/** Has the cluster save its changed users. */
export const fetchUsers = (deps: ApiDeps, { seen, requestedAt }: RestorePoint): Promise<void> =>
  requestBackups(deps, seen!, (tenant) => withSnapshotAfter(tenant, requestedAt, 'users-changed'));

async function requestBackups(
  deps: ApiDeps,
  { tenantId }: TenantRecord,
  request: (tenant: TenantRecord) => TenantRecord | undefined,
): Promise<void> {
  const { tenant } = await changeTenant(deps, tenantId, request);
  await requestReconcile(deps, tenant, 'backup');
}

/**
 * For a request that has no operation to wait in. Its client repeats it until the backups have caught up.
 * @throws BackupsBehindError
 */
export async function requireCaughtUp(deps: ApiDeps, point: RestorePoint, refusal: string): Promise<void> {
  if (point.catchUp === undefined) return;
  await fetchMissingWrites(deps, point);
  const { requestedAt } = point;
  throw new BackupsBehindError(
    `${refusal} yet: the backups lack writes that the cluster has, and are fetching them. ` +
      `Repeat the request with the query parameter asOf=${requestedAt}. ${point.catchUp.meanwhile}`,
    requestedAt,
  );
}
