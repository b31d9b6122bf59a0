// Computes which writes are given up when a cluster is replaced, for the tenant's timeline. For example, a cluster that
// was seen at revision 900 and continues from a backup at revision 850 discards 50 revisions. That number is exact only
// if the old cluster's last revision is known. Otherwise the extent of the loss is reported as unknown.

import type { Discarded } from '../../../../../contracts/api/restore/discarded.ts';
import { revisionsBeyond } from '../../../../../contracts/etcd/revisions.ts';
import { requiredRevisionOf } from '../../../../model/record/handover.ts';
import { originOf } from '../../../../model/record/restore-source.ts';
import { smallestQuorum } from '../../../1-cluster/quorum/smallest-quorum.ts';
import { dataMembers, witnessesOf } from '../witnesses.ts';
import type { Candidate } from './candidate.ts';
import { mayStillAcceptWrites } from './seal.ts';
import type { Situation } from './situation.ts';

/** @param isComplete whether `source` holds every acknowledged write */
export function discardedBy(situation: Situation, source: Candidate, isComplete: boolean): Discarded {
  const { tenant, handover } = situation;
  // A backup of a deleted tenant of the same name has none of this tenant's writes, so all since its creation are lost.
  const allLostSince = restoreOf(situation)?.former?.replaces;
  const afterRevision = allLostSince === undefined ? source.revision : 0;
  const lastRevision = Math.max(afterRevision, highestRevisionSeen(situation));
  const { revisions, isLowerBound } = revisionsBeyond(afterRevision, lastRevision, originOf(tenant));

  const isNothingLost = lastRevision === afterRevision;
  // An earlier restore has made the revision jump, so the two revisions may not tell how many writes lie between them.
  const isCountExact = !isLowerBound && (revisions > 0 || isNothingLost);
  const knownExtent = isNothingLost ? 'nothing' : 'known';
  return {
    extent: isCountExact && isLastRevisionKnown(situation, isComplete) ? knownExtent : 'unknown',
    afterRevision,
    lastRevision,
    revisions,
    since: allLostSince ?? timeOfBackupUpTo(situation, afterRevision) ?? null,
    // If an earlier source has failed, the old cluster stopped accepting writes before that attempt.
    until: handover.discarded?.until ?? handover.stage.since,
  };
}

/**
 * Whether a cluster that starts from `source` may lack an acknowledged write, and so needs new lease IDs
 * (restore-source/plan/leases.ts).
 */
export function mayLackWrites(situation: Situation, source: Candidate, isComplete: boolean): boolean {
  if (situation.handover.cause === 'restore') return true;
  // A member's revision is only a lower bound until it has applied its log.
  const reachesEnd = 'witness' in source ? isComplete : source.revision >= highestRevisionSeen(situation);
  return !reachesEnd || !isLastRevisionKnown(situation, isComplete);
}

const restoreOf = ({ tenant, handover }: Situation) =>
  handover.cause === 'restore' ? tenant.restore : undefined;

/** The revisions at which the sealed members have stopped. */
const sealedRevisions = ({ tenant, observation }: Situation): number[] =>
  witnessesOf(tenant, observation).flatMap(({ status }) => status.sealed?.revision ?? []);

function highestRevisionSeen(situation: Situation): number {
  const { tenant, handover } = situation;
  return Math.max(
    tenant.highestRevision,
    restoreOf(situation)?.knownRevision ?? 0,
    handover.discarded?.lastRevision ?? 0,
    requiredRevisionOf(handover) ?? 0,
    ...sealedRevisions(situation),
  );
}

/** Whether the old cluster cannot have acknowledged a write after the highest revision that was seen. */
function isLastRevisionKnown(situation: Situation, isComplete: boolean): boolean {
  const { tenant, observation, handover } = situation;
  const isOldClusterGone =
    requiredRevisionOf(handover) !== undefined || tenant.incarnation.state !== 'formed';
  if (isOldClusterGone) {
    // A hibernated tenant accepts no writes. In other cases only the attempt with the earlier source has read the members.
    const ofEarlierAttempt = handover.discarded;
    return (
      handover.cause === 'wake' || (ofEarlierAttempt !== undefined && ofEarlierAttempt.extent !== 'unknown')
    );
  }
  if (mayStillAcceptWrites(situation)) return false;
  if (restoreOf(situation) === undefined) return isComplete;
  // A restore compares no logs, so the members that have not reported their revision must be too few for a quorum.
  const unreported = dataMembers(tenant).length - sealedRevisions(situation).length;
  return unreported < smallestQuorum(tenant, observation);
}

/** The time of a backup that ends at or before `revision`. The discarded writes were made after it. */
function timeOfBackupUpTo(situation: Situation, revision: number): string | undefined {
  const pins = [restoreOf(situation)?.pin, situation.handover.listing?.backups?.pin];
  return pins.find((pin) => pin && pin.expectedRevision <= revision)?.contentAt ?? undefined;
}
