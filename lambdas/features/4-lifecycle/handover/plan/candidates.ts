// Decides which copy of the data (a candidate, see candidate.ts) the next cluster starts from, and whether that copy
// is complete: whether it holds every write that the old cluster has acknowledged (safety rule S6).
//
// Every acknowledged write is in the Raft logs of a quorum. So a candidate is complete if the members whose logs are
// unread or longer are too few for a quorum. With three members, the longer of any two logs is complete. One log alone is
// not, because the other two members may have acknowledged a write without it.

import { isAhead, type LogPosition } from '../../../../../contracts/etcd/raft-log.ts';
import type { KeptDisk } from '../../../../model/disk.ts';
import { isOverruled } from '../../../../model/record/consistency.ts';
import { type Listing, requiredRevisionOf } from '../../../../model/record/handover.ts';
import { hasLeftCluster } from '../../../1-cluster/disks/ownership.ts';
import { smallestQuorum } from '../../../1-cluster/quorum/smallest-quorum.ts';
import { type DataMember, dataMembers, knownRevision, type Witness, witnessesOf } from '../witnesses.ts';
import { type Candidate, isBackup, isFormerDisk, originNameOf } from './candidate.ts';
import { candidatesOf } from './candidate-list.ts';
import { currentListing } from './current-listing.ts';
import { hasSeed } from './member-candidate.ts';
import type { Situation } from './situation.ts';

export interface Assessment {
  /** The candidate to continue with. */
  readonly best: Candidate | undefined;
  /**
   * The candidate that is known to reach furthest, from which a loss is computed. It differs from `best` only while
   * `best` is a member that has not applied its whole log, and so may turn out to reach further.
   */
  readonly furthest: Candidate | undefined;
  /** `best` holds every acknowledged write. That is final only after the old cluster is sealed. */
  readonly isComplete: boolean;
  /** The members that may hold writes which `best` lacks. Empty if it is complete. */
  readonly unreadMembers: readonly DataMember[];
  /** The disks that may hold such writes and have yet to be examined. */
  readonly pendingDisks: readonly KeptDisk[];
  readonly listing: Listing | undefined;
}

/** Everything that is known about the old cluster's data. */
interface Evidence {
  readonly situation: Situation;
  /** The members whose nannies answer and have data. */
  readonly witnesses: readonly Witness[];
  readonly listing: Listing | undefined;
  readonly disks: readonly KeptDisk[];
  readonly candidates: readonly Candidate[];
}

/** Finds the best source, and the data that would have to be read to rule out a better one. */
export function assess(situation: Situation): Assessment {
  const { tenant, observation, handover } = situation;
  const listing = currentListing(situation);
  const witnesses = witnessesOf(tenant, observation);
  // If the members' data differs and one copy has been chosen, the other members' copies are not used.
  const candidates = candidatesOf(situation, witnesses, listing).filter(
    (each) => isBackup(each) || !isOverruled(tenant, originNameOf(each)),
  );
  const evidence = { situation, witnesses, listing, disks: listing?.disks ?? [], candidates };
  const required = requiredRevisionOf(handover);
  return required === undefined ? assessByLogs(evidence) : assessByRevision(evidence, required);
}

function assessByLogs(evidence: Evidence): Assessment {
  const { situation, candidates, listing } = evidence;
  const bestLog = chooseByLog(evidence);
  const isComplete = holdsEveryWrite(evidence, bestLog);
  const unreadMembers = isComplete ? [] : membersThatMayBeAhead(evidence, bestLog?.log);
  const pendingDisks = disksToExamine(evidence, bestLog?.log, { isComplete, unreadMembers });
  // If the logs are not enough, a candidate without a log, such as a backup, may reach a higher revision.
  const withoutLog = candidates.filter(({ log }) => log === undefined);
  const furthest = isComplete ? bestLog : withoutLog.reduce(higherRevision, bestLog);
  const mayReachFurther = bestLog !== undefined && !isRevisionExact(situation, bestLog);
  const best = mayReachFurther ? bestLog : furthest;
  return { best, furthest, isComplete, unreadMembers, pendingDisks, listing };
}

/** After etcd has failed to start from a verified source, the old members are gone. That source's revision is the goal. */
function assessByRevision({ candidates, disks, listing }: Evidence, required: number): Assessment {
  const ofLostCluster = candidates.filter((each) => !isFormerDisk(each));
  const eligible = ofLostCluster.length > 0 ? ofLostCluster : candidates;
  const best = eligible.reduce<Candidate | undefined>(higherRevision, undefined);
  const isComplete = best !== undefined && best.revision >= required;
  const pendingDisks = isComplete ? [] : disks.filter(({ found }) => found === undefined);
  return { best, furthest: best, isComplete, unreadMembers: [], pendingDisks, listing };
}

/** A complete survivor wins, because it needs no new tasks. A longer log only adds writes that no client saw succeed. */
function chooseByLog(evidence: Evidence): Candidate | undefined {
  const survivor = longestLog(evidence.candidates.filter(({ kind }) => kind === 'seed'));
  return holdsEveryWrite(evidence, survivor) ? survivor : longestLog(evidence.candidates);
}

