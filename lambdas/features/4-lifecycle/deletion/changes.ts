import { hasActivity } from '../../../engine/activity-of.ts';
import { awaitsFirstCluster, withPhaseOf } from '../../../engine/phase.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import {
  addDeferred,
  type Deferred,
  deferCurrent,
  deferredOf,
  resumable,
  specForCopy,
  withDeferred,
  withoutDeferred,
} from '../../1-cluster/operations/deferred.ts';

/** Whether members or their disks may hold acknowledged writes that exist nowhere else. */
export function hasWritesToSave(tenant: TenantRecord): boolean {
  // The data is in a snapshot, in the source of a migration or in the tenant's successor, or there never was any.
  if (hasActivity(tenant, 'hibernated', 'migrating', 'moved', 'vacating', 'failed')) return false;
  return tenant.incarnation.state === 'formed' || !awaitsFirstCluster(tenant);
}

/**
 * Begins the first stage. Work towards the spec is put aside at any point, because a hibernation saves whichever members
 * there are. An operation that starts or replaces the cluster has to end first.
 */
export function withPendingDeletion(tenant: TenantRecord, deletion: Deferred): TenantRecord {
  const { operation } = tenant;
  if (operation !== undefined && !resumable.includes(operation.kind)) return addDeferred(tenant, deletion);
  return { ...deferCurrent(tenant), operation: deletion };
}

/** Makes a deferred deletion the current operation, once there is no other. Unlike other work, it waits for no repair. */
export function withDeletionTakenUp(tenant: TenantRecord): TenantRecord {
  const deletion = deferredOf(tenant, 'delete');
  if (deletion === undefined || tenant.operation !== undefined) return tenant;
  return { ...withoutDeferred(tenant, deletion.operationId), operation: deletion };
}

/** Begins the second stage, which removes everything but the backups. */
export function asDeleting(
  stored: TenantRecord,
  deletion: Deferred,
  now: Date,
  details: { readonly expectsNoCluster?: true } = {},
): TenantRecord {
  const tenant = withDeferred(stored, []);
  const at = now.toISOString();
  const others = tenant.status.conditions.filter((condition) => condition.type !== 'Ready');
  const message = 'The tenant is being deleted.';
  const ready = { type: 'Ready', status: 'False', reason: 'Deleting', message, since: at } as const;
  return {
    ...withPhaseOf(tenant, 'deleting', { since: at, ...details }, [ready, ...others]),
    // The tombstone (the record of a deleted tenant) keeps this spec for a later restore.
    spec: specForCopy(stored),
    operation: deletion,
  };
}
