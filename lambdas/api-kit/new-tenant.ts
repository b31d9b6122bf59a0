import { plural } from '../../contracts/api/amounts.ts';
import { newNameProblem } from '../../contracts/api/requests/tenant-name.ts';
import { ConflictError, ControlPlaneError, InvalidRequestError } from '../../contracts/lib/errors.ts';
import { firstStatus } from '../engine/phase.ts';
import { isAhead } from '../features/2-records/backup/descriptor.ts';
import { inherit, inheritedSpec, type Succession } from '../features/4-lifecycle/inheritance/inherit.ts';
import type { Operation } from '../model/operation.ts';
import { firstSchedule } from '../model/record/engine.ts';
import type { Restore } from '../model/record/restore-source.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import { leavesTeam, teamOf } from '../model/team.ts';
import type { ApiDeps } from './deps.ts';
import { noteOperation } from './earlier-attempt.ts';
import type { Context } from './endpoint.ts';
import { newOperation } from './operations.ts';
import { giveUpReservation } from './placement.ts';
import { ApiError } from './problem.ts';
import { announce, withOperation } from './start-operation.ts';

/** @param field the part of the request that has the name */
export function checkNewName(name: string, field: 'tenantId' | 'into'): void {
  const message = newNameProblem(name);
  if (message === undefined) return;
  throw new InvalidRequestError(`The name "${name}" ${message}.`, [{ field, message }]);
}

/** @throws ApiError `quota-exceeded` */
export async function checkQuota({ deps }: Context): Promise<void> {
  const count = await deps.store.count();
  if (count < deps.maxTenants) return;
  throw new ApiError(
    'quota-exceeded',
    `This deployment has ${plural(count, 'tenant')} and its limit is ${deps.maxTenants}. Delete one, or raise maxTenants in its configuration.`,
  );
}

/** A create does not need S3, so it waits no longer than this for the descriptor. */
const descriptorWaitMs = 3_000;

/**
 * A deleted tenant of this name may have left backups. The new tenant starts with a higher incarnation, so that the
 * keys of their backups never collide.
 * @throws ApiError `conflict` if the bucket has a descriptor for this name but the table has lost the record
 */
export async function firstIncarnation({ deps }: Context, tenantId: string): Promise<number> {
  const { store } = deps;
  const described = await deps.descriptors.get(tenantId, descriptorWaitMs).catch((error: unknown) => {
    if (!(error instanceof ControlPlaneError && error.retryable)) throw error;
    deps.log.warn(`The descriptor was not checked: ${error.message}`, { tenantId });
    return undefined;
  });
  const descriptor = described?.descriptor;
  const [former, tombstones] = await Promise.all([
    store.listBackups(tenantId),
    store.listTombstones(tenantId),
  ]);
  // A record that exists by now is from a concurrent request, and `store.create` reports that.
  if (descriptor && isAhead(descriptor, { tenant: undefined, tombstones }) && !(await store.get(tenantId))) {
    throw new ApiError(
      'conflict',
      `The table has no record of "${tenantId}", but the backup bucket describes a tenant of that name that was not deleted. Its cluster may be running. Repair the table first: nanny rebuild ${tenantId}`,
    );
  }
  return (
    1 +
    Math.max(
      0,
      ...[...tombstones, ...(descriptor?.tombstones ?? [])].map(
        ({ incarnations }) => incarnations?.last ?? 0,
      ),
      ...former.map(({ incarnation }) => incarnation),
    )
  );
}

interface NewTenant extends Pick<TenantRecord, 'tenantId' | 'cell' | 'spec'> {
  readonly id: string;
  /** Of the first incarnation. */
  readonly number: number;
  /** For the condition Ready. */
  readonly message: string;
}

/** The record of a tenant that has no members and no operation yet. */
export function newRecord(
  { deps, caller }: Context,
  { tenantId, id, cell, spec, number, message }: NewTenant,
  now: Date,
): TenantRecord {
  const since = now.toISOString();
  return {
    schemaVersion: 1,
    tenantId,
    id,
    cell,
    owner: caller.arn,
    createdAt: since,
    recordVersion: 1,
    generation: 1,
    observedGeneration: 0,
    spec,
    status: firstStatus([{ type: 'Ready', status: 'False', reason: 'Creating', message, since }]),
    incarnation: { state: 'gathering', number, token: deps.ids.clusterToken() },
    firstIncarnation: number,
    members: {},
    fence: 0,
    highestRevision: 0,
    schedule: firstSchedule(now),
  };
}

/**
 * Writes the first record of a tenant. If that is refused, its place in the cell is released.
 * @throws ConflictError if another request has created the tenant, ApiError if its team cannot have it
 */
export async function storeNewTenant({ deps }: Context, tenant: TenantRecord): Promise<void> {
  const { tenantId, cell } = tenant;
  try {
    await deps.store.create(tenant);
  } catch (error) {
    if (error instanceof ConflictError || error instanceof ApiError)
      await giveUpReservation(deps, cell, tenantId, await deps.store.get(tenantId));
    throw error;
  }
}

/** The teams of a tenant that is created from the backups of another name, or of its own. */
export const teamsOfCopy = ({ teams }: Pick<ApiDeps, 'teams'>, from: string, into: string) => ({
  team: teamOf(teams, into),
  leavesTeam: leavesTeam(teamOf(teams, from), teams, into),
});

export interface FromBackup {
  readonly tenantId: string;
  readonly succession: Succession;
  /** Reserves a place for the tenant. @returns the id of its cell */
  readonly place: () => Promise<string>;
  readonly restore: Omit<Restore, 'operationId' | 'incarnation' | 'knownRevision'>;
  /** For the operation and the timeline. */
  readonly message: string;
  /** The fields of the response besides `tenant` and `operation`, for a retry of the request. */
  readonly details: object;
  /** Further fields of the record, which are not inherited. */
  readonly more?: (operationId: string) => Partial<TenantRecord>;
  /** Stores further items before the record. */
  readonly prepare?: (id: string) => Promise<void>;
}

/** Creates a tenant whose first cluster starts from a backup. */
export async function createFromBackup(
  context: Context,
  { tenantId, succession, place, restore, message, details, more, prepare }: FromBackup,
): Promise<{ tenant: TenantRecord; operation: Operation }> {
  const { deps } = context;
  const spec = inheritedSpec(succession);
  await checkQuota(context);
  const number = await firstIncarnation(context, tenantId);
  const id = deps.ids.ulid();
  const operation = newOperation(context, tenantId, 'create', message);
  const { operationId } = operation;
  const now = deps.clock.now();
  const cell = await place();
  const creating = `The cluster is being created from a backup of ${restore.pin.from}.`;
  const fresh: TenantRecord = {
    ...newRecord(context, { tenantId, id, cell, spec, number, message: creating }, now),
    restore: { ...restore, operationId, incarnation: number, knownRevision: 0 },
    ...more?.(operationId),
  };
  const tenant = withOperation(inherit(fresh, succession, now), operation, now);
  await prepare?.(id);
  await noteOperation(context, operation, details);
  await storeNewTenant(context, tenant);
  await announce(context, tenant, operation);
  return { tenant, operation };
}
