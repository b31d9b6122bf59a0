import type { PatchStep } from '../../engine/step-sets.ts';
import type { VersionGate } from '../../features/1-cluster/versions/version-rules.ts';
import { callForBackupHandlers, wantBackupHandlers } from '../../features/2-records/backup/steps/backup.ts';
import { type AuthorityDeps, authorityHandlers } from '../../features/2-records/certificates/steps.ts';
import { planPatch } from '../../features/3-maintenance/patch/plan/patch.ts';
import { zonesOf } from '../../model/cell.ts';
import type { ControllerFor } from '../../reconciler/controller.ts';
import { type OperationDeps, operationParts } from '../shared/operation-parts.ts';

export type PatchDeps = OperationDeps & AuthorityDeps & { readonly gate: VersionGate };

/** The controller of the patch function. */
export function patchController(deps: PatchDeps): ControllerFor<PatchStep> {
  const context = {
    zones: zonesOf(deps.cell),
    taskDefinitions: deps.cell.taskDefinitions,
    gate: deps.gate,
  };
  const parts = operationParts(deps);
  return {
    ...parts,
    name: 'patch',
    plan: (tenant, observation, now) => planPatch(tenant, observation, now, context),
    handlers: {
      ...parts.handlers,
      ...authorityHandlers(deps),
      ...wantBackupHandlers(deps),
      ...callForBackupHandlers(deps),
    },
  };
}
