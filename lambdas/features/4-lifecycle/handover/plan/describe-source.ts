// The sentences that name the source of the next cluster, and the loss, in questions and in the timeline.

import { plural } from '../../../../../contracts/api/amounts.ts';
import type { Pin } from '../../../../../contracts/api/restore/pin.ts';
import type { KeptDisk } from '../../../../model/disk.ts';
import { disputeOf } from '../../../../model/record/consistency.ts';
import { requiredRevisionOf } from '../../../../model/record/handover.ts';
import { knownRevision } from '../witnesses.ts';
import type { Candidate } from './candidate.ts';
import type { Assessment } from './candidates.ts';
import type { Situation } from './situation.ts';

/** States what is lost if the cluster continues from the candidate that reaches furthest. */
export function describeLossWith(situation: Situation, { furthest, isComplete }: Assessment): string {
  if (furthest === undefined) return '';
  const source = describeCandidate(situation, furthest);
  if (isComplete) return `The source is ${source}. It holds every acknowledged write.`;
  const { tenant, observation, handover } = situation;
  const known = requiredRevisionOf(handover) ?? knownRevision(tenant, observation);
  const seen = known > furthest.revision ? ` Revision ${known} was seen before.` : '';
  return `Best source is ${source}. Anything written after revision ${furthest.revision} is lost.${seen}`;
}

function describeCandidate({ handover }: Situation, candidate: Candidate): string {
  const { revision } = candidate;
  if (candidate.kind === 'backup') {
    const { backupId, segments, contentAt } = candidate.pin;
    const origin = describeIncarnation(candidate.pin, handover.incarnation);
    return `backup ${backupId} with ${plural(segments, 'delta')}, up to revision ${revision} at ${contentAt}${origin}`;
  }
  if (candidate.kind === 'saved') {
    const { source, from } = candidate.saved;
    const pin = handover.listing?.backups?.pin;
    const origin = pin?.backupId === from ? describeIncarnation(pin, handover.incarnation) : '';
    const what = { survivor: 'the snapshot of', disk: 'the disk of', backup: 'backup' }[source.kind];
    return `${what} ${from} (revision ${source.revision}, ${source.bytes} bytes)${origin}`;
  }
  const { name, zone } = candidate.witness.member;
  return `${name} in ${zone} (revision ${revision})`;
}

/** Names the origin of a backup from another incarnation, so that users do not mistake it for a current one. */
function describeIncarnation({ incarnation, bumpRevision, until }: Pin, present: number): string {
  if (incarnation === present)
    return bumpRevision === undefined
      ? ''
      : `: the initial state of incarnation ${present}, which has no backup of its own yet`;
  return until?.revision === undefined
    ? `: of incarnation ${incarnation}, which preceded the lost one`
    : `: of incarnation ${incarnation}, from which the lost one began; no backup of the lost one can be used`;
}

/** Empty unless the members' data differs. */
export function describeDispute({ tenant }: Situation): string {
  const dispute = disputeOf(tenant);
  if (dispute === undefined) return '';
  return dispute.trusted
    ? `The members' data differs, and that of ${dispute.trusted.members.join(', ')} is kept.`
    : "The members' data differs, and nothing shows which copy is right.";
}

/** Describes what was found on each disk. */
export const describeFindings = (disks: readonly KeptDisk[]): string =>
  disks.map(({ member, found }) => `${member}: ${describeFinding(found)}`).join('; ');

function describeFinding(found: KeptDisk['found']): string {
  if (found === undefined) return 'not examined';
  if (found.kind === 'behind') return 'nothing newer';
  if (found.kind === 'gone') return 'it no longer exists';
  return found.kind === 'usable' ? `revision ${found.revision}` : found.problem;
}
