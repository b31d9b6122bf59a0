// Two judgements on which repairs rest. `healthProblemOf`: whether a member has failed, and when it counts as dead, so that
// it is replaced. `quorumLoss`: whether so many voters are gone that the cluster has to be recovered.
//
// A member's own nanny is believed. If the nanny does not answer, a second source (ECS or another nanny) has to confirm
// that the member is gone, because the fault may be in the control plane's own network path.

import type { MemberSeen, NannyStatus } from '../../../../contracts/wire/admin.ts';
import { isServing, statusOf, viewOf } from '../../../engine/observe/nanny-status.ts';
import { hasEnded, type Observation, taskState } from '../../../engine/observe/observation.ts';
import { membersIn, quorumOf } from '../../../model/members.ts';
import { differentData, isRejected } from '../../../model/record/consistency.ts';
import type { MemberIn } from '../../../model/record/member.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { busyUntil, failureOf, shortageOf } from './failing.ts';
import { reaches } from './links.ts';
import { hasFailed, seenOf } from './member-health.ts';
import { describeEntry, newestList, ownerOf, votesNotOnRecord } from './member-list.ts';
import { areSilentInOneZone } from './silence.ts';
import { smallestQuorum } from './smallest-quorum.ts';
import { lastStalledMs, stalledVoters } from './stall.ts';

/** How long an etcd that its nanny restarts in place may take: reading an 8 GB database takes tens of seconds. */
const restartMs = 120_000;
/** The wait for a member whose replacement has been requested anyway. It is just long enough for an election. */
const electionMs = 5_000;
/** A full disk does not recover by itself. */
const diskFullMs = 20_000;
/**
 * For a member that is not ready although its nanny answers and other members reach it. If it is the only slow member, it
 * is replaced much sooner (features/3-maintenance/repair/plan/slow.ts).
 */
const stuckMs = 10 * 60_000;

export type HealthProblem =
  | { readonly verdict: 'well' }
  /** Reported gone by one source; a second must confirm. */
  | { readonly verdict: 'unsure'; readonly problem: string }
  | {
      readonly verdict: 'unhealthy';
      readonly problem: string;
      readonly since: Date;
      /** From then on the member counts as dead and is replaced. */
      readonly deadAt: Date;
      /** Its etcd has ended for good, or the nanny reports that the data is lost, so waiting cannot bring the member back. */
      readonly certain: boolean;
    };

export const isDead = (healthProblem: HealthProblem, now: Date): boolean =>
  healthProblem.verdict === 'unhealthy' && healthProblem.deadAt.getTime() <= now.getTime();

/**
 * Determines one member's problem from its own nanny, ECS and the other nannies. How long a problem may last before the
 * member is replaced depends on its kind: a stopped task never comes back, but an etcd that restarts in place does.
 */
export function healthProblemOf(
  tenant: TenantRecord,
  member: MemberIn<'voting' | 'learner'>,
  observation: Observation,
  now: Date,
): HealthProblem {
  const failure = failureToVote(tenant, member, observation, now);
  return failure.verdict !== 'unsure' && isRejected(tenant, member.name)
    ? problemNow(differentData, now)
    : failure;
}

