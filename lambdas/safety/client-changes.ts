// The safety rules for steps that undo what a client has changed in etcd's member list. `remove-stranger` removes a
// member that a client has added, and `restore-address` changes a peer URL back. With `go-alone`, a single member that
// has lost its quorum to added members restarts without them. Each rule returns the reason for a refusal, or undefined.

import { unknownMembersSeen } from '../features/1-cluster/quorum/member-list.ts';
import { quorumView } from '../features/1-cluster/quorum/quorum-view.ts';
import { onlyMember, whoseTask } from '../features/3-maintenance/membership/unknown-members.ts';
import { quorumOf } from '../model/members.ts';
import type { Rule } from './rule.ts';

/** S1: an added voter is removed only if the serving voters are a quorum of those that stay. A learner has no vote. */
export const keepQuorumWithoutUnknown: Rule = ({ step, tenant, observation, now }) => {
  if (step.kind !== 'remove-stranger') return undefined;
  const { voters, serving, unknownMembers } = quorumView(tenant, observation, now);
  if (unknownMembers.some(({ etcdId, isLearner }) => etcdId === step.etcdId && isLearner)) return undefined;
  const others = unknownMembers.filter(({ etcdId, isLearner }) => etcdId !== step.etcdId && !isLearner);
  const remainingVoters = voters.length + others.length;
  const needed = quorumOf(Math.max(remainingVoters, 1));
  return serving.length < needed
    ? `without ${step.etcdId}, ${serving.length} of ${remainingVoters} voters would be healthy, and ${needed} are needed`
    : undefined;
};

/**
 * S2: a member is removed only if etcd lists it, it is not in the record, and it cannot be a task of the tenant. Only a
 * voter's address is restored, because `member update` turns a learner into a voter (etcd before 3.5.31 and 3.6.12).
 */
export const onlyClientChanges: Rule = ({ step, tenant, observation, now }) => {
  if (step.kind !== 'remove-stranger' && step.kind !== 'restore-address') return undefined;
  const { unknownMembers, moved, unclear } = quorumView(tenant, observation, now);
  if (unclear) return `the view is ambiguous: ${unclear}`;
  if (step.kind === 'restore-address') {
    return moved.some(({ member, entry }) => member.name === step.member && !entry.isLearner)
      ? undefined
      : `${step.member} is not a voter with a changed peer URL`;
  }
  const unknownMember = unknownMembers.find(({ etcdId }) => etcdId === step.etcdId);
  if (unknownMember === undefined) return `${step.etcdId} is not an unknown member in etcd's member list`;
  return whoseTask(tenant, unknownMember, observation)?.reason;
};

/**
 * S5, checked after the loss of quorum is confirmed: the step must remove exactly the entries other than the tenant's
 * only member, and none of them may be a task of the tenant.
 */
export const forgetsOnlyUnknownMembers: Rule = ({ step, tenant, observation }) => {
  if (step.kind !== 'go-alone') return undefined;
  if (onlyMember(tenant, observation)?.name !== step.member) {
    return `${step.member} is not the only member, or its etcd accepts requests`;
  }
  const unknownMembers = unknownMembersSeen(tenant, observation);
  const ours = unknownMembers.map((each) => whoseTask(tenant, each, observation)).find((each) => each);
  if (ours) return ours.reason;
  const listed = unknownMembers.map(({ etcdId }) => etcdId).sort();
  return listed.join() === [...step.forget].sort().join()
    ? undefined
    : `etcd lists ${listed.join(', ')} besides it, not ${step.forget.join(', ')}`;
};
