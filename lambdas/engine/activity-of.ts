import { isPublished } from '../features/1-cluster/dns/dns-records.ts';
import type { ControllerName } from '../model/controller-name.ts';
import { isBeingDeleted } from '../model/deletion.ts';
import { type Handover, handoverOf } from '../model/record/handover.ts';
import { isCommitted } from '../model/record/migration.ts';
import { turnOf } from '../model/record/repair.ts';
import { isRestorePending } from '../model/record/restore-source.ts';
import type { TenantRecord, TenantStatus } from '../model/record/tenant.ts';
import { type ActivityName, activities, controllerOfOperation, type Row } from './activities.ts';

/** What the tenant is doing, with the values of that activity's row in the table. Pure. */
export function activityOf(tenant: TenantRecord) {
  const { operation, remediation, incarnation, paused } = tenant;
  const name = nameOf(tenant);
  const [runBy, , observed, isBackedUp, service, isRoutine, accepts]: Row = activities[name];
  const controller =
    runBy === 'operation' ? ((operation && controllerOfOperation[operation.kind]) ?? 'sweep') : runBy;
  return {
    ...{ name, controller, observed, isBackedUp, service },
    /** A tenant that is saved for its deletion has the activities of a hibernation, but takes no more requests. */
    accepts: isBeingDeleted(tenant) ? [] : accepts,
    /** Whether the sweep observes the members. It cannot before they have formed a cluster. */
    isObserved: (observed === 'regularly' || observed === 'on-demand') && incarnation.state === 'formed',
    /** No work is routine without a quorum. */
    isRoutine: isRoutine && remediation?.quorumLostSince === undefined,
    /** The pause that holds the activity. Work that starts a cluster, or has stopped one, continues. */
    pause: service === 'now' ? paused : undefined,
    /** The operation that waits for a repair, and resumes afterwards. */
    suspended: runBy === 'remediate' || runBy === 'sweep' ? operation : undefined,
  };
}

/** The function that is responsible for the tenant. Backups and the sweep run concurrently with it. */
export const controllerOf = (tenant: TenantRecord): ControllerName => activityOf(tenant).controller;

/** Whether the tenant's activity is one of these. */
export const hasActivity = (tenant: TenantRecord, ...names: ActivityName[]): boolean =>
  names.includes(nameOf(tenant));

/** Whether another tenant takes over from this one, or has done so. */
export const hasMoved = (tenant: TenantRecord): boolean => hasActivity(tenant, 'moved', 'vacating');

/** What the status stores about this activity, such as a hibernated tenant's snapshot. Undefined in any other activity. */
export const detailsOf = <Name extends 'hibernated' | 'failed' | 'deleting'>(
  tenant: TenantRecord,
  name: Name,
) => (nameOf(tenant) === name ? (tenant.status as Extract<TenantStatus, { phase: Name }>) : undefined);

/** Whether the control plane may begin work of its own. */
export function isIdle(tenant: TenantRecord): boolean {
  const { name, pause } = activityOf(tenant);
  return name === 'serving' && pause === undefined;
}

/** The first rule that applies decides. */
function nameOf(tenant: TenantRecord): ActivityName {
  const { phase } = tenant.status;
  if (phase === 'deleting' || phase === 'failed' || phase === 'hibernated') return phase;
  if (phase === 'moved') return tenant.departure?.state === 'stopping' ? 'vacating' : phase;
  if (isLeftUnpublished(tenant)) return 'publishing';
  if (phase === 'creating') return tenant.migration && !isCommitted(tenant) ? 'migrating' : phase;
  return nameInService(tenant);
}

function nameInService(tenant: TenantRecord): ActivityName {
  const { status, operation, remediation } = tenant;
  const { phase } = status;
  const handover = handoverOf(tenant);
  const isLost = phase === 'recovering' || handover?.cause === 'recover';
  const ahead = aheadOfRepairs(tenant, handover, isLost);
  if (ahead !== undefined) return ahead;
  if (isLost) return 'recovering';
  if (remediation?.kind === 'recover') return 'regrowing';
  const isOwnerWaiting = isRestorePending(tenant) || isBeingDeleted(tenant);
  if (turnOf(tenant) !== undefined && !isOwnerWaiting) return 'awaiting-repair';
  if (remediation !== undefined) return 'repairing';
  return operation === undefined ? 'serving' : 'changing';
}

/** The activity of an operation that starts or replaces the whole cluster. A repair suspends all other operations. */
function aheadOfRepairs(
  tenant: TenantRecord,
  handover: Handover | undefined,
  isLost: boolean,
): ActivityName | undefined {
  if (handover === undefined && hasOwnCluster(tenant)) return isLost ? 'replacing' : 'changing';
  const beforeSeal = isLost ? 'superseding' : 'preparing';
  if (handover !== undefined && handover.cause !== 'recover')
    return handover.stage.name === 'prepare' ? beforeSeal : 'replacing';
  // A recovery that is already starting its new cluster finishes that first.
  if (handover?.stage.name === 'start') return undefined;
  const isPrepared = tenant.operation?.kind === 'restore' && !isRestorePending(tenant);
  return isPrepared || hasOwnCluster(tenant) ? beforeSeal : undefined;
}

/** Whether the operation's new cluster only lacks DNS records, and a repair keeps it healthy until it has them. */
const isLeftUnpublished = (tenant: TenantRecord): boolean =>
  tenant.remediation !== undefined &&
  tenant.paused === undefined &&
  hasOwnCluster(tenant) &&
  !isPublished(tenant) &&
  handoverOf(tenant) === undefined;

/** Whether the open create, restore or wake has come as far as its own cluster. */
export const hasOwnCluster = ({ operation, restore, status }: TenantRecord): boolean =>
  operation?.kind === 'create' ||
  (operation?.kind === 'wake' && status.phase !== 'hibernated') ||
  (restore?.begunAt !== undefined && restore.operationId === operation?.operationId);

/** A hibernated tenant has no members to change. `wake` launches members from the spec that is current then. */
export const isResting = (tenant: TenantRecord): boolean =>
  hasActivity(tenant, 'hibernated') && tenant.operation === undefined;
