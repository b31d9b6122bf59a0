import * as z from 'zod';
import { isSameValue } from '../../../../../contracts/lib/same-value.ts';
import { isoTimeSchema, ulidSchema } from '../../../../../contracts/spec/names.ts';
import { streamGapSchema } from '../../../../../contracts/wire/stream-gap.ts';
import type { ApiDeps } from '../../../../api-kit/deps.ts';
import { type Context, endpoint } from '../../../../api-kit/endpoint.ts';
import { newOperation, recordMerged } from '../../../../api-kit/operations.ts';
import { plainBody } from '../../../../api-kit/plain-body.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import { requireAccepted } from '../../../../api-kit/refusals.ts';
import { tenantAnswerSchema, tenantParams } from '../../../../api-kit/schemas.ts';
import { announce, refOf } from '../../../../api-kit/start-operation.ts';
import { requireTeamRetention } from '../../../../api-kit/team-limits.ts';
import { changeTenant, documentOf, requireTenant } from '../../../../api-kit/tenant-access.ts';
import { hasActivity } from '../../../../engine/activity-of.ts';
import type { Operation } from '../../../../model/operation.ts';
import { dueAt } from '../../../../model/record/engine.ts';
import { oldTenantSchema } from '../../../../model/record/migration.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { callersOf } from '../../../1-cluster/operations/callers.ts';
import { addDeferred, deferredOf } from '../../../1-cluster/operations/deferred.ts';
import { withoutMismatch } from '../plan/mismatch.ts';
import { earlierFromOf, type Restorable, restorableOf } from '../plan/restorable.ts';
import { slotAfter } from '../plan/schedule.ts';
import { rpoOf } from '../plan/stream-progress.ts';
import { mayBackUp, shippingMemberOf, withBackups } from '../plan/turn.ts';
import { type BucketContents, readBucket } from './bucket-contents.ts';
import { keepBodySchema, requireRoomToKeep } from './keep.ts';
import {
  backupsOfDeleted,
  listedBackupSchema,
  type OwnBackups,
  ownBackups,
  withExpiries,
} from './own-backups.ts';

/** A tenant's backups, and what can be restored of them. */
export const backupListSchema = z.strictObject({
  /** Newest first. Damaged backups, including those that the bucket lacks, are never used for a restore. */
  backups: z.array(listedBackupSchema),
  /**
   * Any second in this period can be restored, except for `gaps`. It covers only the current cluster.
   * Null if there is no backup yet or the tenant is deleted.
   */
  restorable: z.strictObject({ from: isoTimeSchema, until: isoTimeSchema, revision: z.int() }).nullable(),
  /**
   * Present if a restore, recovery or wake has replaced the cluster within the point-in-time window: when the earlier
   * backups begin. A dry run says whether a time between this and `restorable` can be restored.
   */
  earlierFrom: isoTimeSchema.optional(),
  /** Periods within `restorable` to which no restore is possible, oldest first. */
  gaps: z.array(streamGapSchema),
  /**
   * The RPO: seconds of writes that would have been lost if all members had been lost at `rpoAt`. That is the time of
   * the last reconcile, at most about two minutes ago.
   */
  rpoSeconds: z.int().nullable(),
  rpoAt: isoTimeSchema.nullable(),
  /** The shipping member, whose nanny uploads the deltas. */
  holder: z.string().nullable(),
  /** Why full snapshots or deltas are currently not reaching S3. */
  trouble: z.string().nullable(),
  nextFullAt: isoTimeSchema.nullable(),
  /** The part of this list that could not be compared with the bucket, and why. Null if all of it was compared. */
  unchecked: z.string().nullable(),
  /** This tenant has the backups from before the move. */
  movedFrom: oldTenantSchema.optional(),
});

export const listBackups = endpoint({
  method: 'get',
  path: '/v1/tenants/{tenantId}/backups',
  operationId: 'listBackups',
  access: { role: 'viewer', scope: 'tenant' },
  summary: 'List full snapshots, newest first, and the restorable period',
  description: 'Also works for a deleted tenant while its backups are kept.',
  answers: { 200: { description: 'The backups', schema: backupListSchema } },
  refusals: [404],
  async handle({ params: { tenantId } }, { deps }) {
    const owned = await ownBackups(deps, tenantId);
    const { tenant, backups } = owned;
    const owner = tenant ?? owned.tombstones[0];
    const contents = owner
      ? await readBucket(deps, owner, tenant, backups)
      : {
          backups: [...backups],
          deltas: [],
          unchecked: 'The cell of the deleted tenant is not known, so objects may be missing.',
        };
    return { status: 200, body: backupListOf(owned, contents, deps.clock.now()) };
  },
});

