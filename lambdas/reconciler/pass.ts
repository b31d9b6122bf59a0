import { send } from '../engine/dispatch.ts';
import { type Cause, nextRun } from '../engine/schedule.ts';
import { drainMsLeft } from '../features/3-maintenance/membership/half-done.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import type { Access } from './access.ts';
import type { Controller } from './controller.ts';
import type { ReconcileDeps } from './deps.ts';
import type { Journal } from './journal.ts';
import type { HeldTenant } from './lease.ts';

/** The state of one reconcile of one tenant. */
export interface Pass {
  readonly deps: ReconcileDeps;
  readonly controller: Controller;
  readonly access: Access;
  readonly held: HeldTenant;
  readonly journal: Journal;
}

/** Releases the tenant, and schedules what follows from `cause`. */
export async function reschedule(deps: ReconcileDeps, held: HeldTenant, cause: Cause): Promise<void> {
  const { tenantId } = held.tenant();
  const run = nextRun(held.tenant(), deps.clock.now(), cause);
  // The record never refers to a message that was not sent. Such a message is delayed, so the lease is released by the
  // time it arrives.
  if (run.noted !== undefined) await send(deps, tenantId, run);
  await held.release(run.checkAt, run.noted);
  if (run.noted === undefined) await send(deps, tenantId, run);
}

/** Saves a last change and releases the tenant in one write, for a function that has no work left. */
export const finish = ({ deps, held }: Pass, mutate: (tenant: TenantRecord) => TenantRecord): Promise<void> =>
  held.finish(mutate, nextRun(held.tenant(), deps.clock.now(), { kind: 'idle' }).checkAt);

export const requeue = ({ deps, controller, held }: Omit<Pass, 'journal'>, seconds: number): Promise<void> =>
  reschedule(deps, held, { kind: 'retry', controller: controller.name, seconds });

/** Like `requeue`, but comes back earlier if the metrics need a data point, or a surplus voter has to be removed. */
export function retryWithin(pass: Pass, seconds: number): Promise<void> {
  const drainMs = drainMsLeft(pass.held.tenant(), pass.deps.clock.now());
  const untilRemoval = drainMs ? Math.ceil(drainMs / 1_000) : Number.POSITIVE_INFINITY;
  return requeue(pass, Math.min(seconds, pass.access.monitor.maxDelaySeconds(), untilRemoval));
}
