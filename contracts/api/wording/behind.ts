import { plural } from '../amounts.ts';
import type { Behind } from '../restore/behind.ts';

type Count = Pick<Behind, 'revisions' | 'isLowerBound'>;

export const isNothing = ({ revisions, isLowerBound }: Count): boolean => revisions === 0 && !isLowerBound;

export function describeCount({ revisions, isLowerBound }: Count): string {
  if (!isLowerBound) return plural(revisions, 'revision');
  return revisions === 0 ? 'an unknown number of revisions' : `at least ${plural(revisions, 'revision')}`;
}

export function describeBehind({ seconds, at, answered, ...count }: Behind, from: string): string {
  const missing = isNothing(count)
    ? `nothing that "${from}" had at ${at} is missing`
    : `"${from}" was ${describeCount(count)} ahead at ${at}, written in the ${seconds} s before that`;
  return answered
    ? `${missing[0]!.toUpperCase()}${missing.slice(1)}.`
    : `"${from}" is not answering; when it was last seen, ${missing}. It may have accepted more writes since.`;
}

type Comparison = Pick<Behind, 'answered' | 'isLowerBound'> | null | undefined;

/** Unless a quorum has answered, a count of lost revisions is only a lower bound. */
export const isLossKnown = (behind: Comparison): boolean => behind?.answered === true && !behind.isLowerBound;

/** The loss of an in-place restore. */
export const describeLoss = (revisions: number, behind: Comparison): string =>
  describeCount({ revisions, ...(!isLossKnown(behind) && { isLowerBound: true }) });
