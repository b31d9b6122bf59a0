// Applies changes of the spec's users to a running cluster, regardless of any other work on the tenant.

import { ControlPlaneError } from '../../../../contracts/lib/errors.ts';
import { dispatch } from '../../../engine/dispatch.ts';
import { notYet } from '../../../engine/step-handler.ts';
import type { SweepDeps } from '../../../engine/sweep-deps.ts';
import { updateTenant } from '../../../engine/update-tenant.ts';
import { controlPlane } from '../../../model/operation.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { ended } from '../operations/ended.ts';
import { withoutWaiting } from './changes.ts';
import { isApplied } from './state.ts';
import { applyUsers } from './steps.ts';

type Deps = Pick<SweepDeps, 'store' | 'nannies' | 'dispatcher' | 'clock' | 'ids' | 'log'>;

const againSeconds = 2;
/** Longer than the API may take between its writes of the record and of the operation. */
const unannouncedMs = 60_000;

export async function syncUsers(deps: Deps, tenantId: string, member: string): Promise<void> {
  const { store, clock } = deps;
  const tenant = await store.get(tenantId);
  if (tenant === undefined) return;
  const outcome = await applyUsers(deps, tenant, member).catch((error: unknown) => {
    if (error instanceof ControlPlaneError) return notYet(error.message);
    throw error;
  });
  if (outcome.notYet !== undefined) {
    deps.log.warn(`etcd's users were not updated: ${outcome.notYet}`, { tenantId });
    return dispatch(deps, tenant, clock.now(), {
      kind: 'wanted',
      controller: 'sweep',
      seconds: againSeconds,
    });
  }
  const done = await endOperations(deps, tenant);
  const { tenant: saved } = await updateTenant(deps, tenant, (stored) => {
    const next = outcome.mutate?.(stored);
    return next && withoutWaiting(next, done);
  });
  if (outcome.event !== 'none') {
    const event = { eventId: deps.ids.ulid(), tenantId, at: clock.now().toISOString() };
    await store.appendEvent({ ...event, kind: 'done', requestedBy: controlPlane, message: outcome.message });
  }
  if (saved === undefined) return;
  // The spec may have changed during the call.
  if (!isApplied(saved)) await dispatch(deps, saved, clock.now(), { kind: 'wanted', controller: 'sweep' });
  // A failover takes the users from the descriptor.
  else if (saved.generation !== tenant.generation || !isApplied(tenant))
    await dispatch(deps, saved, clock.now(), { kind: 'wanted', controller: 'backup' });
}

/** @returns the IDs of the operations that no longer wait */
async function endOperations({ store, clock }: Deps, { tenantId, users }: TenantRecord): Promise<string[]> {
  const done: string[] = [];
  for (const { operationId, since } of users?.waiting ?? []) {
    const operation = await store.getOperation(tenantId, operationId);
    const now = clock.now();
    if (operation === undefined && now.getTime() - Date.parse(since) < unannouncedMs) continue;
    if (operation !== undefined && operation.endedAt === undefined)
      await store.putOperation(ended(operation, 'succeeded', operation.message, now));
    done.push(operationId);
  }
  return done;
}
