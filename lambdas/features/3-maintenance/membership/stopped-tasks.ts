// Keeps in the tenant's record which members' ECS tasks have stopped, and why.

import { describeBytes } from '../../../../contracts/api/amounts.ts';
import { outOfMemoryPhrase } from '../../../../contracts/etcd/memory.ts';
import { membersOf, withMembers } from '../../../model/members.ts';
import { withMemoryKill } from '../../../model/record/health.ts';
import { type Member, stopReasonLength } from '../../../model/record/member.ts';
import type { MemoryKill } from '../../../model/record/memory-kill.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import type { TaskView } from '../../../model/task.ts';

/**
 * Notes which members' tasks are STOPPED, and any kill for lack of memory.
 * @returns undefined if the record has all of that already
 */
export function withStoppedTasks(tenant: TenantRecord, tasks: readonly TaskView[]): TenantRecord | undefined {
  const members = membersOf(tenant).flatMap((member): Member[] => {
    if (!('taskArn' in member) || member.taskStopped !== undefined) return [];
    const task = tasks.find(
      ({ taskArn, lastStatus }) => taskArn === member.taskArn && lastStatus === 'STOPPED',
    );
    if (task === undefined) return [];
    const reason = (task.stoppedReason ?? task.stopCode ?? 'no reason given').slice(0, stopReasonLength);
    const at = task.stoppedAt === undefined ? {} : { at: new Date(task.stoppedAt).toISOString() };
    return [{ ...member, taskStopped: { ...at, reason } }];
  });
  if (members.length === 0) return undefined;
  return members
    .map((member) => memoryKillOf(member, tenant))
    .reduce(withMemoryKill, withMembers(tenant, members));
}

/**
 * Describes a task that ECS has stopped for lack of memory. Unlike a report from the member's nanny, it cannot give the
 * number of watchers, because the nanny has stopped with the task.
 */
function memoryKillOf({ name, taskStopped }: Member, tenant: TenantRecord): MemoryKill | undefined {
  if (!taskStopped?.reason.includes('OutOfMemory')) return undefined;
  const usage = tenant.space?.usage;
  const size = usage === undefined ? '' : `, with a database of ${describeBytes(usage.sizeBytes)}`;
  const at = taskStopped.at ?? tenant.health?.seenAt ?? tenant.createdAt;
  return { member: name, at, reason: `its task ${outOfMemoryPhrase} (OutOfMemoryError from ECS)${size}` };
}

/** Removes `taskStopped` from members that turn out to be running. */
export const withRunningMembers = (tenant: TenantRecord, runs: (name: string) => boolean): TenantRecord => {
  const members = membersOf(tenant).filter(
    ({ name, taskStopped }) => taskStopped !== undefined && runs(name),
  );
  return members.length === 0
    ? tenant
    : withMembers(
        tenant,
        members.map(({ taskStopped: _wrong, ...member }) => member),
      );
};

/** The tasks that the record knows to be STOPPED. */
export const stoppedTasksOf = (tenant: TenantRecord): TaskView[] =>
  membersOf(tenant).flatMap((member): TaskView[] => {
    if (!('taskArn' in member) || member.taskArn === undefined || member.taskStopped === undefined) return [];
    const { at, reason: stoppedReason } = member.taskStopped;
    const status = { lastStatus: 'STOPPED', desiredStatus: 'STOPPED', stoppedReason };
    return [
      {
        taskArn: member.taskArn,
        memberName: member.name,
        ...status,
        ...(at && { stoppedAt: Date.parse(at) }),
      },
    ];
  });
