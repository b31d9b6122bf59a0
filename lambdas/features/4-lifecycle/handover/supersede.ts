// Decides what becomes of a handover (the replacement of a cluster) when its operation ends early. Until the old
// cluster's tasks are stopped, the handover simply ends too. After that, it continues as a recovery.

import { ulidOf } from '../../../../contracts/lib/ulid.ts';
import { withPhaseOf } from '../../../engine/phase.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { withoutDeferred } from '../../1-cluster/operations/deferred.ts';
import { withNewRepair } from '../../3-maintenance/repair/changes.ts';
import { withoutHandover } from './changes.ts';

/**
 * Ends a restore, hibernation or wake whose handover cannot be undone. The handover continues as a recovery, so that the
 * tenant gets a cluster even if the operation that takes its place fails or is cancelled.
 *
 * @param repairId the id for the repair, unless one is open
 */
export function asRecovery(tenant: TenantRecord, repairId: string, now: Date): TenantRecord {
  const { operation, ...rest } = tenant;
  const { handover, remediation } = tenant;
  const since = now.toISOString();
  const reason = `The ${operation!.kind} has not finished.`;
  const { operationId = repairId } = remediation ?? {};
  // The listing of sources is dropped, because that of a restore names only the backup that was requested.
  const { question: _question, listing: _listing, ...continued } = handover!;
  const recovering = withPhaseOf(rest, 'recovering', { since, reason });
  return {
    ...withNewRepair(recovering, { operationId, kind: 'recover', since, reason }),
    handover: { ...continued, cause: 'recover', operationId, reason },
  };
}

/**
 * For an operation that fails after it has stopped the old cluster. `bound` makes the recovery look for a source that
 * reaches the old cluster's last revision, and ask an operator if there is none.
 */
function withOldDataRecovered(tenant: TenantRecord): TenantRecord {
  const handover = tenant.handover!;
  const since = new Date(handover.stage.since);
  const repairId = ulidOf(since.getTime(), handover.operationId);
  return asRecovery({ ...tenant, handover: { ...handover, bound: tenant.highestRevision } }, repairId, since);
}

/**
 * Removes a current or deferred operation from the record, and ends its handover or continues it as a recovery. Returns
 * the same record if the operation is not in it.
 */
export function withoutOperation(tenant: TenantRecord, operationId: string | undefined): TenantRecord {
  const { operation, ...rest } = tenant;
  if (operationId === undefined) return tenant;
  if (operation?.operationId === operationId) {
    const { handover } = tenant;
    if (handover?.operationId !== operationId) return rest;
    return handover.isIrreversible ? withOldDataRecovered(tenant) : withoutHandover(rest);
  }
  return withoutDeferred(tenant, operationId);
}
