// What is done about a member that is slow but alive (docs/development/slow-members.md). Such a member is an outlier: its
// latency probes are clearly worse than those of its peers. The steps, cheapest first:
//
//   1. If it leads, leadership moves (slow-leader.ts).
//   2. It is taken out of service. The record notes that in `slowness.out`, which removes its DNS record.
//   3. Its etcd restarts with the client port closed, so that connected clients move to other members. It still votes.
//   4. After two minutes it returns to service, or is replaced if it is still slow.
//
// A member that is slow because of its load is left alone, because its clients would only slow down the next one.

import { isSlowIn } from '../../../../../contracts/wire/probes.ts';
import { waitLong } from '../../../../engine/decide.ts';
import { statusOf } from '../../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { RepairStep } from '../../../../engine/step-sets.ts';
import { disputeOf, isDisputed } from '../../../../model/record/consistency.ts';
import { replaceRequestsOf } from '../../../../model/record/membership.ts';
import type { SlownessChange, SlownessState } from '../../../../model/record/slowness.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { hasNoClients, refusesClients } from '../../../1-cluster/quorum/avoided.ts';
import { busyUntil } from '../../../1-cluster/quorum/failing.ts';
import type { QuorumView, Voter } from '../../../1-cluster/quorum/quorum-view.ts';
import { diagnose } from '../../../1-cluster/slowness/diagnose.ts';
import { type Outlier, outliersOf } from '../../../1-cluster/slowness/outliers.ts';
import { lateSecondsIn } from '../../../1-cluster/slowness/probed.ts';
import { isHalfDone } from '../../membership/half-done.ts';
import { ageOf, demoteLeader, type SlowCluster, settleMs } from './slow-leader.ts';

/** A member stays out of service at least this long. Then it returns, or is replaced if it is still slow. */
const leastOutOfServiceMs = 120_000;
/** How long a return, a replacement, and a step that has not helped are remembered. */
const memoryMs = 30 * 60_000;
/** How often members that still serve are taken out of service within `memoryMs`. Each time costs two restarts. */
const mostTakeOuts = 3;
/** How long a repair stays open after a leadership transfer that has not ended the slowness. */
const stillSlowWaitMs = 5 * settleMs;

/** How many seconds of the last minute, and of the last ten seconds, need a probe before a member counts as fine. */
const enoughProbes = { minute: 50, recent: 7 };
/** A member whose probes were late for this many of the last ten seconds is not fine. */
const lateSecondsLimit = 2;

type Next = Decision<RepairStep> | undefined;
type OutOfService = NonNullable<SlownessState['out']>;

const note = (message: string, change: SlownessChange): Next =>
  step({ kind: 'note-slowness', message, change });

/** The next step, if one is due. It never waits, so that it holds up no other repair. */
export function mitigateSlowness(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
): Next {
  const cluster = { tenant, observation, now, view, outliers: outliersOf(tenant, observation) };
  const out = tenant.slowness?.out;
  if (out === undefined)
    return reopenClientPort(cluster) ?? demoteLeader(cluster) ?? takeOutOfService(cluster);
  return demoteLeader(cluster) ?? closeClientPort(cluster, out) ?? returnOrReplace(cluster, out);
}

/** The steps that continue during a pause: a member returns to service once it is no longer slow. */
export function endMitigation(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
): Next {
  const cluster = { tenant, observation, now, view, outliers: outliersOf(tenant, observation) };
  const out = tenant.slowness?.out;
  return out === undefined ? reopenClientPort(cluster) : returnOrReplace(cluster, out);
}

/**
 * The member that is out of service, while it is open whether it returns or is replaced. The repair waits for that decision.
 * Because a repair suspends the tenant's operation, it waits only for `leastOutOfServiceMs` if there is one.
 */
function awaitingDecision(tenant: TenantRecord, now: Date): OutOfService | undefined {
  const out = tenant.slowness?.out;
  if (out === undefined || out.member in replaceRequestsOf(tenant)) return undefined;
  return tenant.operation === undefined || ageOf(out.at, now) < leastOutOfServiceMs ? out : undefined;
}

/** Why a repair has to begin for a slow member. */
export function whyMitigate(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
): string | undefined {
  const out = awaitingDecision(tenant, now);
  if (out) return out.reason;
  if (mitigateSlowness(tenant, observation, now, view) === undefined) return undefined;
  const isOut =
    tenant.slowness?.out !== undefined ||
    view.voters.some(({ name }) => hasNoClients(tenant, name, observation));
  const otherwise = isOut ? 'a member is still out of service' : 'the leader cannot reach every member';
  return diagnose(tenant, observation)?.description ?? otherwise;
}

