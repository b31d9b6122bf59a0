import type { MembershipStep } from '../../engine/step-sets.ts';
import { planScale } from '../../features/3-maintenance/membership/plan/scale.ts';
import { zonesOf } from '../../model/cell.ts';
import type { ControllerFor } from '../../reconciler/controller.ts';
import { type OperationDeps, operationParts } from '../shared/operation-parts.ts';

/** The controller of the scale function. */
export function scaleController(deps: OperationDeps): ControllerFor<MembershipStep> {
  const context = {
    zones: zonesOf(deps.cell),
    taskDefinitions: deps.cell.taskDefinitions,
  };
  return {
    name: 'scale',
    plan: (tenant, observation, now) => planScale(tenant, observation, now, context),
    ...operationParts(deps),
  };
}
