import type { Clock, Ids } from '../../../engine/ports/clock.ts';
import type { MetricSink } from '../../../engine/ports/metrics.ts';
import type { TenantStore } from '../../../engine/ports/tenant-store.ts';
import { updateTenant } from '../../../engine/update-tenant.ts';
import { controlPlane } from '../../../model/operation.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { ended } from '../../1-cluster/operations/ended.ts';
import { type Overdue, overdueOf } from '../../1-cluster/operations/limits.ts';
import { cancel, type Ending } from './cancel.ts';

export interface EndDeps {
  readonly store: TenantStore;
  readonly clock: Clock;
  readonly ids: Pick<Ids, 'ulid'>;
  readonly metrics?: Pick<MetricSink, 'fleet'>;
}

/**
 * Ends operations that are past their time limits, with their last message. One that cannot be ended continues, and its
 * alarm pages an operator.
 */
export async function endOverdue(deps: EndDeps, tenant: TenantRecord): Promise<TenantRecord> {
  let current = tenant;
  for (const overdue of overdueOf(tenant, deps.clock.now())) current = await end(deps, current, overdue);
  return current;
}

async function end(deps: EndDeps, tenant: TenantRecord, overdue: Overdue): Promise<TenantRecord> {
  const { store, clock, ids, metrics } = deps;
  const { tenantId } = tenant;
  const { operationId, kind, limit } = overdue;
  const stored = await store.getOperation(tenantId, operationId);
  const why = `Given up after ${limit}${stored?.message ? `: ${stored.message}` : ''}`;
  let ending: Ending = cancel(tenant, operationId, why);
  if (ending.kind === 'refused' || ending.kind === 'unknown') return tenant;
  // Close the operation before it leaves the record. After a crash in between, it is closed again.
  if (ending.kind === 'ended' && stored) await store.putOperation(ended(stored, 'failed', why, clock.now()));
  // The record may have changed meanwhile, so the decision is made again on its newest version.
  const { tenant: next, saved } = await updateTenant(deps, tenant, (newest) => {
    ending = cancel(newest, operationId, why);
    return 'tenant' in ending && ending.tenant !== newest ? ending.tenant : undefined;
  });
  if (!saved) return next ?? tenant;
  metrics?.fleet({ OperationsFailed: 1 });
  const back = ending.kind === 'turned' ? '; its changes are being rolled back' : '';
  await store.appendEvent({
    eventId: ids.ulid(),
    tenantId,
    at: clock.now().toISOString(),
    kind: 'decided',
    requestedBy: controlPlane,
    message: `The ${kind} ends. ${why}${back}`.slice(0, 1_000),
    operationId,
  });
  return next ?? tenant;
}