/** Of equal logs, the first wins. */
function longestLog(candidates: readonly Candidate[]): Candidate | undefined {
  let longest: Candidate | undefined;
  for (const each of candidates) {
    if (each.log && mayBeAhead(each.log, longest?.log)) longest = each;
  }
  return longest;
}

/** Of equal revisions, the earlier candidate wins, unless it may hold entries that were never committed. */
function higherRevision(best: Candidate | undefined, next: Candidate): Candidate {
  if (best === undefined) return next;
  const isSuspectBackup = next.kind === 'backup' && next.pin.doubt !== undefined;
  if (isSuspectBackup) return best;
  // Deltas were applied on top of uncommitted entries, which may differ from the writes that the deltas continue.
  const losesTie = best.kind === 'saved' && best.saved.mixed === true;
  const isBetter = losesTie ? next.revision >= best.revision : next.revision > best.revision;
  return isBetter ? next : best;
}

function holdsEveryWrite(evidence: Evidence, candidate: Candidate | undefined): boolean {
  const { situation } = evidence;
  if (candidate === undefined || isKnownToBeBehind(situation, candidate)) return false;
  const quorum = smallestQuorum(situation.tenant, situation.observation);
  return membersThatMayBeAhead(evidence, candidate.log).length < quorum;
}

/** Whether a higher revision has been seen, or a member has reported a longer log when it stopped (its final seal). */
function isKnownToBeBehind(situation: Situation, candidate: Candidate): boolean {
  const { tenant, observation } = situation;
  if (isRevisionExact(situation, candidate) && candidate.revision < knownRevision(tenant, observation))
    return true;
  return dataMembers(tenant).some(({ finalSeal }) => finalSeal && mayBeAhead(finalSeal.log, candidate.log));
}

/** A member's revision is only a lower bound until it has applied its whole log, which building a seed does. */
const isRevisionExact = (situation: Situation, candidate: Candidate): boolean =>
  !('witness' in candidate) || hasSeed(situation, candidate.witness);

/** Whether `log` may hold entries that `other` lacks. That cannot be ruled out if either is unknown. */
const mayBeAhead = (log: LogPosition | undefined, other: LogPosition | undefined): boolean =>
  log === undefined || other === undefined || isAhead(log, other);

/** The members whose log is not known to end at or before `log`: from a final seal, from the nanny or from the disk. */
function membersThatMayBeAhead(
  { situation, witnesses, disks }: Evidence,
  log: LogPosition | undefined,
): DataMember[] {
  return dataMembers(situation.tenant).filter((member) => {
    const fromNanny = witnesses.find((witness) => witness.member === member)?.log;
    const fromDisks = disks
      .filter((disk) => disk.member === member.name)
      .map(({ found }) => (found && 'log' in found ? found.log : undefined));
    return [member.finalSeal?.log, fromNanny, ...fromDisks].every((end) => mayBeAhead(end, log));
  });
}

type Coverage = Pick<Assessment, 'isComplete' | 'unreadMembers'>;

/** The disks of the lost cluster that may add writes. Disks of earlier clusters are read only if nothing of it is left. */
function disksToExamine(
  evidence: Evidence,
  bestLog: LogPosition | undefined,
  coverage: Coverage,
): KeptDisk[] {
  const { disks, candidates, listing } = evidence;
  const ofLostCluster = disks.filter(
    (disk) => !disk.isFormer && !isExamined(disk, bestLog) && mayAddWrites(evidence, disk, coverage),
  );
  if (ofLostCluster.length > 0) return ofLostCluster;
  const isNothingLeft =
    listing?.backups !== undefined && candidates.every((each) => predatesLostCluster(evidence, each));
  return isNothingLeft ? disks.filter(({ isFormer, found }) => isFormer && found === undefined) : [];
}

/** A disk that was only found to be behind some log has to be read again if the best log is now shorter than that one. */
function isExamined({ found }: KeptDisk, bestLog: LogPosition | undefined): boolean {
  if (found === undefined) return false;
  return found.kind !== 'behind' || !mayBeAhead(found.log, bestLog);
}

function mayAddWrites(
  { situation: { tenant }, witnesses }: Evidence,
  { member }: KeptDisk,
  { isComplete, unreadMembers }: Coverage,
): boolean {
  const isOnRecord = dataMembers(tenant).some(({ name }) => name === member);
  if (isOnRecord) return unreadMembers.some(({ name }) => name === member);
  // If the record is outdated, an unknown disk may be of a later incarnation. A member that answers rules that out.
  const mayBeOfLaterIncarnation = witnesses.length === 0 && !hasLeftCluster(tenant, member);
  return !isComplete || mayBeOfLaterIncarnation;
}

/** Whether the candidate is older than the lost cluster, so that the disk of a former member may hold more. */
function predatesLostCluster({ situation, listing }: Evidence, candidate: Candidate): boolean {
  const { incarnation: lost } = situation.handover;
  if (candidate.kind === 'saved' && candidate.saved.source.kind === 'survivor')
    return (candidate.saved.source.madeOf?.incarnation ?? lost) < lost;
  return isBackup(candidate) ? listing?.backups?.isOlderThanDisks === true : isFormerDisk(candidate);
}