/** The problem of a member regardless of its data. A member that is to be replaced because its data differs still votes. */
function failureToVote(
  tenant: TenantRecord,
  member: MemberIn<'voting' | 'learner'>,
  observation: Observation,
  now: Date,
): HealthProblem {
  const seen = seenOf(member, observation, now);
  if (seen === undefined) return unconfirmed(member.name, observation);
  const status = statusOf(member.name, tenant, observation);
  if (!hasFailed(seen) || isServing(status)) return { verdict: 'well' };
  // In a corrupt cluster every /readyz fails. The inconsistent member is identified by its hash (features/consistency).
  if (status?.self !== undefined && status.alarms.some(({ alarm }) => alarm === 'CORRUPT')) {
    return { verdict: 'well' };
  }
  const isToBeReplaced = tenant.membership?.replaceRequests?.[member.name] !== undefined;
  if (!isToBeReplaced && stalledVoters(tenant, observation).includes(member.name)) return { verdict: 'well' };
  const since = failingSince(tenant, member, now);
  // A member does not answer while it is defragmented. Until the deadline of that work, it does not count as dead.
  const busy = busyUntil(tenant, member.name);
  const mayRun = status
    ? mayBeDefragmenting(status)
    : !['stopping', 'stopped'].includes(taskState(member, observation, now));
  if (busy !== undefined && mayRun) {
    return { verdict: 'unhealthy', problem: 'it is being defragmented', since, deadAt: busy, certain: false };
  }
  const { patienceMs, certain } = patience(tenant, member, observation, now);
  const deadAt = new Date(since.getTime() + (isToBeReplaced ? Math.min(patienceMs, electionMs) : patienceMs));
  return { verdict: 'unhealthy', problem: seen.problem ?? 'it is not ready', since, deadAt, certain };
}

/** The time in which the member was stalled does not count. */
function failingSince(tenant: TenantRecord, { name, seen }: MemberIn<'voting' | 'learner'>, now: Date): Date {
  const unhealthySince = new Date(seen?.healthy === false ? (seen.unhealthySince ?? now) : now);
  return new Date(Math.max(unhealthySince.getTime(), lastStalledMs(tenant, name)));
}

function unconfirmed(name: string, observation: Observation): HealthProblem {
  const nanny = observation.nannies[name];
  const own = nanny !== undefined && !nanny.reachable ? nanny.problem : 'it was not queried';
  return {
    verdict: 'unsure',
    problem: `the control plane cannot reach it (${own}), and no second source confirms that`,
  };
}

/** `starting`: the nanny has stopped etcd to rewrite the database itself. */
const mayBeDefragmenting = (status: NannyStatus): boolean =>
  ['ready', 'not-ready'].includes(status.etcd.state) ||
  (status.etcd.state === 'starting' && failureOf(status) !== 'crash-loop');

/**
 * For a member whose data differs from the others'. It counts as dead at once: its own nanny and the comparison with
 * all others are two sources, and waiting does not help.
 */
const problemNow = (problem: string, now: Date): HealthProblem => ({
  verdict: 'unhealthy',
  problem,
  since: now,
  deadAt: now,
  certain: true,
});

/** How long a failed member gets to come back, and whether it is certain that it will not. */
function patience(
  tenant: TenantRecord,
  member: MemberIn<'voting' | 'learner'>,
  observation: Observation,
  now: Date,
): { patienceMs: number; certain: boolean } {
  const unreachableMs = tenant.spec.unreachableSeconds * 1000;
  if (hasEnded(member, observation, now)) return { patienceMs: 0, certain: true };
  const nanny = observation.nannies[member.name];
  if (!nanny?.reachable) return { patienceMs: unreachableMs, certain: false };
  const { etcd, reseed } = nanny.status;
  // Its etcd was stopped permanently, for a recovery that has not taken effect.
  if (reseed && reseed.incarnation > tenant.incarnation.number) return { patienceMs: 0, certain: true };
  if (shortageOf(member, observation, now) === 'disk') return { patienceMs: diskFullMs, certain: false };
  switch (etcd.state) {
    case 'data-lost':
    case 'removed':
      return { patienceMs: 0, certain: true };
    case 'starting':
      // A repair restarts a slow member to send its clients away. If the member had failed before that, the restart adds
      // only the time for loading the data, so that it does not delay the replacement by all of `restartMs`.
      return {
        patienceMs: failedBeforeRestart(tenant, member) ? unreachableMs + loadMs(tenant) : restartMs,
        certain: false,
      };
    case 'backing-off':
      return { patienceMs: restartMs, certain: false };
    default:
      if (!reachedByOthers(tenant, member, observation)) return { patienceMs: unreachableMs, certain: false };
      return { patienceMs: failureOf(nanny.status) === undefined ? stuckMs : restartMs, certain: false };
  }
}

