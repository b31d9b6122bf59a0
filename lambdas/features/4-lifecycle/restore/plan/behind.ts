// Computes how far a restored state is behind the cluster that its backup comes from.

import type { Behind } from '../../../../../contracts/api/restore/behind.ts';
import { isNothing } from '../../../../../contracts/api/wording/behind.ts';
import { revisionsBeyond } from '../../../../../contracts/etcd/revisions.ts';
import type { LiveRevision } from '../../../../model/record/restore-source.ts';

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
