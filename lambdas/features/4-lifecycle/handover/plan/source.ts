// Turns the best candidate into a source, from which the next cluster can start: either a snapshot in the bucket, or a
// seed, which is a one-member cluster that a survivor builds in its own task. It also saves data that would otherwise end
// with its task, and decides what happens if there is no candidate.

import type { Pin } from '../../../../../contracts/api/restore/pin.ts';
import { withoutFullStop } from '../../../../../contracts/lib/full-stop.ts';
import { backoffWait } from '../../../../engine/backoff.ts';
import { waitSoon } from '../../../../engine/decide.ts';
import { statusOf } from '../../../../engine/observe/nanny-status.ts';
import { step } from '../../../../engine/step.ts';
import { membersIn } from '../../../../model/members.ts';
import { disputeOf, isDisputed, isOverruled } from '../../../../model/record/consistency.ts';
import { hasSavedSnapshotOf } from '../../../../model/record/handover.ts';
import { isRestorePending } from '../../../../model/record/restore-source.ts';
import { usableZones } from '../../../1-cluster/zones/open-zones.ts';
import { hasCorruptAlarm, prepare } from '../../../2-records/restore-source/plan/prepare.ts';
import { backupIdOf } from '../../../2-records/restore-source/plan/users.ts';
import { dataMembers, stoppedData, type Witness, witnessesOf } from '../witnesses.ts';
import { type Candidate, originNameOf } from './candidate.ts';
import type { Assessment } from './candidates.ts';
import { offerToSkip } from './consent.ts';
import { isDataFinal } from './current-listing.ts';
import { describeFindings } from './describe-source.ts';
import { mayLackWrites } from './discarded.ts';
import { beginCopies, examineDisks, workingZone } from './examine-disks.ts';
import { logOfSnapshot } from './member-candidate.ts';
import { buildSeed, hasOldLeaseIds, reissueLeasesOf } from './reissue.ts';
import { dataEndsWithTask } from './risks.ts';
import { isSetAside } from './set-aside.ts';
import { blocked, endWork, type LaunchOptions, type Next, type Situation } from './situation.ts';

/** @returns undefined once the candidate is a seed or a snapshot in the bucket */
export function makeSource(
  situation: Situation,
  best: Candidate,
  place: LaunchOptions,
  { isComplete } = { isComplete: false },
): Next | undefined {
  const mayLack = mayLackWrites(situation, best, isComplete);
  if (best.kind === 'backup')
    return awaitWorker(situation) ?? snapshotFromBackup(situation, best.pin, place, mayLack);
  // Before the old cluster is sealed, it is too early to tell whether a member's data lacks a write.
  const needsNewIds = mayLack && situation.handover.stage.name === 'verify';
  if (best.kind === 'saved' && needsNewIds && hasOldLeaseIds(situation, best.saved))
    return awaitWorker(situation) ?? reissueLeasesOf(situation, best.saved, workerZone(situation, place));
  const ending = endWork(situation, 'it is no longer needed');
  if (ending) return ending;
  switch (best.kind) {
    case 'saved':
      return undefined;
    case 'snapshot': {
      // A snapshot that is known to hold every write also enters the list of backups.
      const purpose = isComplete && isDataFinal(situation) ? 'backup' : 'source';
      return backoffWait(situation.tenant, situation.now) ?? saveMember(best.witness, purpose);
    }
    case 'seed':
      return buildSeed(situation, best.witness, needsNewIds);
  }
}

/** The next step towards examining the disks that may hold newer writes. */
export const readDisks = (situation: Situation, assessment: Assessment): Next =>
  beginCopies(situation, assessment) ??
  offerToSkip(situation, assessment) ??
  awaitWorker(situation) ??
  examineDisks(situation, assessment);

/** A restore that is being prepared has the tenant's only worker, and will replace the cluster anyway. */
function awaitWorker({ tenant, now }: Situation): Next | undefined {
  return isRestorePending(tenant)
    ? waitSoon('wait-for-work', 'the worker is preparing a restore', 5)
    : backoffWait(tenant, now);
}

const workerZone = ({ tenant, observation, now }: Situation, { zones }: LaunchOptions): string =>
  tenant.work?.zone ?? workingZone(tenant, observation) ?? usableZones(tenant, zones, now)[0]!;

/** Has a worker merge a backup's full snapshot and deltas into one snapshot. */
function snapshotFromBackup(
  situation: Situation,
  pin: Pin,
  place: LaunchOptions,
  reissueLeases: boolean,
): Next {
  const { tenant, observation, now, handover } = situation;
  const { operationId } = handover;
  const zone = workerZone(situation, place);
  const preparation = prepare(tenant, observation, now, {
    operationId,
    pin,
    zone,
    reissueLeases,
    retryForever: true,
  });
  switch (preparation.kind) {
    case 'decision':
      return preparation.decision;
    case 'done': {
      const { result } = preparation;
      // A backup that is known to be suspect has been approved, and the source of a restore has been checked before.
      const isNewDoubt = handover.cause !== 'restore' && pin.doubt === undefined && hasCorruptAlarm(result);
      return step({ kind: 'keep-backup', pin, result, ...(isNewDoubt && { hasCorruptAlarm: true }) });
    }
    case 'failed': {
      const { damagedKey: key, unusable, problem } = preparation;
      if (handover.cause === 'restore') return failRestore(problem);
      // Marking the backup makes the next listing choose another one. Suspect backups are chosen last, so if this one is
      // suspect already, there is no better one.
      const isSuspect = pin.doubt !== undefined;
      const mayFindAnother = key !== undefined || (unusable && !isSuspect);
      if (!mayFindAnother) return blocked(problem, 300);
      return step({
        kind: 'condemn-backup',
        backupId: backupIdOf(pin, key),
        ...(key !== undefined && { key }),
        problem,
      });
    }
  }
}

