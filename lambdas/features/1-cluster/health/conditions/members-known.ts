import { type ConditionState, isFalse, isTrue, noAnswer } from '../../../../model/record/condition.ts';
import type { ConditionInput } from '../../quorum/census.ts';
import { describeChanges, newestList } from '../../quorum/member-list.ts';

/** Whether every member that etcd lists was added by etcd-nanny and has its own address. */
export function membersKnown({ tenant, observation }: ConditionInput): ConditionState | undefined {
  if (tenant.incarnation.state !== 'formed') return undefined;
  const listed = newestList(tenant, observation);
  if (listed.length === 0) return noAnswer;
  const changed = describeChanges(tenant, listed);
  return changed === undefined
    ? isTrue('AsRecorded', 'etcd lists only the members that etcd-nanny has added.')
    : isFalse('ChangedByClient', `In etcd's member list, ${changed}. etcd-nanny reverts this change.`);
}
