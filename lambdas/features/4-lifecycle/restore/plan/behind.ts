// Computes and describes how far a restored state is behind the cluster that its backup comes from.

import { plural } from '../../../../../contracts/api/amounts.ts';
import { revisionsBeyond } from '../../../../../contracts/etcd/revisions.ts';
import type { Behind, LiveRevision } from '../../../../model/record/restore-source.ts';

type Count = Pick<Behind, 'revisions' | 'isLowerBound'>;

export const isNothing = ({ revisions, isLowerBound }: Count): boolean => revisions === 0 && !isLowerBound;

export function describeCount({ revisions, isLowerBound }: Count): string {
  if (!isLowerBound) return plural(revisions, 'revision');
  return revisions === 0 ? 'an unknown number of revisions' : `at least ${plural(revisions, 'revision')}`;
}

/**
 * For example, a state at revision 900 that covers all writes until 12:00:00 is 50 revisions and 8 s behind a cluster
 * that was seen at revision 950 at 12:00:08. If that cluster was itself restored, its revisions have jumped, and `origin`
 * says which numbers were skipped.
 */
export function behindOf(
  state: { readonly revision: number; readonly coveredUntil: string },
  { revision, origin, at, answered }: LiveRevision,
): Behind {
  const count = revisionsBeyond(state.revision, revision, origin);
  const ageMs = Date.parse(at) - Date.parse(state.coveredUntil);
  return { ...count, seconds: isNothing(count) ? 0 : Math.max(0, Math.ceil(ageMs / 1000)), at, answered };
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
