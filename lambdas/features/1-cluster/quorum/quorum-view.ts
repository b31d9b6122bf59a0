// Combines the tenant's record with the status from each member's nanny (the agent beside etcd): which voters are
// healthy, who leads, and whether etcd's member list agrees with the record.

import type { MemberSeen } from '../../../../contracts/wire/admin.ts';
import { isServing, statusOf } from '../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import { membersIn, quorumOf } from '../../../model/members.ts';
import { differentData, isRejected } from '../../../model/record/consistency.ts';
import type { MemberIn } from '../../../model/record/member.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { isNospaceRepairDue } from '../space/observe.ts';
import { clusterIdsSeen } from './cluster-ids.ts';
import { etcdProblem, seenOf } from './member-health.ts';
import { describeChanges, type Moved, movedIn, ownerOf, unknownMembersIn } from './member-list.ts';

export type Voter = MemberIn<'voting'>;

/** A member that is not ready this long after it joined counts as unhealthy, not as coming up. */
const comingUpMs = 10 * 60_000;
/** The same for an etcd that was restarted on purpose: as long as `restartMs` in health-problem.ts. */
const restartMs = 2 * 60_000;

export interface QuorumView {
  /**
   * The record's voting members that etcd lists too (or cannot be asked about), in the order of their names; each is in
   * exactly one of healthy, unhealthy, coming and unsure.
   */
  readonly voters: readonly Voter[];
  readonly healthy: readonly Voter[];
  /** The healthy voters, and those that are rejected for their data but still vote. */
  readonly serving: readonly Voter[];
  /** Reported as unhealthy by their own nannies, or by two other sources. */
  readonly unhealthy: readonly Voter[];
  /** Promoted a moment ago and not ready yet, or out of service for planned work. */
  readonly coming: readonly Voter[];
  /** Ready but without a leader, or reported gone by one source; a second must confirm. */
  readonly unsure: readonly Voter[];
  /** Recorded as voters, but not in etcd's list: the function that removed them crashed before it saved the change. */
  readonly vanished: readonly Voter[];
  /** In etcd's list, but not on record: a client has added them. */
  readonly unknownMembers: readonly MemberSeen[];
  /** Voters whose peer URL a client has changed. */
  readonly moved: readonly Moved[];
  /** A description of `unknownMembers` and `moved`. Undefined if no client has changed the list. */
  readonly changed: string | undefined;
  /** Votes needed for a majority of all voters in etcd, including unknown members. */
  readonly quorum: number;
  /** Whether the serving voters are a quorum. */
  readonly holds: boolean;
  /** The leader that all healthy voters report. Also undefined if its nanny does not answer. */
  readonly leader: Voter | undefined;
  /** etcd's own member list, read with a quorum; the leader's nanny is preferred. */
  readonly listed: readonly MemberSeen[] | undefined;
  /** Target of etcd's downgrade, if enabled. No member can join then (`ValidateStorageVersion` of etcd 3.6 refuses it). */
  readonly downgradeTo: string | undefined;
  /** Why no ordinary change may be decided from this view: it is `unclear`, or a client has `changed` the member list. */
  readonly ambiguous: string | undefined;
  /**
   * Why the members give no single picture of the cluster, for example because they report different leaders. If this
   * is undefined, a client's changes can be undone and backups can be taken, even while the view is `ambiguous`.
   */
  readonly unclear: string | undefined;
  /** NOSPACE is raised, and a repair can help now. */
  readonly nospace: boolean;
  /** The problem of each voter that is not healthy, by name. */
  readonly problems: Readonly<Record<string, string>>;
}

