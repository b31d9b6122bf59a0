// Lists the copies of the data from which the next cluster could start (see candidate.ts).
//
// For example, two of three members have lost their tasks, and the third still answers. The list is then: a seed on that
// survivor, any snapshot that was saved from the disks of the other two, and the newest backup. A copy that has failed
// before is left out.

import type { Listing } from '../../../../model/record/handover.ts';
import type { Witness } from '../witnesses.ts';
import type { Candidate } from './candidate.ts';
import { isOfEarlierCluster } from './earlier-cluster.ts';
import { memberCandidate } from './member-candidate.ts';
import { isSetAside } from './set-aside.ts';
import type { Situation } from './situation.ts';

/**
 * The candidates, the quickest to start from first. That order decides between candidates with equal data.
 * @param witnesses the members whose nannies answer, and that have data
 * @param listing the backups and disks that the handover has found, if it has looked yet
 */
export function candidatesOf(
  situation: Situation,
  witnesses: readonly Witness[],
  listing: Listing | undefined,
): Candidate[] {
  const members = witnesses
    .toSorted((a, b) => preferenceOf(b) - preferenceOf(a))
    .flatMap((witness) => memberCandidate(situation, witness) ?? []);
  return [
    ...members.filter(({ kind }) => kind === 'seed'),
    ...savedCandidates(situation, listing),
    ...members.filter(({ kind }) => kind === 'snapshot'),
    ...backupCandidates(situation, listing),
  ];
}

/** Among members with equal logs, one that has begun to build a seed is preferred, and then the leader. */
function preferenceOf({ status: { reseed, self } }: Witness): number {
  if (reseed) return 2;
  const isLeader = self !== undefined && self.leader === self.etcdId;
  return isLeader ? 1 : 0;
}

function savedCandidates(situation: Situation, listing: Listing | undefined): Candidate[] {
  const { handover } = situation;
  const usable = (handover.saved ?? []).filter(({ source }) => !isSetAside(situation, source.key));
  return usable.map((saved) => {
    // The disk of an earlier cluster counts only up to the revision at which its history and the lost cluster's diverge.
    const sharedRevision = listing?.backups?.common?.[saved.from];
    const revision = sharedRevision ?? saved.source.revision;
    return { kind: 'saved', saved, log: saved.log, revision, isFormer: isOfEarlierCluster(handover, saved) };
  });
}

function backupCandidates(situation: Situation, listing: Listing | undefined): Candidate[] {
  const pin = listing?.backups?.pin;
  if (pin === undefined || isSetAside(situation, `backup ${pin.backupId}`)) return [];
  return [{ kind: 'backup', pin, log: undefined, revision: pin.expectedRevision }];
}
