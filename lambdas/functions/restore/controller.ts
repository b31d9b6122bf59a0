import type { RestoreStep } from '../../engine/step-sets.ts';
import { callForBackupHandlers, wantBackupHandlers } from '../../features/2-records/backup/steps/backup.ts';
import { planFinalBackup } from '../../features/4-lifecycle/deletion/plan/save.ts';
import { beginRemovalHandlers } from '../../features/4-lifecycle/deletion/steps/begin-removal.ts';
import { planRestore } from '../../features/4-lifecycle/restore/plan/plan.ts';
import { zonesOf } from '../../model/cell.ts';
import type { ControllerFor } from '../../reconciler/controller.ts';
import { createObserver } from '../../reconciler/observe.ts';
import { type HandoverWorkDeps, handoverParts, withSources } from '../shared/handover-parts.ts';

/** The controller of the restore function. */
export function restoreController(deps: HandoverWorkDeps): ControllerFor<RestoreStep | 'begin-removal'> {
  const { cell, clock, runtime, nannies, names } = deps;
  const zones = zonesOf(cell);
  const parts = handoverParts(deps);
  const observer = () =>
    createObserver(
      { cell, clock, runtime, nannies, names },
      {
        // Running members that the record does not know block a handover (S5).
        listTasks: () => true,
        askNannies: (tenant) => tenant.incarnation.state !== 'gathering',
      },
    );
  return {
    ...parts,
    name: 'restore',
    plan: (tenant, observation, now) => {
      const plan = tenant.operation?.kind === 'delete' ? planFinalBackup : planRestore;
      return plan(tenant, observation, now, { zones, taskDefinitions: cell.taskDefinitions });
    },
    observer: () => withSources(deps, observer()),
    handlers: {
      ...parts.handlers,
      ...wantBackupHandlers(deps),
      ...callForBackupHandlers(deps),
      ...beginRemovalHandlers(),
    },
  };
}
