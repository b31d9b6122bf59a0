// The operation that restarts each member's etcd, for revoked certificates and for users that have lost access.

import { hasActivity } from '../../../engine/activity-of.ts';
import { showsHealth } from '../../../engine/phase.ts';
import type { Operation } from '../../../model/operation.ts';
import { dueAt, firstCheckMs } from '../../../model/record/engine.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { callersOf } from './callers.ts';
import { addDeferred, type Deferred, deferredOf } from './deferred.ts';

export const revocationOf = (tenant: TenantRecord): Deferred | undefined =>
  tenant.operation?.kind === 'withdraw' ? tenant.operation : deferredOf(tenant, 'withdraw');

/**
 * One operation covers all revocations that arrive before it ends. It is deferred while another operation changes the
 * cluster, and then goes before those that wait for the maintenance window.
 */
export function withRevocation(tenant: TenantRecord, operation: Operation, now: Date): TenantRecord {
  if (revocationOf(tenant)) return tenant;
  const { operationId, kind } = operation;
  const entry = { operationId, kind, since: now.toISOString(), callers: callersOf(operation) };
  const isFree = showsHealth(tenant) || hasActivity(tenant, 'hibernated');
  return isFree && tenant.operation === undefined
    ? { ...dueAt(tenant, now.getTime() + firstCheckMs), operation: entry }
    : addDeferred(tenant, { ...entry, ignoresWindow: true });
}