/** The view of a formed cluster that all plans start from. */
export function quorumView(tenant: TenantRecord, observation: Observation, now: Date): QuorumView {
  const recorded = membersIn(tenant, 'voting');
  const serving = recorded.filter((voter) => isServing(statusOf(voter.name, tenant, observation)));
  const statuses = serving.flatMap((voter) => statusOf(voter.name, tenant, observation) ?? []);
  const leaders = new Set(statuses.map((status) => status.self!.leader));
  const leader = leaders.size === 1 ? serving.find((voter) => leaders.has(voter.etcdId)) : undefined;
  const leaderStatus = leader && statusOf(leader.name, tenant, observation);
  const listed = [leaderStatus, ...statuses].find((status) => status?.view?.linearizable)?.view?.members;
  const vanished = recorded.filter(
    (voter) =>
      listed !== undefined &&
      !serving.includes(voter) &&
      !listed.some((entry) => entry.etcdId === voter.etcdId),
  );
  const voters = recorded.filter((voter) => !vanished.includes(voter));
  const problems: Record<string, string> = {};
  const byCondition = {
    healthy: [] as Voter[],
    unhealthy: [] as Voter[],
    coming: [] as Voter[],
    unsure: [] as Voter[],
  };
  for (const voter of voters) {
    const { condition, problem } = conditionOf(voter, tenant, observation, now);
    byCondition[condition].push(voter);
    if (problem !== undefined) problems[voter.name] = problem;
  }
  const downgrade = statuses.find((status) => status.downgrade?.enabled)?.downgrade;
  const unknownMembers = unknownMembersIn(tenant, listed);
  const votes = voters.length + unknownMembers.filter(({ isLearner }) => !isLearner).length;
  const quorum = quorumOf(Math.max(votes, 1));
  const holds = serving.length >= quorum;
  const unclear = whyUnclear(tenant, observation, leaders, listed);
  const changed = describeChanges(tenant, listed);
  return {
    voters,
    ...byCondition,
    serving,
    vanished,
    unknownMembers,
    moved: movedIn(tenant, listed),
    changed,
    quorum,
    holds,
    leader,
    listed,
    downgradeTo: downgrade?.targetVersion,
    ambiguous: unclear ?? changed,
    unclear,
    nospace: isNospaceRepairDue(tenant, observation, now),
    problems,
  };
}

function conditionOf(
  voter: Voter,
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
): { condition: 'healthy' | 'unhealthy' | 'coming' | 'unsure'; problem?: string } {
  if (isRejected(tenant, voter.name)) return { condition: 'unhealthy', problem: differentData };
  const status = statusOf(voter.name, tenant, observation);
  if (status?.maintenance !== undefined) return { condition: 'coming', problem: etcdProblem(status) };
  if (isServing(status)) return { condition: 'healthy' };
  if (
    status !== undefined &&
    ['waiting', 'starting', 'learner'].includes(status.etcd.state) &&
    !status.outOfService &&
    isComing(voter, now)
  ) {
    return { condition: 'coming', problem: `etcd is ${status.etcd.state}` };
  }
  // Ready, but just promoted or without a leader. Both states are transient.
  if (status?.etcd.state === 'ready') return { condition: 'unsure', problem: 'it sees no leader' };
  const seen = seenOf(voter, observation, now);
  if (seen === undefined) return { condition: 'unsure', problem: 'only one source reports that it is gone' };
  return { condition: 'unhealthy', problem: seen.problem ?? 'it is not ready' };
}

/**
 * Whether the voter has joined, or was restarted with another version or quota, so recently that it may still be
 * starting.
 */
function isComing({ joinedAt, made }: Voter, now: Date): boolean {
  const within = (since: string, ms: number): boolean => now.getTime() - Date.parse(since) < ms;
  return within(joinedAt, comingUpMs) || (made?.swappedAt !== undefined && within(made.swappedAt, restartMs));
}

function whyUnclear(
  tenant: TenantRecord,
  observation: Observation,
  leaders: ReadonlySet<string>,
  listed: readonly MemberSeen[] | undefined,
): string | undefined {
  if (tenant.incarnation.state !== 'formed') return 'the cluster has not formed';
  if (clusterIdsSeen(tenant, observation).size > 1) return 'members report different cluster ids';
  if (leaders.size > 1) return `members report different leaders (${[...leaders].sort().join(', ')})`;
  if (listed === undefined) return 'no member can read the member list with a quorum';
  return undefined;
}

/** The entry of etcd's list that is this member. */
export const entryOf = (
  tenant: TenantRecord,
  listed: readonly MemberSeen[] | undefined,
  name: string,
): MemberSeen | undefined => listed?.find((entry) => ownerOf(tenant, entry, listed)?.name === name);

/** Whether etcd has promoted a member that is still a learner on record. */
export const votesAlready = (tenant: TenantRecord, { listed }: QuorumView, name: string): boolean =>
  tenant.members[name]?.state === 'learner' && entryOf(tenant, listed, name)?.isLearner === false;

/** Lists `unhealthy` or `unsure` voters with their problems, for a message. */
export const describeVoters = (view: QuorumView, voters: readonly Voter[]): string =>
  voters.map(({ name }) => `${name}${view.problems[name] ? ` (${view.problems[name]})` : ''}`).join(', ');