/** Keeps the repair open until it is known whether its steps have helped. */
export function awaitMitigation(tenant: TenantRecord, observation: Observation, now: Date): Next {
  const { demoted } = tenant.slowness ?? {};
  const out = awaitingDecision(tenant, now);
  if (out) {
    const reason = `${out.member} is out of service: it returns after a quiet period, or is replaced`;
    return waitLong('wait-for-member', reason, 5);
  }
  const measuringMs = diagnose(tenant, observation)?.isCurrent ? stillSlowWaitMs : settleMs;
  return ageOf(demoted?.at, now) < measuringMs
    ? waitLong('wait-for-member', 'the latencies under the new leader are being measured', 2)
    : undefined;
}

const outlierOf = ({ outliers }: SlowCluster, { name }: Voter): Outlier | undefined =>
  outliers.find(({ member }) => member === name);

/** Whether all voters are healthy, and can do without one of them while it restarts (S1, S2). */
const hasVoteToSpare = ({ voters, healthy, quorum }: QuorumView): boolean =>
  healthy.length === voters.length && healthy.length > quorum;

/** Whether the voter's clients are better off without it, and no other repair is responsible for it. */
function shouldLeaveService(cluster: SlowCluster, voter: Voter): boolean {
  const { tenant, observation, now, view } = cluster;
  const { demoted, stoppedAt: followedClientsAt } = tenant.slowness ?? {};
  const outlier = outlierOf(cluster, voter);
  if (!outlier?.isLasting || outlier.isBusy) return false;
  const hasLeadershipJustMoved = ageOf(demoted?.at, now) < settleMs;
  if (hasLeadershipJustMoved) return false;
  const isBeingDefragmented = busyUntil(tenant, voter.name) !== undefined;
  if (view.ambiguous || view.nospace || disputeOf(tenant) || isBeingDefragmented) return false;

  // A majority always stays in service.
  const othersInService = view.healthy.filter(
    (other) => other !== voter && !hasNoClients(tenant, other.name, observation),
  );
  if (othersInService.length < view.quorum) return false;
  // The clients of a member that does not serve at all have nothing to lose.
  if (view.unhealthy.includes(voter)) return true;

  // A slow leader gives up leadership first. If its successor is slow too, the cause is probably the work of leading.
  const mayBeSlowFromLeading = voter === view.leader && demoted?.member !== voter.name;
  // Slowness has recently moved to another member together with the clients. Load does not explain a slow disk.
  const mayBeSlowFromClients = outlier.cause !== 'disk' && ageOf(followedClientsAt, now) < memoryMs;
  if (mayBeSlowFromLeading || mayBeSlowFromClients) return false;
  return hasVoteToSpare(view) && !isHalfDone(tenant);
}

/** Whether the member loses only its DNS record. A closed port would hide whether the network still blocks it. */
const keepsPortOpen = (cluster: SlowCluster, voter: Voter): boolean =>
  outlierOf(cluster, voter)?.cause === 'client-port';

/** Records the decision, which removes the member's DNS record. */
function takeOutOfService(cluster: SlowCluster): Next {
  const { tenant, now, view } = cluster;
  const earlier = (tenant.slowness?.takenOutAt ?? []).filter((at) => ageOf(at, now) < memoryMs);
  const candidates = earlier.length < mostTakeOuts ? view.voters : view.unhealthy;
  const voter = candidates.find((each) => shouldLeaveService(cluster, each));
  if (voter === undefined) return undefined;
  const reason = outlierOf(cluster, voter)!.description;
  const out = { member: voter.name, at: now.toISOString(), reason };
  return note(`${reason}. It is taken out of service.`, {
    out: keepsPortOpen(cluster, voter) ? { ...out, keepsClients: true } : out,
    ...(!view.unhealthy.includes(voter) && { takenOutAt: [...earlier, out.at] }),
  });
}

/**
 * Restarts a member with its client port closed, but only while its newest probe is still late. That is usually the member
 * `out`. In a cluster of five it can also be a second outlier, if that is in the same zone or does not serve at all.
 */
function closeClientPort(cluster: SlowCluster, out: OutOfService): Next {
  const { tenant, observation, view } = cluster;
  const zone = tenant.members[out.member]?.zone;
  const voter = view.voters
    .filter((each) => each.zone === zone || view.unhealthy.includes(each))
    .filter((each) => !refusesClients(tenant, each.name, observation) && !keepsPortOpen(cluster, each))
    .find((each) => outlierOf(cluster, each)?.isLateNow && shouldLeaveService(cluster, each));
  return voter && step({ kind: 'set-service', member: voter.name, isOut: true });
}

