import { withMessage } from '../model/record/engine.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import type { Clock } from './ports/clock.ts';
import type { Dispatcher } from './ports/dispatcher.ts';
import type { TenantStore } from './ports/tenant-store.ts';
import { type Cause, type NextRun, nextRun } from './schedule.ts';
import { updateTenant } from './update-tenant.ts';

export interface DispatchDeps {
  readonly dispatcher: Pick<Dispatcher, 'enqueue'>;
}

export async function send(
  { dispatcher }: DispatchDeps,
  tenantId: string,
  { messages }: NextRun,
): Promise<void> {
  for (const { controller, seconds, isUrgent } of messages)
    await dispatcher.enqueue(tenantId, controller, seconds, { urgent: isUrgent });
}

/** Queues the reconciles that follow from `cause`, for a caller that does not hold the tenant. */
export const dispatch = (deps: DispatchDeps, tenant: TenantRecord, now: Date, cause: Cause): Promise<void> =>
  send(deps, tenant.tenantId, nextRun(tenant, now, cause));

/** Like `dispatch`, and notes a delayed message in the record first, so that concurrent callers send only one. */
export async function dispatchOnce(
  deps: DispatchDeps & {
    readonly store: Pick<TenantStore, 'get' | 'save' | 'appendEvent'>;
    readonly clock: Clock;
  },
  known: TenantRecord,
  cause: Cause,
): Promise<void> {
  let run: NextRun | undefined;
  const { tenant } = await updateTenant(deps, known, (stored) => {
    run = nextRun(stored, deps.clock.now(), cause);
    return run.noted && withMessage(stored, run.noted, run.checkAt);
  });
  if (tenant !== undefined) await send(deps, known.tenantId, run!);
}
