import { backoffWait } from '../../../../engine/backoff.ts';
import { waitLong, waitSoon } from '../../../../engine/decide.ts';
import { isServing, statusOf } from '../../../../engine/observe/nanny-status.ts';
import { type Observation, taskEnd, taskState } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { MembershipStep } from '../../../../engine/step-sets.ts';
import { membersIn } from '../../../../model/members.ts';
import type { Member, MemberIn } from '../../../../model/record/member.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { addRecords } from '../../../1-cluster/dns/plan/records.ts';
import { whyAvoided } from '../../../1-cluster/quorum/avoided.ts';
import { shortageOf } from '../../../1-cluster/quorum/failing.ts';
import {
  describeVoters,
  type QuorumView,
  quorumView,
  type Voter,
  votesAlready,
} from '../../../1-cluster/quorum/quorum-view.ts';
import { joinLimitMs } from '../join-limit.ts';
import { stillListed } from './clear-leaving.ts';
import { waitForClients } from './clients.ts';
import { grow } from './grow.ts';
import { leaveDns } from './out-of-service.ts';

/** Counted from the join. A learner that is not in sync by then is retired, and another task is tried. */
const syncLimitMs = 10 * 60_000;
/**
 * etcd promotes a learner at 90 % of the leader's log. A voter promoted then needed 1.3 to 1.9 s more at 1 GB before it
 * could be read (measured with 3.5.30). So a learner is promoted only after it has applied nearly everything.
 */
const appliedGap = 1_000;

/**
 * Takes requested members all the way to a registered voter: launch → join → learner → in sync → promote → ready → DNS
 * record. A new member that cannot become a voter is retired: clearLeaving removes it, and the plan requests another.
 * No member is added while a voter is unhealthy.
 *
 * @param options.draining a voter whose DNS record was removed on purpose and must not be registered again
 * @param options.outgoing the voter that will leave once the learner is promoted (`chooseOutgoingVoter`)
 * @returns undefined when there is no new member
 */
export function admitNewMembers(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  options: { readonly draining?: string | undefined; readonly outgoing?: Voter | undefined } = {},
): Decision<MembershipStep> | undefined {
  const newMembers = membersIn(tenant, 'requested', 'launching', 'joined', 'learner');
  const view = quorumView(tenant, observation, now);
  // If a new member has run out of memory or disk space, the spec is raised first: a replacement of the same size would
  // fail too.
  const enlarging = grow(tenant, observation, now, newMembers);
  if (enlarging) return enlarging;
  for (const member of newMembers) {
    const hopeless = whyHopeless(member, tenant, observation, now);
    if (hopeless) return step({ kind: 'remove-member', member: member.name, reason: hopeless });
  }
  const addingRecords = nameVoters(tenant, observation, view, options.outgoing?.name ?? options.draining);
  if (addingRecords) return addingRecords;
  const requested = newMembers.filter((member) => member.state === 'requested');
  if (requested.length > 0) {
    return (
      backoffWait(tenant, now) ??
      step({ kind: 'launch-members', members: requested.map((member) => member.name) })
    );
  }
  // The member that is furthest along goes first. None is `requested` here, because those were launched above.
  const [newMember] = newMembers.sort((a, b) => progressOf(b) - progressOf(a));
  switch (newMember?.state) {
    case undefined:
    case 'requested':
      return awaitLastPromoted(view);
    case 'launching':
      // The join function, or the event of the task's end, wakes the controller.
      return waitLong('wait-for-members', `${newMember.name} has not joined yet`, 30);
    case 'joined':
      return addAsLearner(newMember, tenant, view, now);
    case 'learner':
      return promote(newMember, tenant, observation, now, view, options.outgoing);
  }
}

const progressOf = (member: Member): number => ['launching', 'joined', 'learner'].indexOf(member.state);

/** Waits until the member that was promoted last is ready. */
export const awaitLastPromoted = (view: QuorumView): Decision<MembershipStep> | undefined =>
  view.coming.length > 0
    ? waitSoon('wait-for-ready', `not ready yet: ${describeVoters(view, view.coming)}`)
    : undefined;

/**
 * Adds the DNS records of ready voters, before any further member is launched or promoted. Clients find members through
 * DNS, and the members that had records may be gone before the next new member is ready.
 */
