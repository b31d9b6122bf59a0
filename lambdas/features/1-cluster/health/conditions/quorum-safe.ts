import { membersAre } from '../../../../../contracts/api/amounts.ts';
import { namesOf } from '../../../../model/members.ts';
import { type ConditionState, isFalse, isTrue, isUnknown } from '../../../../model/record/condition.ts';
import type { ConditionInput } from '../../quorum/census.ts';

/**
 * The condition `QuorumSafe`: whether the cluster would keep its quorum if one more member failed. A tenant whose spec
 * asks for a single member never has one to spare, so for it the condition is true while that member is healthy.
 */
export function quorumSafe({ tenant, census }: ConditionInput): ConditionState {
  const { members, healthy, unconfirmed, votes, quorum } = census;
  const isAloneByChoice = votes === 1 && tenant.spec.members === 1;
  const suffices = (count: number): boolean => count > quorum || (isAloneByChoice && count === 1);
  if (suffices(healthy.length)) {
    return isAloneByChoice
      ? isTrue('SingleMember', 'The cluster has one member, and so no redundancy.')
      : isTrue('OneMoreMayFail', 'Quorum holds if one more member fails.');
  }
  if (suffices(healthy.length + census.inMaintenance.length))
    return isFalse('InMaintenance', `${namesOf(census.inMaintenance)} is being restarted or defragmented.`);
  const counted = membersAre(healthy.length, members.length);
  return suffices(healthy.length + unconfirmed.length)
    ? isUnknown(
        'MembersUnconfirmed',
        `${counted} known to be healthy; ${namesOf(unconfirmed)} cannot be reached, and no second source confirms the loss.`,
      )
    : isFalse('NoneMayFail', `${counted} healthy and ${quorum} ${quorum === 1 ? 'is' : 'are'} needed.`);
}