/** Opens the port of a member that is fine again. That takes a restart too, so it waits while the member's vote is needed. */
function reopenClientPort(cluster: SlowCluster): Next {
  const { tenant, observation, view } = cluster;
  if (!hasVoteToSpare(view) && view.voters.length > 1) return undefined;
  const voter = view.voters.find(
    (each) =>
      refusesClients(tenant, each.name, observation) &&
      !outlierOf(cluster, each) &&
      !isDisputed(tenant, each.name),
  );
  return voter && step({ kind: 'set-service', member: voter.name, isOut: false });
}

/** Decides whether the member returns or is replaced. While a voter has failed, its repair goes first. */
function returnOrReplace(cluster: SlowCluster, out: OutOfService): Next {
  const { tenant, observation, now, view } = cluster;
  const voter = view.voters.find(({ name }) => name === out.member);
  const at = now.toISOString();
  if (voter === undefined) {
    // Whatever has removed it, its successor starts in the same zone. If that one is slow too, the zone is suspect.
    const zone = tenant.members[out.member]?.zone;
    const change = { out: undefined, ...(zone !== undefined && { replaced: { zone, at } }) };
    return note(`The slow member ${out.member} has left.`, change);
  }
  const returnToService = (why: string, change: SlownessChange = {}) =>
    note(`${voter.name} returns to service: ${why}.`, {
      out: undefined,
      returned: { member: voter.name, at },
      ...change,
    });
  if (view.voters.length === 1) return returnToService('it is the only member');
  if (!hasVoteToSpare(view) || isHalfDone(tenant) || voter.name in replaceRequestsOf(tenant))
    return undefined;
  const nextSlow = slowInstead(cluster, voter);
  if (nextSlow) return returnToService(`now ${nextSlow.name} is slow instead`, { stoppedAt: at });
  if (ageOf(out.at, now) < leastOutOfServiceMs) return undefined;
  const reason = tenant.paused === undefined ? whyReplace(cluster, voter) : undefined;
  if (reason !== undefined) {
    return step({
      kind: 'note-slowness',
      message: `${voter.name} is replaced: ${reason}.`,
      change: { replaced: { zone: voter.zone, at } },
      replace: { [voter.name]: reason },
    });
  }
  // A minute without probes is not a quiet one.
  const probedSeconds = statusOf(voter.name, tenant, observation)?.probes?.minute.read.seconds ?? 0;
  return probedSeconds >= enoughProbes.minute && !outlierOf(cluster, voter)
    ? returnToService('it is no longer slower than its peers')
    : undefined;
}

/** If `voter` is fine without its clients and another member has become slow with them, that other member. */
function slowInstead({ tenant, observation, view }: SlowCluster, voter: Voter): Voter | undefined {
  const recentOf = ({ name }: Voter) => statusOf(name, tenant, observation)?.probes?.recent;
  const own = recentOf(voter);
  const isFine =
    own !== undefined && own.read.seconds >= enoughProbes.recent && lateSecondsIn(own) < lateSecondsLimit;
  if (!isFine) return undefined;
  return view.voters.find((other) => {
    const recent = recentOf(other);
    return recent !== undefined && isSlowIn(recent) && !refusesClients(tenant, other.name, observation);
  });
}

function whyReplace(cluster: SlowCluster, voter: Voter): string | undefined {
  const { tenant, observation, now } = cluster;
  // The replacement would start in the same zone, unless that is closed.
  if (isZoneSuspect(cluster, voter) && tenant.zones?.closed?.zone !== voter.zone) return undefined;
  const outlier = outlierOf(cluster, voter);
  if (outlier?.isLasting && outlier.isLateNow) return 'it has stayed slow';
  const returned = tenant.slowness?.returned;
  const isRelapse = returned?.member === voter.name && ageOf(returned.at, now) < memoryMs;
  return isRelapse && refusesClients(tenant, voter.name, observation)
    ? 'it has become slow again'
    : undefined;
}

/** Whether another member in the voter's zone is slow too, or was. Across tenants, the storm stop decides (S8). */
function isZoneSuspect(cluster: SlowCluster, voter: Voter): boolean {
  const { tenant, now, view } = cluster;
  const replaced = tenant.slowness?.replaced;
  if (replaced?.zone === voter.zone && ageOf(replaced.at, now) < memoryMs) return true;
  return view.voters.some(
    (other) => other !== voter && other.zone === voter.zone && outlierOf(cluster, other),
  );
}
