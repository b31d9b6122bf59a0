import type { Observation } from '../../../engine/observe/observation.ts';
import type { Disk } from '../../../model/disk.ts';
import { taskArnsOf } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import type { TaskView } from '../../../model/task.ts';
import { isFormerMember, isOfAnotherTenant } from '../../1-cluster/disks/ownership.ts';

// Tasks and disks are listed by the tenant's name, which can be reused. These functions tell which ones belong to the
// tenant that a record describes. Those of earlier releases carry no id and need other evidence.

export function ownsTask(tenant: TenantRecord, task: TaskView, { tasks }: Observation): boolean {
  if (task.ownerId !== undefined) return task.ownerId === tenant.id;
  const recorded = taskArnsOf(tenant);
  if (recorded.includes(task.taskArn) || isOnRecord(tenant, task.memberName)) return true;
  // A name is reused only after all tasks of its tenant have stopped. So while a task on record still runs, no later
  // tenant can exist, and the task in question is this tenant's too.
  return predatesDeletion(tenant, task) || recorded.some((arn) => tasks[arn]?.lastStatus === 'RUNNING');
}

export const ownsDisk = (tenant: TenantRecord, disk: Disk): boolean =>
  disk.ownerId === undefined
    ? isOnRecord(tenant, disk.memberName) || predatesDeletion(tenant, disk)
    : disk.ownerId === tenant.id;

/** The names of members and workers are random and never reused. */
const isOnRecord = (tenant: TenantRecord, name: string | undefined): boolean =>
  name !== undefined &&
  (name in tenant.members || tenant.work?.name === name || isFormerMember(tenant, name));

/** Whether the task or disk was created before this tenant's deletion began, and so before the name could be reused. */
const predatesDeletion = ({ status }: TenantRecord, { createdAt }: Pick<TaskView, 'createdAt'>): boolean =>
  status.phase === 'deleting' && createdAt !== undefined && createdAt <= status.since;

/** Evidence that another tenant has the name now, and with it the DNS name, the backups and the descriptor. */
export function whyNameIsTaken(tenant: TenantRecord, observation: Observation): string | undefined {
  const { tasks, disks = [], laterTenant } = observation;
  if (laterTenant !== undefined) return `the bucket describes a later tenant with the id ${laterTenant}`;
  const task = Object.values(tasks).find(
    (each) => each.lastStatus !== 'STOPPED' && !ownsTask(tenant, each, observation),
  );
  if (task !== undefined) return `the task of ${task.memberName ?? task.taskArn} ${belongs(task)}`;
  // A disk with another tenant's id counts only if that id is higher, because ids sort by time and an earlier tenant of
  // the name may have left disks. A disk without an id counts unless it is known to be this tenant's.
  const disk = disks.find((each) =>
    isOfAnotherTenant(tenant, each) ? each.ownerId! > tenant.id : !ownsDisk(tenant, each),
  );
  return disk && `the disk ${disk.volumeId} ${belongs(disk)}`;
}

/** The end of a sentence that says whose the task or disk is. */
export const belongs = ({ ownerId }: Pick<TaskView, 'ownerId'>): string =>
  ownerId === undefined
    ? 'is not on record and may belong to another tenant of the same name'
    : `belongs to the tenant with the id ${ownerId}`;

/**
 * The tasks under the tenant's name that have not stopped and belong to no member or worker on record. If the answer to
 * a launch was not saved, the task is recognized by its member's name.
 */
export function unknownTasks(tenant: TenantRecord, { tasks }: Observation): TaskView[] {
  const arns = new Set(taskArnsOf(tenant));
  const isCurrentName = (name: string): boolean => name in tenant.members || tenant.work?.name === name;
  return Object.values(tasks).filter(
    ({ taskArn, memberName, lastStatus }) =>
      lastStatus !== 'STOPPED' &&
      !arns.has(taskArn) &&
      (memberName === undefined || !isCurrentName(memberName)),
  );
}

/**
 * The unknown tasks that are to be stopped later, each with the time when it was first seen. This leaves out tasks that
 * are already stopping, and those that carry another tenant's id.
 */
export function unownedTasks(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
): Record<string, string> {
  return Object.fromEntries(
    unknownTasks(tenant, observation)
      .filter((task) => task.desiredStatus !== 'STOPPED' && (task.ownerId ?? tenant.id) === tenant.id)
      .map((task) => [task.taskArn, tenant.membership?.unownedTasks?.[task.taskArn] ?? now.toISOString()]),
  );
}
