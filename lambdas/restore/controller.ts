import { zonesOf } from '../core/model/cell.ts';
import { createObserver } from '../core/observe/observe.ts';
import type { RestoreStep } from '../core/plan/step-sets.ts';
import type { Descriptors, NannyClient } from '../core/ports.ts';
import type { ControllerFor } from '../core/reconcile/controller.ts';
import { type OperationDeps, operationParts } from '../core/reconcile/operation-parts.ts';
import { callForBackupPerformers, wantBackupPerformers } from '../core/steps/backup.ts';
import { bootstrapPerformers } from '../core/steps/bootstrap.ts';
import { hibernatePerformers } from '../core/steps/hibernate.ts';
import { incarnationPerformers, newIncarnationPerformers } from '../core/steps/incarnation.ts';
import { workPerformers } from '../core/steps/worker.ts';
import { planRestore } from './plan.ts';

export type RestoreWorkDeps = OperationDeps & {
  readonly descriptors: Pick<Descriptors, 'get' | 'claim'>;
  readonly nannies: NannyClient;
};

/** The controller of the restore function. */
export function restoreController(deps: RestoreWorkDeps): ControllerFor<RestoreStep> {
  const { cell, clock, runtime, nannies, names } = deps;
  const zones = zonesOf(cell);
  const parts = operationParts(deps);
  return {
    ...parts,
    name: 'restore',
    plan: (tenant, observation, now) =>
      planRestore(tenant, observation, now, { zones, taskDefinitions: cell.taskDefinitions }),
    observer: () =>
      createObserver(
        { cell, clock, runtime, nannies, names },
        {
          // Before a new incarnation begins, every old task has to be STOPPED (S5), also those that no record names.
          listTasks: () => true,
          askNannies: (tenant) => tenant.incarnation.state !== 'gathering',
        },
      ),
    performers: {
      ...bootstrapPerformers(deps),
      ...parts.performers,
      ...workPerformers(deps),
      ...incarnationPerformers(deps),
      ...newIncarnationPerformers(deps),
      ...hibernatePerformers(deps),
      ...wantBackupPerformers(deps),
      ...callForBackupPerformers(deps),
    },
  };
}