/** The time that etcd gets to load its data: a minute for each GiB, in whole seconds. */
const loadMs = ({ space }: TenantRecord): number =>
  1_000 * Math.floor((60 * (space?.dataBytes ?? 0)) / 2 ** 30);

const failedBeforeRestart = (
  { slowness }: TenantRecord,
  { name, seen }: MemberIn<'voting' | 'learner'>,
): boolean =>
  slowness?.out?.member === name &&
  seen?.unhealthySince !== undefined &&
  seen.unhealthySince <= slowness.out.at;

/**
 * One serving member that reaches it is enough, because that member could lead it. Also true if no other member can be
 * queried, because then only its own nanny reports the problem.
 */
function reachedByOthers(
  tenant: TenantRecord,
  member: MemberIn<'voting' | 'learner'>,
  observation: Observation,
) {
  const others = Object.keys(observation.nannies).filter((name) => name !== member.name);
  const isReachedBy = (name: string) => reaches(tenant, observation, name, member);
  return (
    others.some((name) => isReachedBy(name) && isServing(statusOf(name, tenant, observation))) ||
    others.every((name) => isReachedBy(name) !== false)
  );
}

export interface QuorumLoss {
  /** Lost voters, without which there is no majority. */
  readonly lost: readonly MemberIn<'voting' | 'learner'>[];
  /**
   * Voters that a client has added and that do not run: etcd waits for their votes. One is enough to break the quorum
   * of a one-member cluster (`IsReadyToAddVotingMember` in etcd's server/etcdserver/api/membership/cluster.go allows
   * it).
   */
  readonly unknownMembers: readonly MemberSeen[];
  /**
   * A majority certainly does not serve: ECS says STOPPED, their nannies say that etcd cannot run, or they never
   * started.
   */
  readonly certain: boolean;
  /** The nannies of that majority have said themselves that their members have stopped for good. */
  readonly isAnnounced: boolean;
  /** The cluster may be taking writes although the control plane sees no quorum. */
  readonly mayServe: boolean;
  /**
   * Set if the loss is uncertain, but the members that answer show that the cluster does not serve. It is the time by
   * their clock, because a jump of the control plane's clock would shorten the confirmation.
   */
  readonly idleAt?: Date;
}

const viewsOf = (tenant: TenantRecord, observation: Observation) =>
  Object.keys(observation.nannies).flatMap((name) => viewOf(statusOf(name, tenant, observation)) ?? []);

/**
 * The voters in etcd's own list, if a member answers. The record may be one change behind, because the function that
 * promoted or removed a member crashed or was slow before it saved the change. A majority according to the record is
 * then not a majority in etcd.
 */
function votersByEtcd(tenant: TenantRecord, observation: Observation): MemberIn<'voting' | 'learner'>[] {
  const views = viewsOf(tenant, observation);
  const listed = views.find((view) => view.linearizable)?.members;
  const isListed = (etcdId: string): boolean =>
    listed === undefined || listed.some((entry) => entry.etcdId === etcdId);
  // etcd removes a member only with a majority, so a removed one does not count, even if no other member answers now.
  // But a client may have added it again: then etcd waits for the vote of a member that never starts.
  const newest = newestList(tenant, observation);
  const votesAgain = (name: string): boolean =>
    newest.some((entry) => !entry.isLearner && ownerOf(tenant, entry, newest)?.name === name);
  const wasRemoved = (name: string): boolean =>
    statusOf(name, tenant, observation)?.etcd.state === 'removed' && !votesAgain(name);
  return membersIn(tenant, 'voting', 'learner').filter(({ state, etcdId, name }) =>
    state === 'voting'
      ? isListed(etcdId) && !wasRemoved(name)
      : views.some(({ members }) => members.some((entry) => entry.etcdId === etcdId && !entry.isLearner)),
  );
}

/**
 * Determines whether so many voters are gone that no majority is left. Two sources must confirm that they are gone, so
 * that a slow election does not count as a loss. Members that all run without a quorum (during a partition, for
 * example) form one by themselves when they can.
 */
