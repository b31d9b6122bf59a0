import type { BackupReason } from '../../../../contracts/api/backups/backup.ts';
import type { Operation } from '../../../model/operation.ts';
import type { AuthState } from '../../../model/record/backup.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { lastOf } from './catalogue/last.ts';
import { runningOf, withBackups } from './plan/turn.ts';
import { hasNewerUsers, newestUsers } from './plan/users.ts';

/** Records the users that the members have shown, if they are newer. A cluster that has not formed may be given up. */
export function withUsersSeen(tenant: TenantRecord, users: AuthState): TenantRecord {
  const { state, number: incarnation } = tenant.incarnation;
  const isNews = state === 'formed' && hasNewerUsers(users, newestUsers(tenant));
  return isNews ? withBackups(tenant, { users: { ...users, incarnation } }) : tenant;
}

/**
 * Requests a full snapshot that begins at this time or later. Undefined if one has begun, or is requested already.
 * @param reason `new-chain` if it stands in for the change stream: it is then paced like one after a break
 */
export function withSnapshotAfter(
  tenant: TenantRecord,
  since: string,
  reason: Extract<BackupReason, 'new-chain' | 'users-changed'>,
): TenantRecord | undefined {
  const [running, wanted] = [runningOf(tenant), tenant.backups?.wanted];
  const hasBegun = ((running ?? lastOf(tenant))?.startedAt ?? '') >= since;
  const isQueued = wanted !== undefined && (running === undefined || wanted.since > running.startedAt);
  return hasBegun || isQueued ? undefined : withBackups(tenant, { wanted: { reason, since } });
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
