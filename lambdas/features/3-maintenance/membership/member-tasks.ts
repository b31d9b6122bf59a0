import { membersOf, taskIdOf } from '../../../model/members.ts';
import { type MemberTask, withMembership } from '../../../model/record/membership.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/** Each entry adds about 75 bytes to every write of the record. Ten cover two replacements of five members. */
export const formerTasksKept = 10;

/** The tasks of the tenant's current and recent members. */
export function memberTasksOf(tenant: TenantRecord): MemberTask[] {
  const recorded = tenant.membership?.tasks ?? [];
  const unrecorded = membersOf(tenant).flatMap((member) => {
    const taskArn = 'taskArn' in member ? member.taskArn : undefined;
    if (taskArn === undefined || recorded.some(({ name }) => name === member.name)) return [];
    const { volume } = member.made ?? tenant.spec;
    return [{ name: member.name, taskId: taskIdOf(taskArn), volume }];
  });
  return [...recorded, ...unrecorded];
}

/** Records the tasks of the current members, so that their logs can be found after they have left. */
export function withMemberTasks(tenant: TenantRecord): TenantRecord {
  const tasks = memberTasksOf(tenant);
  const current = tasks.filter(({ name }) => name in tenant.members);
  const former = tasks.filter(({ name }) => !(name in tenant.members));
  // Current members go last, so that the list ends up in the order in which members have left.
  return withMembership(tenant, { tasks: [...former.slice(-formerTasksKept), ...current] });
}

export const memberContainerName = 'member';

/**
 * The awslogs driver names a stream `prefix/container/task id` (ECS API reference, LogConfiguration,
 * `awslogs-stream-prefix`). Our task definitions use the kind of volume as the prefix.
 */
export const logStreamOf = ({ volume, taskId }: MemberTask): string =>
  `${volume}/${memberContainerName}/${taskId}`;
