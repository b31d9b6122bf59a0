// Plans the next step of a repair. The record and the steps call a repair a remediation.

import { activityOf } from '../../../../engine/activity-of.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import type { Decision } from '../../../../engine/step.ts';
import type { RepairStep } from '../../../../engine/step-sets.ts';
import { type Handover, handoverOf } from '../../../../model/record/handover.ts';
import { isRestorePending } from '../../../../model/record/restore-source.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { clusterIdsSeen } from '../../../1-cluster/quorum/cluster-ids.ts';
import { prepareRestore } from '../../../2-records/restore-source/plan/prepare.ts';
import type { MembershipContext } from '../../../3-maintenance/membership/plan/choose.ts';
import { finishChange, quorumView } from '../../../3-maintenance/membership/plan/index.ts';
import { saveRemoved } from '../../../3-maintenance/repair/plan/client-changes.ts';
import { judgeDispute } from '../../../3-maintenance/repair/plan/dispute.ts';
import { beginFinalBackup } from '../../../4-lifecycle/deletion/plan/save.ts';
import { canBeCancelled, planRecovery } from '../../../4-lifecycle/handover/plan/recovery.ts';
import { advance } from '../../../4-lifecycle/handover/plan/situation.ts';
import { planPausedRepair } from './paused.ts';
import { endRepair, memberWithUnstartedSeed } from './remedies.ts';
import { repairs } from './repairs.ts';

export function planRemediate(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  context: MembershipContext,
): Decision<RepairStep> {
  if (tenant.remediation === undefined) return { kind: 'done' };
  const clusterIds = clusterIdsSeen(tenant, observation);
  if (clusterIds.size > 1) {
    const reason = `members report different cluster ids (${[...clusterIds].sort().join(', ')}): split brain; an operator has to decide which cluster is the tenant's`;
    return { kind: 'blocked', reason, recheckSeconds: 60 };
  }
  const deleting = beginFinalBackup(tenant, observation, now);
  if (deleting) return deleting;
  // A change of the voters that is half done is completed even during a pause.
  const finishing = saveRemoved(tenant, observation, now) ?? finishChange(tenant, observation, now, context);
  if (finishing) return finishing;
  const { pause } = activityOf(tenant);
  if (pause !== undefined) return planPausedRepair(tenant, observation, now, context, pause);

  const restoring = prepareAlongside(tenant, observation, now, context.zones);
  if (restoring?.kind === 'step') return restoring;
  const repair = planRepair(tenant, observation, now, context);
  // The restore's worker has to be checked every few seconds, even if the repair is in a long wait.
  const isLongWait = repair.kind === 'wait' && !repair.soon;
  return isLongWait && restoring !== undefined ? { ...repair, recheckSeconds: 5 } : repair;
}

/** A restore that the owner has requested is prepared during the repair, which may never end without it. */
function prepareAlongside(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  zones: readonly string[],
): Decision<RepairStep> | undefined {
  if (!isRestorePending(tenant)) return undefined;
  const { operationId, pin } = tenant.restore!;
  return prepareRestore(tenant, observation, now, { operationId, pin, zones });
}

function planRepair(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  context: MembershipContext,
): Decision<RepairStep> {
  const view = quorumView(tenant, observation, now);
  // If the members' data differs, every other repair depends on which copy is right.
  const judging = judgeDispute(tenant, observation, now, view);
  if (judging) return judging;
  // While a recovery is replacing the whole cluster (a handover), no other repair runs.
  const handover = handoverOf(tenant);
  if (handover !== undefined)
    return (
      cancelForSurvivor(tenant, observation, handover) ??
      planRecovery(tenant, observation, now, view, context)!
    );
  const cluster = { tenant, observation, now, view, zones: context.zones };
  for (const { plan } of Object.values(repairs)) {
    const decision = plan(cluster, context);
    if (decision !== undefined) return decision;
  }
  return endRepair(cluster);
}

/**
 * An earlier recovery had made a survivor's data the seed of a new cluster, and the survivor was lost before it could start
 * that cluster. If it is back, it can still do so, and the present recovery is not needed.
 */
function cancelForSurvivor(
  tenant: TenantRecord,
  observation: Observation,
  handover: Handover,
): Decision<RepairStep> | undefined {
  return canBeCancelled(handover) && memberWithUnstartedSeed(tenant, observation) !== undefined
    ? advance('undo', 'the survivor is back; the recovery is cancelled')
    : undefined;
}
