import { type ConditionState, isFalse, isTrue, noAnswer } from '../../../../model/record/condition.ts';
import type { ConditionInput } from '../../quorum/census.ts';
import { clusterIdsSeen } from '../../quorum/cluster-ids.ts';

export function clusterIdConsistent({ tenant, observation }: ConditionInput): ConditionState {
  const ids = [...clusterIdsSeen(tenant, observation)].sort();
  if (ids.length > 1)
    return isFalse('SplitBrain', `Members report different cluster ids: ${ids.join(', ')}.`);
  // `ids` always includes the id in the record, so a single id does not show that any member has answered.
  const isReported = Object.values(observation.nannies).some(
    (nanny) => nanny.reachable && (nanny.status.self ?? nanny.status.view) !== undefined,
  );
  return isReported ? isTrue('OneCluster', 'All members that answer report the same cluster id.') : noAnswer;
}
