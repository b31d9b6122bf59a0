import { activityOf } from '../engine/activity-of.ts';
import type { NannySeen } from '../engine/observe/observation.ts';
import { membersOf } from '../model/members.ts';
import type { Member } from '../model/record/member.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import type { TaskView } from '../model/task.ts';

/** For this long after a launch or a removal, the task's end is left to its event. Fargate needs about half of it. */
const awaitEventMs = 60_000;

/**
 * The state of a tenant's tasks as far as it follows from the record and the nannies' answers. That saves nearly all
 * calls of DescribeTasks, of which an account has 20 a second. A task is never presumed to have stopped.
 *
 * @param stopped tasks that ECS has reported as STOPPED
 * @returns undefined if ECS has to be asked
 */
export function presumedTasks(
  tenant: TenantRecord,
  nannies: Readonly<Record<string, NannySeen>>,
  stopped: ReadonlyMap<string, TaskView>,
  now: Date,
): TaskView[] | undefined {
  const tasks: TaskView[] = [];
  for (const member of membersOf(tenant)) {
    if (!('taskArn' in member) || member.taskArn === undefined) continue;
    const { taskArn, name: memberName, stopOrderedAt } = member;
    const known = stopped.get(taskArn);
    const running = { taskArn, memberName, lastStatus: 'RUNNING' };
    if (known !== undefined) tasks.push(known);
    else if (nannies[memberName]?.reachable && stopOrderedAt === undefined)
      tasks.push({ ...running, desiredStatus: 'RUNNING' });
    else if (!awaitsEvent(member, now)) return undefined;
    else if (stopOrderedAt !== undefined) tasks.push({ ...running, desiredStatus: 'STOPPED' });
  }
  return tasks;
}

/** Work that replaces or deletes a whole cluster presumes nothing. A worker has no nanny that could be asked. */
export const mayPresume = (tenant: TenantRecord): boolean =>
  tenant.incarnation.state === 'formed' && tenant.work?.taskArn === undefined && activityOf(tenant).isRoutine;

function awaitsEvent(member: Member, now: Date): boolean {
  if (member.state !== 'launching' && member.state !== 'leaving') return false;
  const since = member.state === 'launching' ? member.launchedAt : member.leavingSince;
  return now.getTime() - Date.parse(since) < awaitEventMs;
}
