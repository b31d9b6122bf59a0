import type { Operation } from '../../model/operation.ts';
import type { TenantRecord } from '../../model/record/tenant.ts';
import { lastOf } from './catalogue/last.ts';
import { runningOf, withBackups } from './plan/turn.ts';

/**
 * Requests a full snapshot that begins at this time or later. Undefined if one has begun, or is requested already. It stands
 * in for the change stream, so it is paced like one after a break, and displaces none that a user has taken by hand.
 */
export function withSnapshotAfter(tenant: TenantRecord, since: string): TenantRecord | undefined {
  const [running, wanted] = [runningOf(tenant), tenant.backups?.wanted];
  const hasBegun = ((running ?? lastOf(tenant))?.startedAt ?? '') >= since;
  const isQueued = wanted !== undefined && (running === undefined || wanted.since > running.startedAt);
  return hasBegun || isQueued ? undefined : withBackups(tenant, { wanted: { reason: 'new-chain', since } });
}

/** For a cancelled backup or drill. A snapshot that is being written is still completed. A drill's worker is stopped. */
export function withoutBackupRequest(
  tenant: TenantRecord,
  { operationId, kind }: Pick<Operation, 'operationId' | 'kind'>,
): TenantRecord {
  if (tenant.backups === undefined) return tenant;
  const { wanted, drill, hashing, ...backups } = tenant.backups;
  const isNotForThisOperation = (ref: { readonly operationId?: string | undefined } | undefined): boolean =>
    ref !== undefined && ref.operationId !== operationId;
  return {
    ...tenant,
    backups: {
      ...backups,
      ...(isNotForThisOperation(wanted) && { wanted }),
      ...(isNotForThisOperation(drill) && { drill }),
      ...(kind !== 'drill' && hashing && { hashing }),
    },
  };
}

/**
 * Forgets the snapshot and the drill in progress, when a record is rebuilt or the members of a moved tenant have stopped.
 */
export function withoutBackupWork(tenant: TenantRecord): TenantRecord {
  if (tenant.backups === undefined) return tenant;
  const {
    running: _running,
    drill: _drill,
    hashing: _hashing,
    trouble: _trouble,
    ...backups
  } = tenant.backups;
  return { ...tenant, backups };
}
