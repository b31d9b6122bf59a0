import { type ConditionState, isFalse, isTrue } from '../../../model/record/condition.ts';
import type { ConditionInput } from '../quorum/census.ts';
import { spreadProblem, zoneCounts } from './spread.ts';

export function spreadOverZones({ cell, census }: ConditionInput): ConditionState {
  const placed = census.members.map(({ zone }) => zone);
  const problem = spreadProblem(cell.zones, placed);
  if (problem) return isFalse('Uneven', `${problem}.`);
  for (const [zone, voters] of zoneCounts(cell.zones, placed)) {
    if (voters > 1 && 2 * voters >= placed.length) {
      const share = `${voters} of ${placed.length} voters`;
      return isFalse('ZoneHoldsHalf', `${zone} has ${share}, so its failure would cost the quorum.`);
    }
  }
  return census.members.length === 1
    ? isTrue('SingleMember', 'The cluster has one member, and so depends on one zone.')
    : isTrue('Even', 'Members are spread evenly over the zones.');
}
