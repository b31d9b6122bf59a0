// When a cluster is replaced, the next one starts from one copy of the data. Each copy that could serve is a *candidate*.
// This file says what a candidate is. candidate-list.ts finds them, and candidates.ts chooses one.

import type { Pin } from '../../../../../contracts/api/restore/pin.ts';
import type { LogPosition } from '../../../../../contracts/etcd/raft-log.ts';
import type { Saved } from '../../../../model/record/handover.ts';
import type { DataMember, Witness } from '../witnesses.ts';

/** How much of the old cluster's history a copy holds. Candidates are compared by this. */
interface Extent {
  /** The end of the Raft log that it holds. A copy without a log is compared by its revision. */
  readonly log: LogPosition | undefined;
  /** It has the old cluster's writes up to this revision at least. */
  readonly revision: number;
}

/**
 * A surviving member turns its own data into a cluster of one member, the *seed*, which the others then join. Nothing
 * passes through the bucket, so this is the quickest.
 */
interface SeedOnMember extends Extent {
  readonly kind: 'seed';
  /** The member, with the status that its nanny has just reported. */
  readonly witness: Witness;
}

/** A snapshot that is in the bucket already, made from a member, a disk or a backup. New tasks restore it. */
interface SavedSnapshot extends Extent {
  readonly kind: 'saved';
  readonly saved: Saved;
  /** It is from a disk of an earlier cluster than the lost one. */
  readonly isFormer?: boolean;
}

/** A member that cannot build a seed, but can still upload a snapshot. That is then a `SavedSnapshot`. */
interface SnapshotOnMember extends Extent {
  readonly kind: 'snapshot';
  readonly witness: Witness;
}

/** A full snapshot and its deltas. A worker has to merge them, and the result is then a `SavedSnapshot`. */
interface UnmergedBackup extends Extent {
  readonly kind: 'backup';
  readonly pin: Pin;
}

export type Candidate = SeedOnMember | SavedSnapshot | SnapshotOnMember | UnmergedBackup;

export const isBackup = (candidate: Candidate): boolean =>
  candidate.kind === 'backup' || (candidate.kind === 'saved' && candidate.saved.source.kind === 'backup');

export const isFormerDisk = (candidate: Candidate | undefined): boolean =>
  candidate?.kind === 'saved' && candidate.isFormer === true;

/** The member whose task holds the candidate's data. Undefined if the data is in the bucket. */
export const liveMemberOf = (candidate: Candidate | undefined): DataMember | undefined =>
  candidate && 'witness' in candidate ? candidate.witness.member : undefined;

/** The name of the member, or the id of the backup, whose data it is. */
export function originNameOf(candidate: Candidate): string {
  if ('witness' in candidate) return candidate.witness.member.name;
  return candidate.kind === 'saved' ? candidate.saved.from : candidate.pin.backupId;
}
