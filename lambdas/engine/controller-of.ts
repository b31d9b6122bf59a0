import { isPublished } from '../features/dns/dns-records.ts';
import { handoverOf } from '../features/handover/state.ts';
import { turnOf } from '../features/repair/state.ts';
import type { OperationKind } from '../model/operation.ts';
import type { TenantRecord } from '../model/tenant.ts';
import type { ControllerName } from '../ports/index.ts';

const controllerOfOperation: Partial<Record<OperationKind, ControllerName>> = {
  scale: 'scale',
  resize: 'scale',
  replace: 'scale',
  patch: 'patch',
  'rotate-ca': 'patch',
  withdraw: 'patch',
  restore: 'restore',
  hibernate: 'restore',
  wake: 'restore',
};

/**
 * Selects the function that is responsible for the tenant. Deletion has the highest priority. A repair takes precedence
 * over every operation except one that is starting or replacing the whole cluster; the operation resumes when
 * `remediation` is cleared. The sweep watches a tenant whose repair waits for its turn. Deferred operations wait, and
 * backups run concurrently with all of this.
 */
export function controllerOf(tenant: TenantRecord): ControllerName {
  if (tenant.status.phase === 'deleting') return 'delete';
  const isCreate = tenant.status.phase === 'creating' || tenant.operation?.kind === 'create';
  if (isCreate && !isLeftToRepair(tenant)) return 'create';
  if (goesFirst(tenant)) return 'restore';
  if (turnOf(tenant) !== undefined && !isRestorePending(tenant)) return 'sweep';
  if (tenant.remediation !== undefined || tenant.status.phase === 'recovering') return 'remediate';
  return (tenant.operation && controllerOfOperation[tenant.operation.kind]) ?? 'sweep';
}

/** A restore whose snapshot is still being prepared. Repairs and recoveries go on meanwhile. */
export const isRestorePending = ({ operation, restore }: TenantRecord): boolean =>
  operation?.kind === 'restore' &&
  restore?.operationId === operation.operationId &&
  (restore.prepared ?? restore.failed) === undefined;

/**
 * Whether the owner's operation replaces the cluster now, so that the old one is not repaired any more. A recovery that
 * is already starting its new cluster finishes that first.
 */
export function goesFirst(tenant: TenantRecord): boolean {
  const handover = handoverOf(tenant);
  if (handover !== undefined && handover.cause !== 'recover') return true;
  if (handover?.stage.name === 'start') return false;
  const kind = tenant.operation?.kind;
  return (kind === 'wake' || (kind === 'restore' && !isRestorePending(tenant))) && !isLeftToRepair(tenant);
}

/** Whether the open create, restore or wake has come as far as its own cluster. */
export const hasOwnCluster = ({ operation, restore, status }: TenantRecord): boolean =>
  operation?.kind === 'create' ||
  (operation?.kind === 'wake' && status.phase !== 'hibernated') ||
  (restore?.begunAt !== undefined && restore.operationId === operation?.operationId);

/** Whether the tenant's cluster has yet to be declared as serving. */
export const isStarting = ({ status }: TenantRecord): boolean =>
  status.phase === 'creating' || status.phase === 'recovering';

/** Whether the operation's new cluster only lacks DNS records, and a repair keeps it healthy until it has them. */
export const isLeftToRepair = (tenant: TenantRecord): boolean =>
  tenant.remediation !== undefined &&
  tenant.paused === undefined &&
  hasOwnCluster(tenant) &&
  !isPublished(tenant) &&
  handoverOf(tenant) === undefined;

/** Whether the tenant's cluster is watched and backed up: it is not being started, replaced or deleted. */
export const isInService = (tenant: TenantRecord): boolean =>
  tenant.incarnation.state === 'formed' &&
  (['available', 'degraded', 'updating'].includes(tenant.status.phase) || isLeftToRepair(tenant));

/** Whether the tenant does not serve because its owner has asked for a restore, a hibernation or a wake. */
export function isPlannedOutage(tenant: TenantRecord): boolean {
  const { status, operation } = tenant;
  const handover = handoverOf(tenant);
  if (status.phase === 'hibernated') return true;
  if (handover !== undefined) return handover.cause !== 'recover' && handover.stage.name !== 'prepare';
  return (
    operation?.kind !== 'create' && hasOwnCluster(tenant) && isStarting(tenant) && !isLeftToRepair(tenant)
  );
}

/** Whether the tenant has lost its quorum, or is still being brought back to full strength after that. */
export const isRecovering = ({ remediation, status }: TenantRecord): boolean =>
  remediation?.quorumLostSince !== undefined ||
  remediation?.kind === 'recover' ||
  status.phase === 'recovering';

/** No member is running. */
export const isAtRest = ({ status }: TenantRecord): boolean =>
  status.phase === 'hibernated' || status.phase === 'failed';
