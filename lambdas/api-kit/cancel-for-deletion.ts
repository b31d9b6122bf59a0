import { resumable } from '../features/1-cluster/operations/deferred.ts';
import { cancel } from '../features/5-oversight/cancellation/cancel.ts';
import type { TenantRecord } from '../model/record/tenant.ts';

export const abandonedForDeletion = 'Abandoned because the tenant is being deleted';

/** Cancels a restore, which would discard writes, or a hibernation, which a pause would hold, unless it is too late. */
export function withHandoverCancelled(tenant: TenantRecord): TenantRecord {
  const { operation } = tenant;
  if (operation === undefined || resumable.includes(operation.kind)) return tenant;
  const ending = cancel(tenant, operation.operationId, abandonedForDeletion);
  return 'tenant' in ending ? ending.tenant : tenant;
}
