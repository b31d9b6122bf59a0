// Chooses members for a change: the next leader, the voter that leaves, and the voter that is replaced next. Candidates
// are sorted by a list of keys, in which earlier keys matter more and the lowest value wins.

import { statusOf } from '../../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { membersIn, wantedMembers } from '../../../../model/members.ts';
import type { Member } from '../../../../model/record/member.ts';
import { replaceRequestsOf } from '../../../../model/record/membership.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { isUnchecked } from '../../../1-cluster/consistency/lineage.ts';
import { hasRecord } from '../../../1-cluster/dns/plan/records.ts';
import { hasNoClients } from '../../../1-cluster/quorum/avoided.ts';
import { cutLinksOf } from '../../../1-cluster/quorum/links.ts';
import type { QuorumView, Voter } from '../../../1-cluster/quorum/quorum-view.ts';
import { outliersOf } from '../../../1-cluster/slowness/outliers.ts';
import { hasNospace } from '../../../1-cluster/space/observe.ts';
import { zonesToSpreadOver } from '../../../1-cluster/zones/open-zones.ts';
import { chooseZones, removableMembers } from '../../../1-cluster/zones/spread.ts';
import { nextVoterIsSurplus } from '../half-done.ts';
import { waitForClients } from './clients.ts';
import { isOutdated, type TaskDefinitions } from './outdated.ts';

/** The emptiest zone for one more member. @param turn see chooseZones */
export const zoneForNewMember = (tenant: TenantRecord, zones: readonly string[], turn = 0): string =>
  chooseZones(
    zones,
    wantedMembers(tenant).map((member) => member.zone),
    1,
    turn,
  )[0]!;

/**
 * A member in sync may appear this many entries behind, because clients keep writing and members are queried at
 * different moments. etcd does not transfer leadership to a member that really lags, and accepts no writes while it
 * tries.
 */
const inSyncGap = 500;

/**
 * Chooses the next leader. In order of importance, it avoids members that have a cut link to a peer, that are slow, out
 * of service or to be replaced, that are not in sync, whose data is unchecked, and that are in the zone of a leader
 * that had to step down.
 *
 * Among equals, the member that has run longest wins: etcd refuses membership changes until its leader has been
 * connected to all members for 5 s (HealthInterval), which is not true of a new member.
 */
export function chooseSuccessor(
  tenant: TenantRecord,
  observation: Observation,
  view: QuorumView,
  steppingDown: string,
): Voter | undefined {
  const candidates = view.healthy.filter((voter) => voter.name !== steppingDown);
  const index = (voter: Voter): number =>
    statusOf(voter.name, tenant, observation)?.self?.raftAppliedIndex ?? 0;
  const furthest = Math.max(...candidates.map(index));
  const runsSince = ({ joinedAt, made }: Voter): number =>
    Math.max(Date.parse(joinedAt), Date.parse(made?.swappedAt ?? joinedAt));
  const outliers = outliersOf(tenant, observation);
  const isUnfit = ({ name }: Voter): boolean =>
    name in replaceRequestsOf(tenant) ||
    hasNoClients(tenant, name, observation) ||
    outliers.some(({ member }) => member === name);
  const demoted = tenant.slowness?.demoted;
  const suspectZone = demoted && tenant.members[demoted.member]?.zone;
  const keys = (voter: Voter): number[] => [
    cutLinksOf(tenant, observation, voter),
    isUnfit(voter) ? 1 : 0,
    furthest - index(voter) > inSyncGap ? 1 : 0,
    isUnchecked(tenant, voter.name, observation) ? 1 : 0,
    voter.zone === suspectZone ? 1 : 0,
    runsSince(voter),
  ];
  return candidates.sort((a, b) => compare(keys(a), keys(b)) || byName(a, b))[0];
}

export interface MembershipContext {
  readonly zones: readonly string[];
  readonly taskDefinitions: TaskDefinitions;
  /** No member is replaced for being outdated: the operation works on the members in place. */
  readonly keepOutdated?: boolean;
}

/**
 * Chooses the member that leaves when there is one voter too many, among those that the safety rules allow: the unhealthy
 * ones (S1), or else those without which the spread is best (S4). It prefers one that is out of service, one to be replaced
 * anyway, one that no client depends on, and one whose DNS record is already removed (which keeps an earlier choice stable).
 * The leader goes last.
 */
export function chooseLeavingMember(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  { zones, taskDefinitions, keepOutdated }: MembershipContext,
): Voter {
  const isToBeReplaced = (voter: Voter): boolean =>
    voter.name in replaceRequestsOf(tenant) || (!keepOutdated && isOutdated(tenant, voter, taskDefinitions));
  const allowed =
    view.unhealthy.length > 0
      ? view.unhealthy
      : removableMembers(zonesToSpreadOver(tenant, observation, zones, now), view.voters);
  const keys = (voter: Voter): number[] => [
    hasNoClients(tenant, voter.name, observation) ? 0 : 1,
    isToBeReplaced(voter) ? 0 : 1,
    waitForClients(tenant, observation, view, now, voter) ? 1 : 0,
    tenant.dns?.serviceId !== undefined && hasRecord(tenant, observation, voter) ? 1 : 0,
    view.leader === voter ? 1 : 0,
  ];
  return [...allowed].sort((a, b) => compare(keys(a), keys(b)) || byName(a, b))[0]!;
}

/**
 * The voter that will leave once the learner is promoted. It leaves DNS before the promotion, so that its removal can
 * follow at once (half-done.ts). There is none if the cluster has a sole voter, whose clients have no other address
 * yet. With a full database or an unhealthy voter there is none either, so that the promotion does not wait for DNS.
 */
export function chooseOutgoingVoter(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  context: MembershipContext,
): Voter | undefined {
  const [learner] = membersIn(tenant, 'learner');
  if (learner === undefined || !nextVoterIsSurplus(tenant)) return undefined;
  if (view.voters.length === 1 || view.unhealthy.length > 0 || hasNospace(tenant, observation))
    return undefined;
  const promoted: Voter = { ...learner, state: 'voting' };
  const afterwards = { ...view, voters: [...view.voters, promoted] };
  const leaving = chooseLeavingMember(tenant, observation, now, afterwards, context);
  return leaving === promoted ? undefined : leaving;
}

/** The member that is replaced next: by request first, then outdated ones, the leader last. */
export function chooseReplaced(
  tenant: TenantRecord,
  view: QuorumView,
  { taskDefinitions, keepOutdated }: Omit<MembershipContext, 'zones'>,
): { member: Voter; reason: string } | undefined {
  const requests = replaceRequestsOf(tenant);
  const leaderLast = (voter: Voter): number => Number(view.leader === voter);
  const candidates = [...view.voters].sort((a, b) => leaderLast(a) - leaderLast(b) || byName(a, b));
  const asked = candidates.find((voter) => voter.name in requests);
  if (asked) return { member: asked, reason: requests[asked.name]! };
  if (keepOutdated) return undefined;
  const member = candidates.find((voter) => isOutdated(tenant, voter, taskDefinitions));
  return member && { member, reason: 'it does not match the spec' };
}

function compare(a: readonly number[], b: readonly number[]): number {
  const at = a.findIndex((key, index) => key !== b[index]);
  return at < 0 ? 0 : a[at]! - b[at]!;
}

const byName = (a: Member, b: Member): number => (a.name < b.name ? -1 : 1);
