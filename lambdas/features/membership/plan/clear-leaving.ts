import { waitLong, waitSoon } from '../../../engine/decide.ts';
import { type Decision, step } from '../../../engine/step.ts';
import type { MembershipStep, TaskStep } from '../../../engine/step-sets.ts';
import type { Member, MemberIn } from '../../../model/member.ts';
import { membersIn } from '../../../model/members.ts';
import { usualStopMs } from '../../../model/task.ts';
import type { TenantRecord } from '../../../model/tenant.ts';
import { isStopOverdue, needsStop, type Observation, taskState } from '../../../observe/observation.ts';
import { leftoverNames, removeRecords } from '../../dns/plan/records.ts';
import { entryOf, type QuorumView, votesAlready } from '../../quorum/quorum-view.ts';

/**
 * Removes leaving members from etcd and from DNS, stops their tasks, and then removes them from the record. If ECS does
 * not confirm a stop in time, the task is left to ECS. See `mayHaveUnsavedTask` for what it needs.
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
  const outgoing = membersIn(tenant, 'leaving');
  if (outgoing.length === 0) return removeRecords(tenant, observation, leftoverNames(tenant));
  const listed = clearListed(tenant, view);
  if (listed) return listed;
  const named = outgoing.map((member) => member.name).filter((name) => observation.names.includes(name));
  const records = removeRecords(tenant, observation, named);
  if (records) return records;
  const taskArns = tasksToStop(outgoing, observation, now);
  if (taskArns.length > 0) return step({ kind: 'stop-tasks', taskArns, reason: outgoing[0]!.reason });
  const stopping = outgoing.filter(
    (member) =>
      taskState(member, observation, now) === 'stopping' &&
      !isStopOverdue(member, observation, now, usualStopMs),
  );
  if (stopping.length > 0) {
    const reason = `${stopping.length} tasks of ${what} are stopping`;
    // A cluster that serves is in no hurry, and the event of the task's end wakes the controller.
    return view === undefined ? waitSoon('wait-for-stop', reason, 5) : waitLong('wait-for-stop', reason, 30);
  }
  if (view !== undefined && view.listed === undefined) {
    // Forgetting a member that etcd may still list would leave an unknown member in the cluster.
    return waitSoon('wait-for-member-list', 'the member list cannot be read now', 5);
  }
  const late = outgoing.filter(({ maybeAddedUntil: until }) => view && until && now < new Date(until));
  const forgotten = outgoing.filter((member) => !late.includes(member)).map(({ name }) => name);
  if (forgotten.length > 0) return step({ kind: 'forget-members', members: forgotten });
  const reason = `etcd may still add ${late.map(({ name }) => name).join(', ')}: the request has not been answered`;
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
  const listed = membersIn(tenant, 'leaving').find((member) => inEtcd(member, tenant, view));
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

/** Matched by id, or by address if a crash prevented the id from being saved. */
const inEtcd = (member: MemberIn<'leaving'>, tenant: TenantRecord, view: QuorumView | undefined): boolean =>
  view !== undefined &&
  (member.etcdId !== undefined || entryOf(tenant, view.listed, member.name) !== undefined);
