import { peerUrl } from '../../../../../contracts/etcd/addresses.ts';
import type { MemberSeen } from '../../../../../contracts/wire/admin.ts';
import { statusOf } from '../../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { RepairStep } from '../../../../engine/step-sets.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { leavesDisk } from '../../../1-cluster/disks/ownership.ts';
import { describeEntry, type Moved, unknownMembersSeen } from '../../../1-cluster/quorum/member-list.ts';
import { type QuorumView, quorumView, waitSoon } from '../../membership/plan/index.ts';
import { onlyMember, whoseTask } from '../../membership/unknown-members.ts';

/**
 * Reverts a client's changes to etcd's member list (`etcdctl member add`, `member update`) before any other repair,
 * because no member can join until then. Added members can never start, because peers accept only certificates of this
 * tenant's members. An added voter reduces redundancy, so voters are removed first.
 */
export function undoChanges(
  tenant: TenantRecord,
  observation: Observation,
  { unknownMembers, moved, unclear, listed = [] }: QuorumView,
): Decision<RepairStep> | undefined {
  if (unclear !== undefined) return undefined;
  const [unknownMember] = [...unknownMembers].sort((a, b) => Number(a.isLearner) - Number(b.isLearner));
  if (unknownMember === undefined) {
    // Only changed peer URLs are left. A member cannot get its URL back while another entry has it, so the others go
    // first. If every URL is taken, as after a swap, `taken` gives one member a temporary URL, which frees the one it
    // holds.
    const isTaken = ({ member }: Moved): boolean =>
      listed.some(
        ({ etcdId, peerUrls }) => etcdId !== member.etcdId && peerUrls.includes(peerUrl(member.ip)),
      );
    const next = moved.find((each) => !isTaken(each)) ?? moved[0];
    return next && step({ kind: 'restore-address', member: next.member.name, taken: isTaken(next) });
  }
  const reason = `a client has added ${describeEntry(unknownMember)}`;
  return (
    waitForOwner(tenant, observation, unknownMember) ??
    step({ kind: 'remove-stranger', etcdId: unknownMember.etcdId, reason })
  );
}

/**
 * A voter that a client has added breaks the quorum of a one-member cluster. While that member's etcd answers, its
 * snapshot is the source of a recovery. After a restart it answers no requests, but its disk holds everything, so the
 * added voter is removed from the member list on the disk.
 *
 * @returns undefined if there are other members, or if the only member answers (`onlyMember` checks both)
 */
export function goAlone(tenant: TenantRecord, observation: Observation): Decision<RepairStep> | undefined {
  const member = onlyMember(tenant, observation);
  if (member === undefined) return undefined;
  const unknownMembers = unknownMembersSeen(tenant, observation);
  const waiting = unknownMembers.map((each) => waitForOwner(tenant, observation, each)).find((each) => each);
  const forget = unknownMembers.map(({ etcdId }) => etcdId);
  const reason = `a client has added ${unknownMembers.map(describeEntry).join(' and ')}`;
  return waiting ?? step({ kind: 'go-alone', member: member.name, forget, reason });
}

/**
 * If a client has removed one of two voters, nothing is left to show that the other one's data is intact. An ephemeral
 * disk ends with its task, so the removed member uploads a snapshot first.
 */
export function saveRemoved(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
): Decision<RepairStep> | undefined {
  if (tenant.handover !== undefined) return undefined;
  const { voters, vanished } = quorumView(tenant, observation, now);
  const removed = vanished.find(
    (member) =>
      !leavesDisk(tenant, member) && statusOf(member.name, tenant, observation)?.etcd.state === 'removed',
  );
  return removed && voters.length === 1 ? step({ kind: 'save-removed', member: removed.name }) : undefined;
}

/** Waits, or alerts an operator, if the unknown entry may be a task of this tenant. */
function waitForOwner(
  tenant: TenantRecord,
  observation: Observation,
  unknownMember: MemberSeen,
): Decision<RepairStep> | undefined {
  const ours = whoseTask(tenant, unknownMember, observation);
  if (ours === undefined) return undefined;
  // The doubt is transient, for example because ECS has not shown a task's address yet.
  if (ours.passing) {
    return waitSoon('wait-for-tasks', `a client has added ${describeEntry(unknownMember)}; ${ours.reason}`);
  }
  const reason = `etcd lists ${describeEntry(unknownMember)}, which is not in the tenant's record, and ${ours.reason}: the record and the cluster disagree, and an operator has to compare them`;
  return { kind: 'blocked', reason, recheckSeconds: 60 };
}