export const listBackupsOfLife = endpoint({
  method: 'get',
  path: '/v1/lives/{tenantId}/{lifeId}/backups',
  operationId: 'listBackupsOfLife',
  access: { role: 'owner', scope: 'tenant' },
  summary: 'List the full snapshots of a deleted tenant of this name',
  params: tenantParams.extend({ lifeId: ulidSchema }),
  answers: { 200: { description: 'The backups', schema: backupListSchema } },
  refusals: [404],
  async handle({ params: { tenantId, lifeId } }, { deps }) {
    const owned = { ...(await backupsOfDeleted(deps, tenantId, lifeId)), tenant: undefined };
    const contents = await readBucket(deps, owned.tombstones[0]!, undefined, owned.backups);
    return { status: 200, body: backupListOf(owned, contents, deps.clock.now()) };
  },
});

function backupListOf(
  { tenant, tombstones }: OwnBackups,
  contents: BucketContents,
  now: Date,
): z.infer<typeof backupListSchema> {
  const period = tenant && restorableOf(tenant, contents.backups, contents, now);
  const earlierFrom = period && earlierFromOf(tenant, contents.backups, period, now);
  return {
    backups: withExpiries({ tenant, tombstones, backups: contents.backups }, now),
    restorable: period ? { from: period.from, until: period.until, revision: period.revision } : null,
    ...(earlierFrom && { earlierFrom }),
    gaps: period?.gaps ?? [],
    ...streamOf(tenant, period, now),
    nextFullAt: tenant && mayBackUp(tenant) ? slotAfter(tenant, now).toISOString() : null,
    unchecked: contents.unchecked ?? null,
    ...(tenant?.migration?.oldTenant && { movedFrom: tenant.migration.oldTenant }),
  };
}

/** The shipping member's report counts only as far as the bucket has its deltas. */
function streamOf(tenant: TenantRecord | undefined, period: Restorable | undefined, now: Date) {
  const none = { rpoSeconds: null, rpoAt: null, holder: null, trouble: null };
  if (tenant === undefined || hasActivity(tenant, 'hibernated', 'moved', 'vacating')) return none;
  const [shipper, trouble = null] = [shippingMemberOf(tenant), tenant.backups?.trouble?.reason];
  if (shipper === undefined) return { ...none, trouble };
  const holder = shipper.member;
  if (period === undefined)
    return { ...none, holder, trouble: trouble ?? 'No usable full snapshot is left.' };
  const isLost = period.revision < shipper.shippedRevision;
  const { seconds, at } = rpoOf(tenant, now, isLost ? period.until : undefined)!;
  const loss = isLost
    ? `Deltas after revision ${period.revision} were shipped, but are missing or damaged.`
    : null;
  return { rpoSeconds: seconds, rpoAt: at, holder, trouble: trouble ?? shipper.problem ?? loss };
}

const takeBackupBodySchema = z.strictObject({ keep: keepBodySchema.optional() });

export const takeBackup = endpoint({
  method: 'post',
  path: '/v1/tenants/{tenantId}/backups',
  operationId: 'takeBackup',
  schemaNames: { request: 'BackupRequest' },
  access: { role: 'operator', scope: 'tenant' },
  summary: 'Take a full snapshot now',
  description:
    'Full snapshots are taken automatically every `spec.backup.intervalMinutes`, and deltas are uploaded in ' +
    'between. Repeating the request while a snapshot is in progress returns the same operation. With `keep`, the ' +
    'snapshot is kept as by `keepBackup`, and the request is refused while a different one is in progress.',
  body: plainBody(takeBackupBodySchema, true),
  answers: { 202: { description: 'Accepted', schema: tenantAnswerSchema } },
  refusals: [404, 409, 413, 415, 422],
  async handle({ params: { tenantId }, body: { keep } }, context) {
    const { deps } = context;
    if (keep !== undefined) {
      requireTeamRetention(deps, tenantId, keep.seconds * 1000);
      requireRoomToKeep(tenantId, (await ownBackups(deps, tenantId)).backups, keep.name, deps.clock.now());
    }
    const request = (newest: TenantRecord, { operationId }: Operation, now: Date) => {
      // A backup that an operation or a user has already requested takes priority.
      const wanted = newest.backups?.wanted ?? {
        reason: 'on-demand' as const,
        since: now.toISOString(),
        operationId,
      };
      return withBackups(newest, { wanted, ...(keep && { keep: { ...keep, operationId } }) });
    };
    return beginOrJoin(context, tenantId, 'backup', 'Full backup', request, (newest, { operationId }) => {
      if (keep === undefined || isSameValue(newest.backups?.keep, { ...keep, operationId })) return;
      throw new ApiError(
        'operation-under-way',
        `Another snapshot of "${tenantId}" is being taken. Try again when it has ended: nanny operations ${tenantId} ${operationId}`,
      );
    });
  },
});

