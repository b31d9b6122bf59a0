import { revisionsBeyond } from '../../../../contracts/etcd/revisions.ts';
import { plural } from '../../../lib/amounts.ts';
import type { Behind, Living } from '../../restore-source/state.ts';

export function behindOf(
  state: { readonly revision: number; readonly coveredUntil: string },
  { revision, at, answered }: Living,
): Behind {
  const revisions = revisionsBeyond(state.revision, revision);
  const ageMs = Date.parse(at) - Date.parse(state.coveredUntil);
  return { revisions, seconds: revisions === 0 ? 0 : Math.max(0, Math.ceil(ageMs / 1000)), at, answered };
}

export function describeBehind({ revisions, seconds, at, answered }: Behind, from: string): string {
  const missing =
    revisions === 0
      ? `nothing that "${from}" had at ${at} is missing`
      : `"${from}" was ${plural(revisions, 'revision')} ahead at ${at}, written in the ${seconds} s before that`;
  return answered
    ? `${missing[0]!.toUpperCase()}${missing.slice(1)}.`
    : `"${from}" is not answering; when it was last seen, ${missing}. It may have accepted more writes since.`;
}

/** The loss of an in-place restore. Unless a quorum has answered, the count is only a lower bound. */
export function describeLoss(revisions: number, behind: Pick<Behind, 'answered'> | null | undefined): string {
  if (behind?.answered) return plural(revisions, 'revision');
  return revisions === 0 ? 'an unknown number of revisions' : `at least ${plural(revisions, 'revision')}`;
}