function saveMember(witness: Witness, purpose: 'source' | 'backup' | 'spare'): Next {
  const log = logOfSnapshot(witness);
  return step({ kind: 'save-member', member: witness.member.name, purpose, ...(log && { log }) });
}

/** The longest that a tenant stays down for the sake of a spare snapshot. */
const spareLimitMs = 30_000;

/**
 * Stopping members with ephemeral disks leaves the survivor with the only copy, so it uploads a spare snapshot first. Its
 * etcd still runs then, so the snapshot holds only committed entries, as a backup must.
 */
export function saveSpare(situation: Situation, { best }: Assessment): Next | undefined {
  if (best?.kind !== 'seed' || best.witness.status.self === undefined) return undefined;
  const { tenant, now, handover } = situation;
  const { member: survivor } = best.witness;
  const destroysOtherCopies = dataMembers(tenant).some(
    (other) => other !== survivor && other.state === 'voting' && dataEndsWithTask(situation, other),
  );
  if (!destroysOtherCopies || isDisputed(tenant, survivor.name)) return undefined;
  const hasFailed = isSetAside(situation, `snapshot ${survivor.name}`);
  const isOverdue = handover.saving && now.getTime() - Date.parse(handover.saving.since) >= spareLimitMs;
  if (hasSavedSnapshotOf(handover, survivor.name) || hasFailed || isOverdue) return undefined;
  return saveMember(best.witness, 'spare');
}

/**
 * If the members' data differs, any of them may turn out to be right. So each member whose data would end with its task
 * is sealed and uploads a snapshot first, unless its upload keeps failing.
 */
export function saveDisputedData(situation: Situation, best: Candidate): Next | undefined {
  const { tenant, observation, now, handover } = situation;
  if (handover.cause !== 'recover' || disputeOf(tenant) === undefined) return undefined;
  const unsaved = witnessesOf(tenant, observation).find(({ member }) => {
    const isPreserved = member.name === originNameOf(best) || hasSavedSnapshotOf(handover, member.name);
    const hasFailed = handover.setAside?.some(({ what }) => what === `snapshot ${member.name}`);
    return dataEndsWithTask(situation, member) && !isPreserved && !hasFailed;
  });
  if (unsaved === undefined) return undefined;
  if (stoppedData(unsaved.status)) return backoffWait(tenant, now) ?? saveMember(unsaved, 'source');
  return step({ kind: 'seal', members: [unsaved.member.name] });
}

/** The decision if there is no candidate. A handover never starts an empty cluster. */
export function withoutSource(situation: Situation, assessment: Assessment): Next {
  const { handover } = situation;
  if (handover.cause === 'restore')
    return failRestore(`etcd cannot start from the restored data: ${handover.setAside?.at(-1)?.problem}`);
  return saveAnyMember(situation) ?? blocked(whyNoSource(situation, assessment));
}

/** A restore that has lost its source fails, and a recovery brings the old data back (`withOldDataRecovered`). */
const failRestore = (problem: string): Next =>
  step({
    kind: 'close-operation',
    failed: true,
    message: `The old cluster is stopped, but ${withoutFullStop(problem)}. The tenant is recovered with the data that it had before the restore`,
  });

/**
 * The last resort is any member whose nanny answers: a learner, one that is leaving or that a client has removed, or one
 * whose etcd kept failing. That failure may be over by now, which only an attempt can show, because a sealed etcd is not
 * restarted.
 */
function saveAnyMember(situation: Situation): Next | undefined {
  const { tenant, observation, now } = situation;
  const members = [...dataMembers(tenant), ...membersIn(tenant, 'leaving')];
  const name = members.find((member) => mayBeSaved(situation, member.name))?.name;
  if (name === undefined) return undefined;
  if (!statusOf(name, tenant, observation)?.sealed) return step({ kind: 'seal', members: [name] });
  const witness = witnessesOf(tenant, observation).find(({ member }) => member.name === name);
  const saving = witness
    ? saveMember(witness, 'source')
    : step({ kind: 'save-member', member: name, purpose: 'source' });
  return backoffWait(tenant, now) ?? saving;
}

function mayBeSaved(situation: Situation, name: string): boolean {
  const { tenant, observation } = situation;
  const status = statusOf(name, tenant, observation);
  if (status === undefined || status.reseed || status.etcd.state === 'data-lost') return false;
  return !isOverruled(tenant, name) && !isSetAside(situation, `snapshot ${name}`);
}

function whyNoSource({ tenant, handover }: Situation, { listing }: Assessment): string {
  const trusted = disputeOf(tenant)?.trusted?.members;
  if (trusted)
    return `${handover.reason} The members' data differs, and that of ${trusted.join(', ')} cannot be used. Choose another copy with "nanny trust ${tenant.tenantId} MEMBER", or restore a backup`;
  const disks = listing?.disks?.length
    ? `none of their disks can be used (${describeFindings(listing.disks)})`
    : 'no disk is left';
  const backups = listing?.backups?.problem ?? 'no backup can be used';
  const lastFailure = handover.setAside?.at(-1)?.problem;
  return `${handover.reason} No member is left, ${disks}, and ${backups}${lastFailure ? `. The last source failed: ${lastFailure}` : ''}`;
}