export const proveBackup = endpoint({
  method: 'post',
  path: '/v1/tenants/{tenantId}/drill',
  operationId: 'proveBackup',
  access: { role: 'operator', scope: 'tenant' },
  summary: 'Verify the newest backup now (run a drill)',
  description:
    'Drills run automatically every `spec.backup.drillHours`. A separate worker restores the newest full snapshot ' +
    'and its deltas, and compares the hash with a live member at the same revision. The cluster is not affected. ' +
    'For a hibernated tenant, the worker restores the hibernation snapshot, and nothing is compared. ' +
    'If data is damaged, missing or different, the operation fails and the condition `BackupProven` reports it. ' +
    'Repeating the request while a drill is in progress returns the same operation. After a drill has found a ' +
    'mismatch, `accept=cluster` declares the data in the cluster correct: later backups are no longer suspect, ' +
    'and retention applies to the older ones again.',
  query: z.strictObject({ accept: z.literal('cluster').optional() }),
  answers: { 202: { description: 'Accepted', schema: tenantAnswerSchema } },
  refusals: [404, 409, 422],
  async handle({ params: { tenantId }, query: { accept } }, context) {
    if (accept !== undefined) await acceptCluster(context.deps, tenantId);
    const what = accept === undefined ? 'Drill' : "Drill that accepts the cluster's data";
    return beginOrJoin(context, tenantId, 'drill', what, (newest) => newest);
  },
});

/** Runs before the drill begins, so that the drill restores the newest backup and not the disputed one. */
async function acceptCluster({ store }: ApiDeps, tenantId: string): Promise<void> {
  const tenant = await requireTenant({ store }, tenantId);
  requireAccepted(tenant, 'drill');
  for (const backup of await store.listBackups(tenantId)) {
    const isOpen = backup.mismatch !== undefined && backup.incarnation === tenant.incarnation.number;
    if (isOpen) await store.putBackup(withoutMismatch(backup));
  }
}

/**
 * Starts a backup or a drill, concurrently with any other operation. If one of the same kind is in progress, returns that
 * operation.
 * @param requireSame throws if the operation in progress cannot stand in for the requested one
 */
async function beginOrJoin(
  context: Context,
  tenantId: string,
  kind: 'backup' | 'drill',
  what: string,
  change: (tenant: TenantRecord, operation: Operation, now: Date) => TenantRecord,
  requireSame?: (tenant: TenantRecord, current: Operation) => void,
) {
  const { deps, caller } = context;
  const operation = newOperation(context, tenantId, kind, `${what} requested by ${caller.arn}`);
  const { tenant, changed } = await changeTenant(deps, tenantId, (newest) => {
    if (deferredOf(newest, kind) !== undefined) return undefined;
    requireAccepted(newest, kind);
    const now = deps.clock.now();
    const since = now.toISOString();
    const entry = { ...refOf(operation), since, callers: callersOf(operation) };
    return dueAt(addDeferred(change(newest, operation, now), entry), now);
  });
  // The record is unchanged only if such an operation was in progress already.
  const current = changed ? operation : { ...operation, ...refOf(deferredOf(tenant, kind)!) };
  if (!changed) requireSame?.(tenant, current);
  const stored = await deps.store.getOperation(tenantId, current.operationId);
  // The operation has no item of its own yet: it is new, or an earlier request was interrupted before it wrote one.
  if (stored === undefined) await announce(context, tenant, current);
  const merged =
    stored && !changed
      ? await recordMerged(context, stored, `${what} requested while one is in progress`)
      : stored;
  return {
    status: 202 as const,
    body: { tenant: await documentOf(deps, tenant), operation: merged ?? current },
  };
}
