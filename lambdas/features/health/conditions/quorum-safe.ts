import { membersAre } from '../../../lib/amounts.ts';
import type { ConditionState } from '../../../model/condition.ts';
import { isFalse, isTrue, isUnknown } from '../../../model/condition.ts';
import { namesOf } from '../../../model/members.ts';
import type { ConditionInput } from '../census.ts';

export function quorumSafe({ census }: ConditionInput): ConditionState {
  const { members, healthy, unconfirmed, votes, quorum } = census;
  const suffices = (count: number): boolean => count > quorum || (votes === 1 && count === 1);
  if (suffices(healthy.length)) {
    const message =
      members.length === 1
        ? 'The cluster has one member, and so no redundancy.'
        : 'Quorum holds if one more member fails.';
    return isTrue('OneMoreMayFail', message);
  }
  const counted = membersAre(healthy.length, members.length);
  return suffices(healthy.length + unconfirmed.length)
    ? isUnknown(
        'MembersUnconfirmed',
        `${counted} known to be healthy; ${namesOf(unconfirmed)} cannot be reached, and no second source confirms the loss.`,
      )
    : isFalse('NoneMayFail', `${counted} healthy and ${quorum} ${quorum === 1 ? 'is' : 'are'} needed.`);
}