export function nameVoters(
  tenant: TenantRecord,
  observation: Observation,
  view: QuorumView,
  draining?: string,
): Decision<MembershipStep> | undefined {
  return addRecords(
    tenant,
    observation,
    view.healthy.filter((voter) => voter.name !== draining && !whyAvoided(tenant, voter, observation)),
  );
}

function addAsLearner(
  newMember: MemberIn<'joined'>,
  tenant: TenantRecord,
  view: QuorumView,
  now: Date,
): Decision<MembershipStep> | undefined {
  if (view.downgradeTo !== undefined) {
    // While a downgrade is enabled, no member of any version can join.
    return step({ kind: 'downgrade', action: 'cancel', version: view.downgradeTo });
  }
  const leavingMember = stillListed(tenant, view);
  if (leavingMember)
    return waitSoon('wait-for-removal', `etcd still lists ${leavingMember.name}, which is leaving`);
  return (
    awaitHealthyVoters(view) ??
    backoffWait(tenant, now) ??
    step({ kind: 'add-learner', member: newMember.name })
  );
}

/** @param outgoing the voter that the learner replaces. Whatever would delay its removal is waited for first. */
function promote(
  learner: MemberIn<'learner'>,
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  outgoing: Voter | undefined,
): Decision<MembershipStep> {
  const behind = whyBehind(learner, tenant, observation, view);
  if (behind) return waitSoon('wait-for-learner', behind);
  // If etcd has promoted the learner already, only the record is behind, and the outgoing voter is not waited for.
  const drainingOutgoing =
    outgoing && !votesAlready(tenant, view, learner.name)
      ? (waitForClients(tenant, observation, view, now, outgoing) ??
        leaveDns(tenant, observation, now, outgoing))
      : undefined;
  return awaitHealthyVoters(view) ?? drainingOutgoing ?? step({ kind: 'promote', member: learner.name });
}

/** Membership changes only while all voters are healthy and etcd's member list agrees with the record (safety rule S2). */
function awaitHealthyVoters(view: QuorumView): Decision<MembershipStep> | undefined {
  if (view.ambiguous) return waitSoon('wait-for-clear-view', view.ambiguous);
  const notHealthy = [...view.unhealthy, ...view.unsure, ...view.coming];
  if (notHealthy.length === 0) return undefined;
  return waitSoon(
    'wait-for-voters',
    `no member is added while a voter is unhealthy: ${describeVoters(view, notHealthy)}`,
    5,
  );
}

export function whyBehind(
  learner: MemberIn<'learner'>,
  tenant: TenantRecord,
  observation: Observation,
  view: QuorumView,
): string | undefined {
  const status = statusOf(learner.name, tenant, observation);
  // Already promoted: the function crashed before it saved that to the record.
  if (isServing(status)) return undefined;
  if (status?.self === undefined) return `etcd of ${learner.name} does not answer yet`;
  const leaderStatus = view.leader && statusOf(view.leader.name, tenant, observation)?.self;
  if (!leaderStatus) return 'the leader is not known';
  const gap = leaderStatus.raftAppliedIndex - status.self.raftAppliedIndex;
  return gap > appliedGap ? `${learner.name} is ${gap} entries behind the leader` : undefined;
}

/** Why a new member will never become a voter, and has to be given up. */
function whyHopeless(
  member: Member,
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
): string | undefined {
  if (member.state === 'requested' || member.state === 'leaving') return undefined;
  const task = taskState(member, observation, now);
  if (task === 'stopped' || task === 'stopping') {
    return `the task of ${member.name} stopped: ${taskEnd(member, observation)}`;
  }
  const age = (since: string): number => now.getTime() - Date.parse(since);
  if (member.state === 'launching') {
    return age(member.launchedAt) > joinLimitMs
      ? `${member.name} has not joined within ${joinLimitMs / 60_000} minutes of its launch`
      : undefined;
  }
  const status = statusOf(member.name, tenant, observation);
  if (status && ['data-lost', 'removed'].includes(status.etcd.state)) {
    const exit = status.etcd.lastExit?.reason;
    return `etcd of ${member.name} cannot start${exit === undefined ? '' : `: ${exit}`}`;
  }
  const shortage = shortageOf(member, observation, now);
  if (shortage) return `${member.name} has too little ${shortage}`;
  return age(member.joinedAt) > syncLimitMs && !isServing(status)
    ? `${member.name} was not in sync within ${syncLimitMs / 60_000} minutes`
    : undefined;
}
