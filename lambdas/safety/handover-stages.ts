// The part of rule S5 that says when a handover, which replaces a tenant's cluster, may enter its next stage:
// `prepare`, `seal` (the old members stop voting), `verify` (the source is chosen), `start`. It may go to `undo` instead,
// until a step has marked it as irreversible. From then on, the old members' tasks may be stopped.

import { statusOf } from '../engine/observe/nanny-status.ts';
import { hasEnded, isToldToStop, taskState } from '../engine/observe/observation.ts';
import type { AdvanceHandover } from '../engine/steps/handover.ts';
import { confirmMs, quorumLoss, unconfirmedMs } from '../features/1-cluster/quorum/health-problem.ts';
import { smallestQuorum } from '../features/1-cluster/quorum/smallest-quorum.ts';
import { showsSeal } from '../features/4-lifecycle/handover/seals.ts';
import { dataMembers } from '../features/4-lifecycle/handover/witnesses.ts';
import { nextMembers } from '../model/members.ts';
import type { Handover } from '../model/record/handover.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import type { SafetyContext } from './rule.ts';

const approvalFirst = 'an operator has to approve the recovery first';

export function whyNotAdvance(
  context: SafetyContext,
  handover: Handover,
  step: AdvanceHandover,
): string | undefined {
  const { tenant } = context;
  const { stage, cause } = handover;
  if (stage.name === 'undo') return 'the handover is being undone';
  if (step.to === 'undo')
    return handover.isIrreversible ? 'tasks of the old cluster have been told to stop' : undefined;

  if (cause === 'recover') {
    if (stage.name === 'prepare') return whyNotBeginRecovery(context, handover, step);
    // The policy may have changed since the recovery began.
    if (step.to === 'start' && lacksApprovalOfPolicy(tenant, handover)) return approvalFirst;
  } else if (tenant.operation?.cancelled !== undefined) {
    return 'the operation has been cancelled';
  }

  if (step.isIrreversible) return whyNotCommit(context, handover, step);
  // A step into the last stage has to be marked as irreversible, so that it cannot avoid `whyNotCommit`.
  return step.to === 'start' ? 'the start cannot be undone' : undefined;
}

/** A recovery needs a majority that has been seen as lost for the whole confirmation time. */
export function whyLossIsUnconfirmed({ tenant, observation, now }: SafetyContext): string | undefined {
  const loss = quorumLoss(tenant, observation, now);
  if (loss === undefined) return 'no majority of the members is known to be lost';
  const leftMs = unconfirmedMs(tenant, loss, now);
  const isConfirmed = leftMs !== undefined && leftMs <= 0;
  return isConfirmed ? undefined : `quorum has not been lost for ${confirmMs(tenant, loss) / 1000} s yet`;
}

const hasAccepted = ({ accepted }: Handover, risk: 'policy' | 'serving' | 'unconfirmed'): boolean =>
  accepted?.risks.includes(risk) === true;

const lacksApprovalOfPolicy = ({ spec }: TenantRecord, handover: Handover): boolean =>
  spec.recovery === 'approve' && !hasAccepted(handover, 'policy');

function whyNotBeginRecovery(
  context: SafetyContext,
  handover: Handover,
  step: AdvanceHandover,
): string | undefined {
  const { tenant, observation, now } = context;
  // Members that are only unreachable may have a quorum and serve clients.
  const mayServe = quorumLoss(tenant, observation, now)?.mayServe === true;
  if (lacksApprovalOfPolicy(tenant, handover) || (mayServe && !hasAccepted(handover, 'serving')))
    return approvalFirst;
  return step.isIrreversible ? 'the old cluster has not been sealed' : whyLossIsUnconfirmed(context);
}

/** The conditions for an advance that cannot be undone. */
function whyNotCommit(context: SafetyContext, handover: Handover, step: AdvanceHandover): string | undefined {
  if (step.to !== 'start') return whyNewTasksAreNotReady(context, handover);
  if (handover.stage.name !== 'verify') return 'the source has not been verified';
  const continuesOnSurvivor = step.saved === undefined;
  return (
    whyOldClusterMayServe(context, handover) ??
    (continuesOnSurvivor ? whySurvivorIsUnfit(context, handover) : whyNewTasksAreNotReady(context, handover))
  );
}

function whyOldClusterMayServe(context: SafetyContext, handover: Handover): string | undefined {
  const voters = membersThatMayVote(context, handover);
  const mayBeQuorum = voters.length >= smallestQuorum(context.tenant, context.observation);
  return mayBeQuorum && !hasAccepted(handover, 'unconfirmed')
    ? `${voters.join(', ')} may still form a quorum`
    : undefined;
}

/** The members that are not known to be sealed or stopped. A nanny's answer overrides what was seen earlier. */
function membersThatMayVote({ tenant, observation, now }: SafetyContext, handover: Handover): string[] {
  return dataMembers(tenant).flatMap((member) => {
    const status = statusOf(member.name, tenant, observation);
    const cannotVote = status
      ? showsSeal(status, handover)
      : handover.sealed?.includes(member.name) || hasEnded(member, observation, now);
    return cannotVote ? [] : member.name;
  });
}

function whySurvivorIsUnfit(
  { tenant, observation, now }: SafetyContext,
  { seed }: Handover,
): string | undefined {
  const survivor = seed && tenant.members[seed.member];
  return survivor && isToldToStop(survivor, observation, now)
    ? `the task of ${survivor.name} has been told to stop`
    : undefined;
}

/** Old tasks that still run are given up only when all new ones have joined, because a launch may fail. */
function whyNewTasksAreNotReady(
  { tenant, observation, now }: SafetyContext,
  { cause }: Handover,
): string | undefined {
  if (cause === 'hibernate') return undefined;
  const isAnyOldTaskRunning = dataMembers(tenant).some(
    (member) => !['stopping', 'stopped'].includes(taskState(member, observation, now)),
  );
  const joined = nextMembers(tenant).filter(({ state }) => state === 'joined').length;
  return isAnyOldTaskRunning && joined < tenant.spec.members
    ? 'the tasks of the new cluster are not up yet'
    : undefined;
}
