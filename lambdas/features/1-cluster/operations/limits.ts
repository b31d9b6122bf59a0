import type { OperationKind } from '../../../../contracts/api/operation-kinds.ts';
import { hourMs } from '../../../../contracts/lib/time-units.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { needsNoLease } from './deferred.ts';

/**
 * How long an operation may take, including waits, before it is ended (features/5-oversight/cancellation/cancel.ts), provided that this is safe. The
 * limits are far above what the largest cluster needs. `create`, `delete` and `wake` have no limit: they must finish,
 * because no cluster runs before or after them.
 */
const limits: Readonly<Partial<Record<OperationKind, number>>> = {
  scale: 24 * hourMs,
  resize: 24 * hourMs,
  patch: 24 * hourMs,
  replace: 24 * hourMs,
  'rotate-ca': 24 * hourMs,
  withdraw: 24 * hourMs,
  restore: 24 * hourMs,
  backup: 12 * hourMs,
  drill: 12 * hourMs,
  hibernate: hourMs,
};
/**
 * Limit for a deferred operation. The maintenance window opens at least once a week, but the cluster may be busy or
 * unhealthy then.
 */
const waitsMs = 15 * 24 * hourMs;

export interface Overdue {
  readonly operationId: string;
  readonly kind: OperationKind;
  readonly limit: string;
}

/**
 * Operations past their limits. There are none while automation is paused, because an operator has stopped them on
 * purpose.
 */
export function overdueOf({ operation, deferred = [], paused }: TenantRecord, now: Date): Overdue[] {
  if (paused !== undefined) return [];
  const refs = [
    ...(operation && operation.cancelled === undefined
      ? [{ ref: operation, ms: limits[operation.kind] }]
      : []),
    ...deferred.map((ref) => ({ ref, ms: needsNoLease(ref) ? limits[ref.kind] : waitsMs })),
  ];
  return refs
    .filter(({ ref: { since }, ms }) => ms !== undefined && now.getTime() - Date.parse(since) > ms)
    .map(({ ref: { operationId, kind }, ms }) => ({ operationId, kind, limit: `${ms! / hourMs} hours` }));
}