export function quorumLoss(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
): QuorumLoss | undefined {
  const voters = votersByEtcd(tenant, observation);
  if (voters.length === 0) return undefined;
  const added = votesNotOnRecord(tenant, observation);
  const votes = voters.length + added.length;
  const spareVotes = votes - quorumOf(votes);
  // If all voters that are left are silent and share a zone, no peer can be the second source.
  const lacksSecondSource = added.length === 0 && areSilentInOneZone(tenant, voters, observation, now);
  const gone = goneVoters(tenant, observation, now, voters, lacksSecondSource);
  const unknownMembers = added.filter(({ reachable }) => !reachable);
  const missingVotes = gone.length + unknownMembers.length;
  if (missingVotes <= spareVotes) return undefined;

  // If our own voters still have a majority, only members that a client has added can cost the quorum. A member that has
  // just read the list with a quorum shows that they have not.
  const ownMajorityRemains = gone.length <= voters.length - quorumOf(voters.length);
  if (ownMajorityRemains && viewsOf(tenant, observation).some(({ linearizable }) => linearizable))
    return undefined;

  // etcd learns a member's name when it starts for the first time.
  const neverStarted = unknownMembers.filter(({ name }) => name === '');
  const certainlyMissingVotes = gone.filter((each) => each.certain).length + neverStarted.length;
  const certain = certainlyMissingVotes > spareVotes;

  // An uncertain loss still shows that the cluster is idle, if the members that may be running unseen are too few for a
  // quorum, and all others say that they have no leader.
  const mayRunUnseen = missingVotes - certainlyMissingVotes;
  const lost = gone.map(({ voter }) => voter);
  const reportsNoLeader = (name: string) => statusOf(name, tenant, observation)?.self?.leader === '0';
  const isIdle =
    mayRunUnseen < smallestQuorum(tenant, observation) &&
    voters.every((voter) => lost.includes(voter) || reportsNoLeader(voter.name));
  const [firstAnswer] = voters.flatMap(({ name }) => statusOf(name, tenant, observation) ?? []);
  return {
    lost,
    unknownMembers,
    certain,
    // A nanny saves a `finalSeal` when it stops its etcd for good.
    isAnnounced: lost.filter(({ finalSeal }) => finalSeal).length > spareVotes,
    mayServe: !certain && !isIdle,
    ...(!certain && isIdle && { idleAt: new Date(firstAnswer?.at ?? now) }),
  };
}

interface GoneVoter {
  readonly voter: MemberIn<'voting' | 'learner'>;
  readonly certain: boolean;
}

/** The voters that cannot vote. One that is merely unreachable is not `certain`: it may be running behind a partition. */
function goneVoters(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  voters: readonly MemberIn<'voting' | 'learner'>[],
  lacksSecondSource: boolean,
): GoneVoter[] {
  const notServing = voters.filter(({ name }) => !isServing(statusOf(name, tenant, observation)));
  return notServing.flatMap((voter): GoneVoter[] => {
    const healthProblem = failureToVote(tenant, voter, observation, now);
    if (healthProblem.verdict === 'unsure' && lacksSecondSource) return [{ voter, certain: false }];
    if (healthProblem.verdict !== 'unhealthy') return [];
    if (healthProblem.certain || cannotRun(tenant, voter, healthProblem, observation, now)) {
      return [{ voter, certain: true }];
    }
    // A member whose nanny answers may only be waiting for a quorum, or for its etcd to restart.
    return observation.nannies[voter.name]?.reachable ? [] : [{ voter, certain: false }];
  });
}

/** Whether the voter's etcd is running, but has answered on no port for longer than a restart may take. */
export function hangs(tenant: TenantRecord, name: string, observation: Observation, now: Date): boolean {
  const voter = votersByEtcd(tenant, observation).find((each) => each.name === name);
  const status = statusOf(name, tenant, observation);
  if (voter === undefined || status === undefined) return false;
  const isRunning = ['ready', 'not-ready'].includes(status.etcd.state);
  if (!isRunning || failureOf(status) !== 'silent') return false;
  const healthProblem = failureToVote(tenant, voter, observation, now);
  return healthProblem.verdict === 'unhealthy' && cannotRun(tenant, voter, healthProblem, observation, now);
}

