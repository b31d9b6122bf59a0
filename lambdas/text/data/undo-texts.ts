import { plural } from '../../lib/amounts.ts';
import type { SkipReason, UndoPreview, UndoResult } from './documents.ts';

/** The words of an undo that the CLI and the console share. Each of these follows a number of keys. */
export const skipTexts: Readonly<Record<SkipReason, string>> = {
  'created-since': 'kept, because created since',
  'lease-expired': 'not put back, because the lease has expired',
  transient: "not put back: Kubernetes' events, locks or allocations",
  replaced: 'kept, because created again as another object',
  superseded: "left to Kubernetes' controllers, which have acted first",
  'status-only': 'kept, because the undo would rewind the status',
  'owner-missing': 'not put back, because an owner is gone',
  'has-dependents': 'not deleted, because older objects would be deleted too',
  'container-missing': 'not put back, because the namespace or the CustomResourceDefinition is missing',
  'would-be-deleted': 'not put back, because Kubernetes would delete such an object',
  'address-taken': 'not put back, because an address or a port is taken',
  'volume-deleted': 'not put back, because Kubernetes has deleted the volume',
  'volume-at-risk': 'not written, because Kubernetes could then delete a volume',
  'changed-since-preview': 'not put back, because changed after the preview',
  'too-large': "not put back, because larger than the tenant's request limit (--max-request)",
  'deleted-again': 'missing, because deleted again after the write',
  unverified: 'not verified, because encrypted and changed again; look for a deletionTimestamp with kubectl',
};

export const keysIn = ({ counts }: UndoPreview): number => counts.recreate + counts.revert + counts.delete;

/** Nothing is missing or in doubt. */
export const hasSucceeded = ({ state, missing, conflicts }: UndoResult): boolean =>
  state === 'finished' && missing === 0 && conflicts.every(({ reason }) => reason !== 'unverified');

/** The sentences after "Put back 3 of 4 keys." */
export function verificationText({ verification, missing, conflicts }: UndoResult): string | undefined {
  if (verification === null) return undefined;
  const { seconds, rewritten } = verification;
  const countOf = (wanted: SkipReason) => conflicts.find(({ reason }) => reason === wanted)?.count ?? 0;
  const [unverified, superseded] = [countOf('unverified'), countOf('superseded')];
  const problems = [missing > 0 && `${missing} missing`, unverified > 0 && `${unverified} not verified`];
  const outcome = problems.filter(Boolean).join(', ') || 'nothing is missing';
  const again = rewritten === 0 ? '' : ` ${plural(rewritten, 'object')} had to be written again.`;
  const others =
    superseded === 0 ? '' : ` Kubernetes' controllers took care of ${plural(superseded, 'object')}.`;
  return `Watched the objects for ${seconds} s after the last write: ${outcome}.${others}${again}`;
}
