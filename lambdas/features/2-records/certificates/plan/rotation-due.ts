import { isIdle } from '../../../../engine/activity-of.ts';
import { showsAvailable } from '../../../../engine/phase.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { deferredOf } from '../../../1-cluster/operations/deferred.ts';
import { isGraceOver, isPastTwoThirds } from '../ca.ts';
import { withRotationWanted } from '../changes.ts';

/**
 * Begins a rotation if the CA is past two thirds of its validity period. Continues an earlier rotation, unless clients
 * still have time to switch.
 */
export function withDueRotation(tenant: TenantRecord, now: Date, operationId: string): TenantRecord {
  const { pki } = tenant;
  if (pki === undefined || !isIdle(tenant)) return tenant;
  if (!showsAvailable(tenant) || deferredOf(tenant, 'rotate-ca') !== undefined) return tenant;
  const withOperation = {
    ...tenant,
    operation: { operationId, kind: 'rotate-ca' as const, since: now.toISOString() },
  };
  const { rollover } = pki;
  if (rollover !== undefined)
    return rollover.phase !== 'grace' || isGraceOver(tenant, now) ? withOperation : tenant;
  const reason = 'the certificate authority is past two thirds of its validity period';
  return isPastTwoThirds(tenant, now) ? withRotationWanted(withOperation, reason, now) : tenant;
}
