import type { ConditionState } from '../../model/condition.ts';
import { isFalse, isTrue } from '../../model/condition.ts';
import type { ConditionInput } from '../quorum/census.ts';
import { spreadProblem } from './spread.ts';

export function spreadOverZones({ cell, census }: ConditionInput): ConditionState {
  const problem = spreadProblem(
    cell.zones,
    census.members.map(({ zone }) => zone),
  );
  if (problem) return isFalse('Uneven', `${problem}.`);
  return census.members.length === 1
    ? isTrue('SingleMember', 'The cluster has one member, and so depends on one zone.')
    : isTrue('Even', 'Members are spread evenly over the zones.');
}
