// Moves leadership away from a leader that is slow, or that a follower cannot reach. This is the cheapest step against
// either fault (docs/development/slow-members.md). An outlier is a member whose latency probes are clearly worse than
// those of its peers.
//
// A move takes two steps. The first records the decision in `slowness.demoted`. The next plan finds that entry and
// orders the transfer. The entry also keeps leadership from moving again too soon.

import { statusOf } from '../../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { RepairStep } from '../../../../engine/step-sets.ts';
import { disputeOf } from '../../../../model/record/consistency.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { hasNoClients } from '../../../1-cluster/quorum/avoided.ts';
import { clusterIdsSeen } from '../../../1-cluster/quorum/cluster-ids.ts';
import { cutLinksOf, cutOffFrom, reaches } from '../../../1-cluster/quorum/links.ts';
import type { QuorumView, Voter } from '../../../1-cluster/quorum/quorum-view.ts';
import { diagnose } from '../../../1-cluster/slowness/diagnose.ts';
import type { Outlier } from '../../../1-cluster/slowness/outliers.ts';
import { chooseSuccessor } from '../../membership/plan/choose.ts';

/** A transfer of leadership is tried for this long. A leader whose disk hangs cannot make it. */
const transferMs = 4_000;
/** After a transfer, the short window of the probes has to fill again. It then shows whether the slowness has followed. */
export const settleMs = 12_000;
/** A move that may not help, or that has failed, is not repeated for this long. */
const retryMs = 10 * 60_000;

export interface SlowCluster {
  readonly tenant: TenantRecord;
  readonly observation: Observation;
  readonly now: Date;
  readonly view: QuorumView;
  readonly outliers: readonly Outlier[];
}

/** Milliseconds since an event. One that has never happened is infinitely old. */
export const ageOf = (at: string | undefined, now: Date): number =>
  at === undefined ? Number.POSITIVE_INFINITY : now.getTime() - Date.parse(at);

export function demoteLeader(cluster: SlowCluster): Decision<RepairStep> | undefined {
  const { tenant, observation, now, view } = cluster;
  const leader = agreedLeader(cluster);
  const successor = leader && chooseSuccessor(tenant, observation, view, leader.name);
  if (!leader || !successor || disputeOf(tenant)) return undefined;
  if (!isFitToLead(cluster, successor, leader)) return undefined;
  const demoted = tenant.slowness?.demoted;
  const sinceDemotionMs = ageOf(demoted?.at, now);
  const term = statusOf(leader.name, tenant, observation)?.self?.raftTerm;
  // If the demoted member leads in a later term, it has given up leadership and received it again.
  const isTransferOutstanding = demoted?.member === leader.name && demoted.term === term;
  if (isTransferOutstanding && sinceDemotionMs < transferMs)
    return step({ kind: 'move-leadership', from: leader.name, to: successor.name });

  const cause = whyDemote(cluster, leader, successor);
  if (cause === undefined) return undefined;
  const pauseMs = cause.isSureToHelp && !isTransferOutstanding ? settleMs : retryMs;
  if (sinceDemotionMs < pauseMs) return undefined;
  return step({
    kind: 'note-slowness',
    message: `${cause.description}. Leadership moves to another member.`,
    change: { demoted: { member: leader.name, at: now.toISOString(), term } },
  });
}

/**
 * The leader, if it and all members that serve agree on it. Unlike a change of members, a transfer does not need the
 * leader to be ready or the member list to be readable with a quorum. A very slow leader prevents both.
 */
function agreedLeader({ tenant, observation, view }: SlowCluster): Voter | undefined {
  if (view.changed !== undefined || clusterIdsSeen(tenant, observation).size > 1) return undefined;
  const leaderOf = ({ name }: Voter) => statusOf(name, tenant, observation)?.self?.leader;
  return view.voters.find((voter) =>
    [voter, ...view.serving].every((witness) => leaderOf(witness) === voter.etcdId),
  );
}

/** The successor is in service, is not slow itself, and has no more cut links to its peers than the leader. */
const isFitToLead = (
  { tenant, observation, outliers }: SlowCluster,
  successor: Voter,
  leader: Voter,
): boolean =>
  !hasNoClients(tenant, successor.name, observation) &&
  !outliers.some(({ member, isCurrent }) => member === successor.name && isCurrent) &&
  cutLinksOf(tenant, observation, successor) <= cutLinksOf(tenant, observation, leader);

/** `isSureToHelp`: unlike load, the fault cannot follow leadership to the successor. */
function whyDemote(
  { tenant, observation, outliers }: SlowCluster,
  leader: Voter,
  successor: Voter,
): { description: string; isSureToHelp: boolean } | undefined {
  if (hasNoClients(tenant, leader.name, observation))
    return { description: `${leader.name} leads while it is out of service`, isSureToHelp: true };
  const current = outliers.filter(({ isCurrent }) => isCurrent);
  const leaderAsOutlier = current.find(({ member }) => member === leader.name);
  if (leaderAsOutlier) {
    const { cause, isBusy, description } = leaderAsOutlier;
    // All members sync the same writes, so a busy processor does not excuse a slow disk.
    if (cause === 'disk' || !isBusy) return { description, isSureToHelp: cause === 'disk' && !isBusy };
  }

  const hasFewerCuts = cutLinksOf(tenant, observation, successor) < cutLinksOf(tenant, observation, leader);
  // A follower has lost the leader, but would reach the successor.
  const cutOff = current.find(
    ({ member, cause }) => cause === 'cut-off' && reaches(tenant, observation, member, successor),
  );
  if (cutOff) return { description: cutOff.description, isSureToHelp: hasFewerCuts };
  const learner = cutOffFrom(tenant, observation, leader).find(({ state }) => state === 'learner');
  if (learner && hasFewerCuts)
    return { description: `${leader.name} cannot reach the learner ${learner.name}`, isSureToHelp: true };

  // A leader's own probes do not show that its network is slow, but all followers wait for it.
  const diagnosis = diagnose(tenant, observation);
  return diagnosis?.kind === 'leader' && diagnosis.isCurrent
    ? { description: diagnosis.description, isSureToHelp: false }
    : undefined;
}
