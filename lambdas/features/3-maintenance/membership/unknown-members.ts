// Judges the entries in etcd's member list that the tenant's record does not know. Usually a client has added them with
// `etcdctl member add`, and a repair removes them (repair/plan/client-changes.ts).

import type { MemberSeen } from '../../../../contracts/wire/admin.ts';
import { statusOf } from '../../../engine/observe/nanny-status.ts';
import { describeGraceMs, type Observation } from '../../../engine/observe/observation.ts';
import { membersIn } from '../../../model/members.ts';
import type { MemberIn } from '../../../model/record/member.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import type { TaskView } from '../../../model/task.ts';
import { newestList, ownerOf, unknownMembersSeen } from '../../1-cluster/quorum/member-list.ts';

/**
 * The member of a one-member cluster that has lost its quorum to entries which a client has added. Its etcd runs but
 * accepts no requests, and all other entries have never started, so no other member can have acknowledged a write.
 * Undefined in any other situation.
 */
export function onlyMember(tenant: TenantRecord, observation: Observation): MemberIn<'voting'> | undefined {
  const [member, ...others] = membersIn(tenant, 'voting', 'learner');
  if (member?.state !== 'voting' || others.length > 0) return undefined;
  const status = statusOf(member.name, tenant, observation);
  // `view` is the member list, which the peer port still gives out. `self` is missing while the client port does not
  // answer.
  if (status?.view === undefined || status.self !== undefined) return undefined;
  const list = newestList(tenant, observation);
  const unknownMembers = unknownMembersSeen(tenant, observation);
  const ownEntries = list.filter((entry) => ownerOf(tenant, entry, list)?.name === member.name);
  // An entry has no name until its member has started.
  const noneHasStarted = unknownMembers.every(({ name, reachable }) => name === '' && !reachable);
  return unknownMembers.length > 0 &&
    noneHasStarted &&
    ownEntries.length === 1 &&
    ownEntries.length + unknownMembers.length === list.length
    ? member
    : undefined;
}

/**
 * Why an unknown entry in etcd's list may still be a task of this tenant, and so must not be removed. The record may be
 * older than the cluster, for example after the table was restored from a backup.
 * @returns undefined if it is no task of the tenant. `passing` means transient: the next reconcile will know more.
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
  const atItsAddress = running.find(({ privateIp }) => privateIp !== undefined && hosts.includes(privateIp));
  if (atItsAddress) {
    return { reason: `${atItsAddress.taskArn}, a task of ${tenantId}, runs at its address`, passing: false };
  }
  // The name is compared too, because a client may have changed the entry's peer URL.
  const unknown = running.find(({ memberName }) => memberName === name && !(name in tenant.members));
  if (unknown) return { reason: `${unknown.taskArn}, a task of ${tenantId}, has its name`, passing: false };
  const withoutAddress = running.find(
    (task) => task.privateIp === undefined && mayGetAddress(tenant, task, at),
  );
  return (
    withoutAddress && {
      reason: `ECS does not show the address of ${withoutAddress.taskArn} yet`,
      passing: true,
    }
  );
}

/**
 * Whether ECS may yet show an address for this task. The wait has a limit, because in a zone that is out, a task may
 * never get one. After `describeGraceMs`, ECS would show an address that the task has.
 */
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