/** Whether the member's nanny answers, but its etcd has failed for longer than a restart may take. */
function cannotRun(
  tenant: TenantRecord,
  member: MemberIn<'voting' | 'learner'>,
  healthProblem: Extract<HealthProblem, { verdict: 'unhealthy' }>,
  observation: Observation,
  now: Date,
): boolean {
  const nanny = observation.nannies[member.name];
  const failure = nanny?.reachable ? failureOf(nanny.status) : undefined;
  if (!nanny?.reachable || failure === undefined || !isDead(healthProblem, now)) return false;
  if (shortageOf(member, observation, now) === 'disk') return true;
  // A member may have been without quorum for long before its etcd was restarted. A silent etcd may still be loading
  // its data, so its time counts from its last start.
  const starts = [tenant.remediation?.restarted?.[member.name], nanny.status.etcd.lastExit?.at];
  const startedAt = failure === 'silent' ? starts.flatMap((at) => (at ? Date.parse(at) : [])) : [];
  return now.getTime() - Math.max(healthProblem.since.getTime(), ...startedAt) >= restartMs;
}

/** Describes why there is no quorum, such as "m1, m2 gone". */
export function describeQuorumLoss({
  lost,
  unknownMembers,
}: Pick<QuorumLoss, 'lost' | 'unknownMembers'>): string {
  const gone = lost.length > 0 ? [`${lost.map(({ name }) => name).join(', ')} gone`] : [];
  const added =
    unknownMembers.length > 0
      ? [
          `etcd is waiting for the vote of ${unknownMembers.map(describeEntry).join(' and ')}, which a client has added`,
        ]
      : [];
  return [...gone, ...added].join('; ');
}

/** `unhealthySince` is set when a member becomes unhealthy and cleared when it is healthy again. */
export function withUnhealthySince<M extends MemberIn<'joined' | 'learner' | 'voting'>>(
  member: M,
  seen: NonNullable<M['seen']>,
  now: Date,
): M {
  const before = member.seen;
  const version = seen.version ?? before?.version;
  // Only a nanny's report sets this time, because it also puts the exit on the timeline.
  const lastExitAt = seen.lastExitAt ?? before?.lastExitAt;
  const earlierSince = before?.healthy === false ? before.unhealthySince : undefined;
  const unhealthySince = hasFailed(seen) ? (earlierSince ?? now.toISOString()) : undefined;
  return {
    ...member,
    seen: {
      ...seen,
      ...(version !== undefined && { version }),
      ...(lastExitAt !== undefined && { lastExitAt }),
      ...(unhealthySince !== undefined && { unhealthySince }),
    },
  };
}

/** Even if ECS is certain, a recovery waits this long for reports that are in flight. */
export const certainConfirmMs = 5_000;

/** How long a loss of quorum has to last before a recovery begins (S5). */
export const confirmMs = (tenant: TenantRecord, { certain, isAnnounced }: QuorumLoss): number => {
  if (isAnnounced) return 0;
  const wanted = tenant.spec.quorumLossConfirmSeconds * 1000;
  return certain ? Math.min(certainConfirmMs, wanted) : wanted;
};

/**
 * How many more milliseconds the recorded loss has to last before a recovery begins. If the loss is uncertain, a recovery
 * goes ahead without asking an operator only after the cluster has been idle for the whole time, so `idleSince` counts then.
 * @returns undefined if the record does not describe this loss yet
 */
export function unconfirmedMs(tenant: TenantRecord, loss: QuorumLoss, now: Date): number | undefined {
  const { quorumLostSince, idleSince } = tenant.remediation ?? {};
  const since = loss.idleAt ? idleSince : quorumLostSince;
  if (since === undefined || (loss.mayServe && idleSince !== undefined)) return undefined;
  return Date.parse(since) + confirmMs(tenant, loss) - (loss.idleAt ?? now).getTime();
}
