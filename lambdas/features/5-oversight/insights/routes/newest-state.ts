import { describeCount, isNothing } from '../../../../../contracts/api/wording/behind.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import type { RestorePoint } from '../../../4-lifecycle/restore/routes/restore-point.ts';

type Purpose = 'top' | 'history' | 'diff' | 'undo' | 'compare';

/**
 * Checks the newest state in the backups of a cluster that does not serve, and so cannot supply later writes. During an
 * outage that state is all that anyone can read, so `history` and `diff` use it unless it is known to lack writes. An undo
 * never does: it could find nothing to put back, although the keys are gone.
 * @throws ApiError `conflict`
 */
export function requireUsableNewest(
  { pin, gap, behind }: RestorePoint,
  purpose: Purpose,
  refusal: string,
): void {
  const { expectedRevision: revision, contentAt, from: tenantId } = pin;
  const refuse = (problem: string) =>
    new ApiError(
      'conflict',
      `${refusal}: the cluster is not answering, and its backups end at revision ${revision} (${contentAt})${problem}. ` +
        adviceFor(purpose, tenantId, revision),
    );
  if (gap !== undefined) throw refuse(`, because revisions ${gap.from} to ${gap.to} are missing or damaged`);
  if (behind !== undefined && !isNothing(behind)) throw refuse(`, ${describeCount(behind)} too early`);
  if (purpose === 'undo') throw refuse('');
}

function adviceFor(purpose: Purpose, tenantId: string, revision: number): string {
  if (purpose === 'history') return `To end the history there: --revision ${revision}`;
  if (purpose === 'diff') return `To compare with that state: --to "revision ${revision}"`;
  return `Try again when it serves: nanny get ${tenantId}`;
}
