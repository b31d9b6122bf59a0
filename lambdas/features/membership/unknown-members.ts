import type { MemberSeen } from '../../../contracts/wire/admin.ts';
import type { MemberIn } from '../../model/member.ts';
import { membersIn } from '../../model/members.ts';
import type { TaskView } from '../../model/task.ts';
import type { TenantRecord } from '../../model/tenant.ts';
import { statusOf } from '../../observe/nanny-status.ts';
import { describeGraceMs, type Observation } from '../../observe/observation.ts';
import { newestList, ownerOf, unknownMembersSeen } from '../quorum/member-list.ts';

/**
 * The only recorded member, if its etcd runs without accepting requests and lists only unknown members that never
 * started besides itself. No other member can then have acknowledged a write.
 */
export function onlyMember(tenant: TenantRecord, observation: Observation): MemberIn<'voting'> | undefined {
  const [member, ...others] = membersIn(tenant, 'voting', 'learner');
  if (member?.state !== 'voting' || others.length > 0) return undefined;
  const status = statusOf(member.name, tenant, observation);
  if (status?.view === undefined || status.self !== undefined) return undefined;
  const list = newestList(tenant, observation);
  const unknownMembers = unknownMembersSeen(tenant, observation);
  const known = list.filter((entry) => ownerOf(tenant, entry, list)?.name === member.name);
  const never = unknownMembers.every(({ name, reachable }) => name === '' && !reachable);
  return unknownMembers.length > 0 &&
    never &&
    known.length === 1 &&
    known.length + unknownMembers.length === list.length
    ? member
    : undefined;
}

/**
 * Why an unknown entry in etcd's list may still be a task of this tenant. The record may be older than the cluster, for
 * example after the table was restored from a backup. `passing`: the doubt is transient, and the next reconcile will
 * know more.
 */
export function whoseTask(
  tenant: Pick<TenantRecord, 'tenantId' | 'members'>,
  { etcdId, name, peerUrls }: MemberSeen,
  { nannies, tasks, allTasks, at }: Observation,
): { readonly reason: string; readonly passing: boolean } | undefined {
  const { tenantId } = tenant;
  const named = Object.entries(nannies).find(
    ([, nanny]) => nanny.reachable && nanny.status.self?.etcdId === etcdId,
  );
  if (named) return { reason: `the etcd of ${named[0]} reports the member id ${etcdId}`, passing: false };
  if (!allTasks) return { reason: `the tasks of ${tenantId} have not been listed yet`, passing: true };
  const running = Object.values(tasks).filter((task) => task.lastStatus !== 'STOPPED');
  const hosts = peerUrls.map((url) => new URL(url).hostname);
  const there = running.find(({ privateIp }) => privateIp !== undefined && hosts.includes(privateIp));
  if (there) {
    return { reason: `${there.taskArn}, a task of ${tenantId}, runs at its address`, passing: false };
  }
  // A client may have changed its peer URL.
  const unknown = running.find(({ memberName }) => memberName === name && !(name in tenant.members));
  if (unknown) return { reason: `${unknown.taskArn}, a task of ${tenantId}, has its name`, passing: false };
  const unplaced = running.find((task) => task.privateIp === undefined && mayGetAddress(tenant, task, at));
  return unplaced && { reason: `ECS does not show the address of ${unplaced.taskArn} yet`, passing: true };
}

/** In a zone that is out, a task may never get an address. After `describeGraceMs`, ECS would show one that it has. */
function mayGetAddress(
  { members }: Pick<TenantRecord, 'members'>,
  task: TaskView,
  at: Date | undefined,
): boolean {
  if (task.desiredStatus === 'STOPPED') return false;
  const member = members[task.memberName ?? ''];
  if (member?.state !== 'launching' || at === undefined) return true;
  return at.getTime() - Date.parse(member.launchedAt) < describeGraceMs;
}
