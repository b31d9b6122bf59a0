// Decides whether a cluster has lost its quorum for good and has to be replaced. There are three cases: a quorum is seen,
// a majority is known to be lost, or neither is known. Only a loss that has lasted for the confirmation time begins a
// handover, the procedure that replaces a cluster (plan.ts).

import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { RepairStep } from '../../../../engine/step-sets.ts';
import { nextMembers } from '../../../../model/members.ts';
import { type Handover, handoverOf } from '../../../../model/record/handover.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import {
  describeQuorumLoss,
  type QuorumLoss,
  quorumLoss,
  unconfirmedMs,
} from '../../../1-cluster/quorum/health-problem.ts';
import { isClusterStalled } from '../../../1-cluster/quorum/stall.ts';
import {
  describeVoters,
  grow,
  type QuorumView,
  waitSoon,
} from '../../../3-maintenance/membership/plan/index.ts';
import { blockIfOutdated } from '../../../3-maintenance/membership/plan/record-waits.ts';
import { goAlone } from '../../../3-maintenance/repair/plan/client-changes.ts';
import { restartHung } from '../../../3-maintenance/repair/plan/hung.ts';
import { planHandover } from './plan.ts';
import { advance, type LaunchOptions } from './situation.ts';

/**
 * Confirms the loss of quorum, and then has a handover replace the cluster (S5). The handover is undone if the quorum
 * returns before any task was told to stop.
 *
 * @returns undefined while quorum is not lost
 */
export function planRecovery(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  place: LaunchOptions,
): Decision<RepairStep> | undefined {
  const handover = handoverOf(tenant);
  const loss = view.holds ? undefined : quorumLoss(tenant, observation, now);
  const hasQuorum = showsQuorum(view, loss);
  const carryOut = (handover: Handover) => planHandover({ tenant, observation, now, handover }, place);
  if (handover !== undefined) {
    if (hasQuorum && canBeCancelled(handover))
      return advance('undo', 'quorum is back; the recovery is cancelled');
    if (handover.stage.name !== 'prepare') return carryOut(handover);
  }
  const restart = restartHung(tenant, observation, now, view);
  // The old cluster is still untouched, so every plan checks the loss again, also during the stage `prepare`.
  if (loss === undefined)
    return restart ?? withoutLoss(tenant, view, hasQuorum, isClusterStalled(tenant, observation, now));
  const first =
    restart ??
    confirm(tenant, now, loss) ??
    blockIfOutdated(tenant, observation) ??
    goAlone(tenant, observation);
  if (first) return first;
  if (handover === undefined)
    return step({
      kind: 'begin-handover',
      cause: 'recover',
      reason: `Quorum is lost: ${describeQuorumLoss(loss)}.`,
    });
  const next = carryOut(handover);
  // Once its etcd is stopped, a member no longer shows that it lacks memory or disk space. So the tenant gets more of
  // either just before the handover leaves `prepare`.
  const leavesPrepare = next.kind === 'step' && next.step.kind === 'advance-handover';
  return (leavesPrepare ? grow(tenant, observation, now, loss.lost) : undefined) ?? next;
}

export const canBeCancelled = ({ isIrreversible, stage }: Handover): boolean =>
  !isIrreversible && stage.name !== 'undo';

/**
 * `view.holds` counts only the voters on record. If a client has added a voter, they can seem too few although the cluster
 * works. A member list that etcd has just read then shows that it has a quorum.
 */
const showsQuorum = (view: QuorumView, loss: QuorumLoss | undefined): boolean =>
  view.holds || (!loss && view.listed !== undefined && view.unknownMembers.length > 0);

/** The decision while no majority is known to be lost. */
function withoutLoss(
  tenant: TenantRecord,
  view: QuorumView,
  hasQuorum: boolean,
  isStalled: boolean,
): Decision<RepairStep> | undefined {
  const isNoted = tenant.remediation!.quorumLostSince !== undefined;
  const hasUnneededTasks = hasQuorum && nextMembers(tenant).length > 0;
  // A member that answers again is not lost. A later loss has to be confirmed again.
  if (isNoted || hasUnneededTasks) return step({ kind: 'note-quorum', lost: false });
  if (hasQuorum) return undefined;
  if (isStalled) return waitSoon('wait-for-member', 'the members are behind with applying writes', 5);
  const notHealthy = describeVoters(view, [...view.unhealthy, ...view.unsure, ...view.coming]);
  return waitSoon(
    'wait-for-quorum',
    `no quorum is seen, but no majority is known to be lost: ${notHealthy}`,
    5,
  );
}

function confirm(tenant: TenantRecord, now: Date, loss: QuorumLoss): Decision<RepairStep> | undefined {
  const since = tenant.remediation?.quorumLostSince;
  const leftMs = unconfirmedMs(tenant, loss, now);
  if (leftMs === undefined) return step({ kind: 'note-quorum', lost: true });
  const left = Math.ceil(leftMs / 1000);
  if (left <= 0) return undefined;
  return waitSoon(
    'confirm-quorum-loss',
    `quorum has been lost since ${since} (${describeQuorumLoss(loss)}); waiting to confirm the loss`,
    Math.min(left, 5),
  );
}
