import { activityOf, controllerOf } from '../../engine/activity-of.ts';
import { dispatch } from '../../engine/dispatch.ts';
import { nothingSeen } from '../../engine/observe/observation.ts';
import type { SweepDeps } from '../../engine/sweep-deps.ts';
import { hasOutcomes, memberForUsers } from '../../features/1-cluster/users/plan.ts';
import { syncUsers } from '../../features/1-cluster/users/sweep.ts';
import { expiriesAreDue } from '../../features/2-records/certificates/expiry.ts';
import { noteRevoked, refreshExpiries } from '../../features/2-records/certificates/sweep.ts';
import { withStoppedTasks } from '../../features/3-maintenance/membership/stopped-tasks.ts';
import { metricsOfTenant } from '../../features/5-oversight/monitoring/metrics.ts';
import { planSweep } from '../../features/5-oversight/triage/plan/sweep.ts';
import { zonesOf } from '../../model/cell.ts';
import type { TaskView } from '../../model/task.ts';
import type { AccessFactory, PassResult } from '../../reconciler/access.ts';
import { concurrentAccess } from '../../reconciler/concurrent-access.ts';
import type { Controller } from '../../reconciler/controller.ts';
import { createObserver } from '../../reconciler/observe.ts';
import { reconcile } from '../../reconciler/reconcile.ts';
import { sweepHandlers } from './final-steps.ts';

/**
 * Sweeps one tenant: keeps its conditions, member health and phase up to date, and decides when a repair begins. If
 * another function works on the tenant, the sweep still observes it and then queues that function.
 *
 * @param stopped tasks of the tenant whose end an event has reported
 */
export async function sweepTenant(
  deps: SweepDeps,
  tenantId: string,
  deadline: Date,
  stopped: readonly TaskView[] = [],
): Promise<PassResult> {
  const due: Due = { expiries: false };
  const result = await reconcile(deps, sweepController(deps, stopped, due), tenantId, deadline);
  // These come last, because the sweep saves nothing if the record changes while it observes the tenant.
  if (due.usersThrough !== undefined || due.usersOutcomes) await syncUsers(deps, tenantId, due.usersThrough);
  if (due.expiries) await refreshExpiries(deps, tenantId);
  return result;
}

/** The work that an observation has shown to be due. */
interface Due {
  expiries: boolean;
  /** A member's name. */
  usersThrough?: string | undefined;
  usersOutcomes?: boolean;
}

function sweepController(deps: SweepDeps, stopped: readonly TaskView[], due: Due): Controller {
  const { cell, clock, runtime, nannies } = deps;
  const context = {
    cell: { zones: zonesOf(cell), taskDefinitions: cell.taskDefinitions },
    newOperationId: deps.ids.ulid(),
  };
  return {
    name: 'sweep',
    access: sweepAccess(deps),
    isSilent: true,
    news: (tenant) => withStoppedTasks(tenant, stopped),
    observer() {
      const observer = createObserver(
        { cell, clock, runtime, nannies },
        {
          askNannies: () => true,
          listTasks: (tenant) =>
            controllerOf(tenant) === 'sweep' && tenant.membership?.unownedTasks !== undefined,
        },
      );
      return {
        ...observer,
        observe: async (tenant) => (activityOf(tenant).isObserved ? observer.observe(tenant) : nothingSeen),
      };
    },
    async onObserved(tenant, observation) {
      // The age of the observation does not matter here, because no list takes a revocation back.
      if (activityOf(tenant).isObserved) await noteRevoked(deps, tenant, observation);
      due.expiries ||= expiriesAreDue(tenant, clock.now());
      due.usersThrough = memberForUsers(tenant, observation);
      due.usersOutcomes = hasOutcomes(tenant);
    },
    plan: (tenant, observation, now) => planSweep(tenant, observation, now, context),
    handlers: {},
    finalHandlers: sweepHandlers(deps, context, stopped.length > 0),
  };
}

function sweepAccess({ cell, clock, metrics }: SweepDeps): AccessFactory {
  const concurrent = concurrentAccess({
    // A CloudWatch alarm that changes wakes the sweep of every cell.
    mayWork: (tenant) => tenant.cell === cell.id,
    operationOf: () => undefined,
    withFailure: (tenant) => tenant,
    failureOf: () => undefined,
  });
  return (deps, name) => ({
    ...concurrent(deps, name),
    isResponsible: (tenant) => activityOf(tenant).isObserved || controllerOf(tenant) === 'sweep',
    async passOn(held) {
      const tenant = held.tenant();
      metrics.tenant(tenant.tenantId, metricsOfTenant(tenant, nothingSeen, clock.now()));
      await dispatch(deps, tenant, clock.now(), { kind: 'unobserved' });
      return 'forwarded';
    },
  });
}
