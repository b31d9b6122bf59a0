// Clears away the members in the state `leaving`, whose removal has been decided: first from etcd and from DNS, then their
// tasks, and last their entries in the record. Also brings the record up to date with etcd's member list, if a function
// has crashed between its call to etcd and saving the result.

import { waitLong, waitSoon } from '../../../../engine/decide.ts';
import {
  isStopOverdue,
  needsStop,
  type Observation,
  taskState,
} from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { MembershipStep, TaskStep } from '../../../../engine/step-sets.ts';
import { membersIn } from '../../../../model/members.ts';
import type { Member, MemberIn } from '../../../../model/record/member.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { usualStopMs } from '../../../../model/task.ts';
import { leftoverNames, removeRecords } from '../../../1-cluster/dns/plan/records.ts';
import { entryOf, type QuorumView, votesAlready } from '../../../1-cluster/quorum/quorum-view.ts';

/**
 * The next step for the leaving members. See `mayHaveUnsavedTask` for what the observation has to include.
 *
 * @param view absent if no cluster has formed, so that there is no member list
 * @param what for the wait message: "3 tasks of <what> are stopping"
 */
export function clearLeaving(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view?: undefined,
  what?: string,
): Decision<TaskStep> | undefined;
export function clearLeaving(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
): Decision<MembershipStep> | undefined;
export function clearLeaving(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view?: QuorumView,
  what = 'leaving members',
): Decision<MembershipStep> | undefined {
  const vanished = view && clearVanished(view);
  if (vanished) return vanished;
  const leaving = membersIn(tenant, 'leaving');
  if (leaving.length === 0) return removeRecords(tenant, observation, leftoverNames(tenant));
  const inDns = leaving.map(({ name }) => name).filter((name) => observation.names.includes(name));
  return (
    clearListed(tenant, view) ??
    removeRecords(tenant, observation, inDns) ??
    stopTasks(leaving, observation, now) ??
    waitForStop(leaving, observation, now, view, what) ??
    forget(leaving, now, view)
  );
}

type Leaving = readonly MemberIn<'leaving'>[];

function stopTasks(leaving: Leaving, observation: Observation, now: Date): Decision<TaskStep> | undefined {
  const taskArns = tasksToStop(leaving, observation, now);
  return taskArns.length > 0 ? step({ kind: 'stop-tasks', taskArns, reason: leaving[0]!.reason }) : undefined;
}

/** If ECS does not confirm a stop in the usual time, the task is left to ECS. */
function waitForStop(
  leaving: Leaving,
  observation: Observation,
  now: Date,
  view: QuorumView | undefined,
  what: string,
): Decision<never> | undefined {
  const stopping = leaving.filter(
    (member) =>
      taskState(member, observation, now) === 'stopping' &&
      !isStopOverdue(member, observation, now, usualStopMs),
  );
  if (stopping.length === 0) return undefined;
  const reason = `${stopping.length} tasks of ${what} are stopping`;
  // A cluster that serves is in no hurry, and the event of the task's end wakes the controller.
  return view === undefined ? waitSoon('wait-for-stop', reason, 5) : waitLong('wait-for-stop', reason, 30);
}

/** Drops members from the record. One that etcd may list, now or later, stays: it would become an unknown member. */
function forget(leaving: Leaving, now: Date, view: QuorumView | undefined): Decision<TaskStep> {
  const hasCluster = view !== undefined;
  if (hasCluster && view.listed === undefined)
    return waitSoon('wait-for-member-list', 'the member list cannot be read now', 5);
  // An unanswered request to add the member can take effect until `maybeAddedUntil`.
  const mayStillBeAdded = leaving.filter(
    ({ maybeAddedUntil }) => hasCluster && maybeAddedUntil && now < new Date(maybeAddedUntil),
  );
  const gone = leaving.filter((member) => !mayStillBeAdded.includes(member)).map(({ name }) => name);
  if (gone.length > 0) return step({ kind: 'forget-members', members: gone });
  const reason = `etcd may still add ${mayStillBeAdded.map(({ name }) => name).join(', ')}: the request has not been answered`;
  return waitLong('wait-for-member-list', reason, 5);
}

/** Whether `clearLeaving` needs all tasks of the tenant listed: a launch whose response was not saved has a task too. */
export const mayHaveUnsavedTask = (tenant: TenantRecord): boolean =>
  membersIn(tenant, 'leaving').some(
    ({ taskArn }) => taskArn === undefined || tenant.incarnation.state !== 'formed',
  );

/** The tasks of these members for which StopTask is due. A launch whose answer was not saved is found by name. */
export function tasksToStop(members: readonly Member[], observation: Observation, now: Date): string[] {
  const recorded = members.flatMap((member) =>
    'taskArn' in member && needsStop(member, observation, now) ? [member.taskArn!] : [],
  );
  const named = Object.values(observation.tasks)
    .filter(({ lastStatus, desiredStatus }) => lastStatus !== 'STOPPED' && desiredStatus !== 'STOPPED')
    .filter(({ memberName }) => members.some(({ name }) => name === memberName))
    .map(({ taskArn }) => taskArn);
  return [...new Set([...recorded, ...named])].sort();
}

/**
 * Removes a leaving member that etcd still lists, or lists again because a client has added its address. This goes
 * before another voter is removed, because etcd may wait for the leaving member's vote.
 */
export function clearListed(
  tenant: TenantRecord,
  view: QuorumView | undefined,
): Decision<MembershipStep> | undefined {
  const listed = view && stillListed(tenant, view);
  return listed && step({ kind: 'remove-member', member: listed.name, reason: listed.reason });
}

/** Takes precedence over everything else: the record still counts a voter that has left etcd. */
export function clearVanished(view: QuorumView): Decision<MembershipStep> | undefined {
  const [vanished] = view.vanished;
  return (
    vanished && step({ kind: 'remove-member', member: vanished.name, reason: 'etcd no longer lists it' })
  );
}

/** Also takes precedence: a member recorded as a learner already votes in etcd and counts towards the quorum. */
export function recordPromoted(tenant: TenantRecord, view: QuorumView): Decision<MembershipStep> | undefined {
  const promoted = membersIn(tenant, 'learner').find(({ name }) => votesAlready(tenant, view, name));
  return promoted && step({ kind: 'promote', member: promoted.name });
}

/**
 * A leaving member that etcd still lists, perhaps because a client has added it again. While etcd lists a member that
 * never starts, it accepts no new member (`isConnectedFullySince` in etcd's server.go).
 */
export const stillListed = (tenant: TenantRecord, view: QuorumView): MemberIn<'leaving'> | undefined =>
  membersIn(tenant, 'leaving').find((member) => inEtcd(member, tenant, view));

/**
 * A leaving member keeps its `etcdId` until it has been removed from etcd. If a crash has kept the ID from being saved,
 * the member is found in etcd's list by its address.
 */
const inEtcd = (member: MemberIn<'leaving'>, tenant: TenantRecord, view: QuorumView): boolean =>
  member.etcdId !== undefined || entryOf(tenant, view.listed, member.name) !== undefined;
