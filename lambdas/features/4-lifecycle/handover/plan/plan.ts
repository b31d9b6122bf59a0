// A handover replaces a tenant's cluster, for a recovery, a restore in place, a hibernation or a wake. It has four stages
// (docs/development/handover.md; handover.pml is the formal model):
//
// 1. `prepare` does everything that is possible while the old cluster runs.
// 2. `seal` stops etcd on members until the rest is no quorum. No write is acknowledged after that.
// 3. `verify` reads logs and disks until the unread members are no quorum. The best of them has every write.
// 4. `start` boots the next cluster from that source.
//
// The source is never remembered before `start`: every plan compares all candidates again. In the chains of `??` below,
// each function returns the next step or wait, or undefined once its part is done.

import { describeLeaseChanges } from '../../../../../contracts/api/wording/lease-changes.ts';
import { waitSoon } from '../../../../engine/decide.ts';
import { step } from '../../../../engine/step.ts';
import { waitForSources, waitForTaskList } from '../../../../engine/waits.ts';
import { isBeingDeleted } from '../../../../model/deletion.ts';
import { namesOf } from '../../../../model/members.ts';
import { disputeOf } from '../../../../model/record/consistency.ts';
import { hasSavedSnapshotOf, requiredRevisionOf } from '../../../../model/record/handover.ts';
import { removeAllRecords } from '../../../1-cluster/dns/plan/records.ts';
import { isTooNew } from '../../../1-cluster/versions/version-rules.ts';
import { clearLeaving, tasksToStop } from '../../../3-maintenance/membership/plan/clear-leaving.ts';
import { blockIfOutdated } from '../../../3-maintenance/membership/plan/record-waits.ts';
import { uploadingOf } from '../final-seals.ts';
import { type DataMember, dataMembers } from '../witnesses.ts';
import { prepareAhead } from './ahead.ts';
import { type Candidate, liveMemberOf } from './candidate.ts';
import { type Assessment, assess } from './candidates.ts';
import { awaitConsent, isAccepted } from './consent.ts';
import { describeDispute, describeLossWith } from './describe-source.ts';
import { discardedBy, mayLackWrites } from './discarded.ts';
import { beginCopies, diskOfLaterIncarnation } from './examine-disks.ts';
import { lacksListing, noteSources, waitForListing } from './list-sources.ts';
import { awaitEarlyLoad, awaitNext, launchNext } from './next-members.ts';
import { isFailedListing, isSkipped, risksOf } from './risks.ts';
import { areStopsOverdue, isSealed, membersToStop, sealable, unsealedOf } from './seal.ts';
import { advance, blocked, endWork, type LaunchOptions, type Next, type Situation } from './situation.ts';
import { makeSource, readDisks, saveDisputedData, saveSpare, withoutSource } from './source.ts';
import { start } from './start.ts';
import { undo } from './undo.ts';

export function planHandover(situation: Situation, place: LaunchOptions): Next {
  const { tenant, observation, handover } = situation;
  const { stage } = handover;
  if (stage.name === 'undo') return undo(situation, stage.reason);
  const first =
    cancelDisputedHibernation(situation) ??
    blockIfOutdated(tenant, observation) ??
    clearAbandonedAttempt(situation);
  if (first) return first;
  if (stage.name === 'start') return start(situation, stage, place);
  if (!canDetectOutdatedRecord(situation)) return waitForTaskList(observation);

  const assessment = assessmentOf(situation);
  if (stage.name === 'prepare') return prepare(situation, assessment, place) ?? enterSealOrVerify(situation);
  // The stage follows the observation in both directions: if members turn out to be unsealed, `verify` returns to `seal`.
  const dueStage = isSealed(situation) || areStopsOverdue(situation) ? 'verify' : 'seal';
  if (stage.name !== dueStage) return enterSealOrVerify(situation);
  return stage.name === 'seal' ? seal(situation, assessment, place) : verify(situation, assessment, place);
}

/** Whether the next plan needs the backups and disks in its observation. */
export function needsListings(situation: Situation): boolean {
  const { stage } = situation.handover;
  if (stage.name === 'start' || stage.name === 'undo') return false;
  const assessment = assessmentOf(situation);
  if (!lacksListing(assessment)) return false;
  if (stage.name === 'prepare') return needsConsentToSeal(situation, assessment);
  return stage.name === 'verify' || sealable(situation).length === 0;
}

/** If the members' data differs, the last snapshot of a hibernation would keep only one copy, perhaps the damaged one. */
function cancelDisputedHibernation(situation: Situation): Next | undefined {
  const dispute = disputeOf(situation.tenant);
  return dispute && isCancellableHibernation(situation) ? advance('undo', dispute.reason) : undefined;
}

/** A hibernation is optional, so the cluster serves again if its snapshot keeps failing. A deletion keeps trying. */
function cancelFailingHibernation(situation: Situation): Next | undefined {
  if (isBeingDeleted(situation.tenant)) return undefined;
  const [failed] = situation.handover.setAside ?? [];
  return failed && isCancellableHibernation(situation) ? advance('undo', failed.problem) : undefined;
}

const isCancellableHibernation = ({ handover }: Situation): boolean =>
  handover.cause === 'hibernate' && !handover.isIrreversible;

/** Removes the members of a new cluster that has failed to form. */
function clearAbandonedAttempt({ tenant, observation, now }: Situation): Next | undefined {
  if (tenant.incarnation.state === 'formed') return undefined;
  return clearLeaving(tenant, observation, now, undefined, 'the abandoned attempt');
}

/**
 * The record may be older than the cluster, for example after the table was restored. In a recovery, a member that answers
 * in the recorded incarnation shows that it is not. Otherwise only the list of all the tenant's tasks can.
 */
function canDetectOutdatedRecord({ tenant, observation, handover }: Situation): boolean {
  if (observation.allTasks) return true;
  return (
    handover.cause === 'recover' &&
    dataMembers(tenant).some(({ name }) => observation.nannies[name]?.reachable)
  );
}

/** A restore starts from the requested backup, so nothing is compared unless etcd has failed to start from it. */
function assessmentOf(situation: Situation): Assessment {
  const { tenant, handover } = situation;
  const hasStartFailed = requiredRevisionOf(handover) !== undefined;
  if (handover.cause !== 'restore' || hasStartFailed) return assess(situation);
  const { pin, prepared } = tenant.restore!;
  const { source } = prepared!;
  const saved = { source, from: pin.backupId };
  const best: Candidate = { kind: 'saved', saved, log: undefined, revision: source.revision };
  return { best, furthest: best, isComplete: true, unreadMembers: [], pendingDisks: [], listing: undefined };
}

function enterSealOrVerify(situation: Situation): Next {
  const unsealed = unsealedOf(situation);
  const sealed = dataMembers(situation.tenant)
    .filter((member) => !unsealed.includes(member))
    .map(({ name }) => name);
  if (isSealed(situation))
    return advance('verify', 'The old cluster is sealed: it cannot acknowledge writes.', { sealed });
  if (areStopsOverdue(situation))
    return advance('verify', `ECS does not confirm that ${namesOf(unsealed)} stopped.`, { sealed });
  return advance('seal', `Sealing the old cluster (${namesOf(unsealed)}). It stops serving now.`, { sealed });
}

// Stage 1: prepare

function prepare(situation: Situation, assessment: Assessment, place: LaunchOptions): Next | undefined {
  const { tenant, observation, handover } = situation;
  switch (handover.cause) {
    case 'recover':
      return prepareRecovery(situation, assessment, place);
    case 'hibernate':
      // The DNS records go first, so that clients leave before they are cut off.
      return waitForSources(observation) ?? removeAllRecords(tenant, observation);
    default:
      return (
        endWork(situation, 'its result is in the bucket') ??
        awaitSuccessors(situation, place) ??
        awaitEarlyLoad(tenant, situation.now)
      );
  }
}

function prepareRecovery(
  situation: Situation,
  assessment: Assessment,
  place: LaunchOptions,
): Next | undefined {
  const asking = needsConsentToSeal(situation, assessment)
    ? listSourcesAndAsk(situation, assessment, place)
    : undefined;
  if (asking === undefined) return saveSpare(situation, assessment);
  const waitsForOperator = asking.kind === 'wait' && situation.handover.question !== undefined;
  return waitsForOperator ? (prepareAhead(situation, assessment, place) ?? asking) : asking;
}

const needsConsentToSeal = (situation: Situation, assessment: Assessment): boolean =>
  situation.handover.cause === 'recover' && risksOf(situation, assessment).length > 0;

// Stage 2: seal

/** Members are sealed through their nannies where possible, which can be undone. The others have their tasks stopped. */
function seal(situation: Situation, assessment: Assessment, place: LaunchOptions): Next {
  const reachable = sealable(situation);
  if (reachable.length > 0) return step({ kind: 'seal', members: reachable.map(({ name }) => name) });
  return stopMembers(situation, assessment, place, membersToStop(situation, liveMemberOf(assessment.best)));
}

function stopMembers(
  situation: Situation,
  assessment: Assessment,
  place: LaunchOptions,
  members: readonly DataMember[],
): Next {
  const { observation, now, handover } = situation;
  const taskArns = tasksToStop(members, observation, now);
  if (taskArns.length === 0) return waitSoon('fence', `${namesOf(members)} are not confirmed STOPPED yet`, 5);
  if (handover.isIrreversible)
    return step({ kind: 'stop-tasks', taskArns, reason: 'the cluster is being replaced' });
  const silent = members.filter(({ name }) => !observation.nannies[name]?.reachable);
  // A hibernation is optional, so it does not stop members whose data it has not seen.
  if (handover.cause === 'hibernate' && silent.length > 0)
    return advance('undo', `${namesOf(silent)} cannot be reached`);
  return (
    listSourcesAndAsk(situation, assessment, place) ??
    secureSource(situation, assessment, place) ??
    awaitSuccessors(situation, place) ??
    // The stage stays the same. The record first says that there is no way back, and the next plan stops the tasks.
    advance('seal', `Stopping ${namesOf(members)}, which cannot be sealed.`, { isIrreversible: true })
  );
}

/** Stopping a task cannot be undone, so a source has to exist that does not depend on those tasks. */
function secureSource(situation: Situation, assessment: Assessment, place: LaunchOptions): Next | undefined {
  const { best, pendingDisks } = assessment;
  if (best === undefined)
    return pendingDisks.length > 0 ? readDisks(situation, assessment) : withoutSource(situation, assessment);
  const member = liveMemberOf(best);
  if (member === undefined)
    return launchSuccessors(situation, assessment, place) ?? makeSource(situation, best, place);
  const willBeStopped = membersToStop(situation, member).includes(member);
  const isSaved = hasSavedSnapshotOf(situation.handover, member.name);
  return willBeStopped && !isSaved ? makeSource(situation, best, place) : undefined;
}

// Stage 3: verify

function verify(situation: Situation, assessment: Assessment, place: LaunchOptions): Next {
  const first =
    blockIfDiskIsNewerThanRecord(situation, assessment) ??
    cancelFailingHibernation(situation) ??
    sealReturned(situation, assessment) ??
    listSourcesAndAsk(situation, assessment, place) ??
    launchSuccessors(situation, assessment, place);
  if (first) return first;
  if (mustReadDisks(situation, assessment)) return readDisks(situation, assessment);
  const { best, isComplete } = assessment;
  if (best === undefined) return withoutSource(situation, assessment);
  return (
    makeSource(situation, best, place, { isComplete }) ??
    saveDisputedData(situation, best) ??
    (best.kind === 'saved' ? awaitSuccessors(situation, place) : undefined) ??
    enterStart(situation, assessment, best)
  );
}

/** A hibernation can save a member's whole log only once it is sealed, so one that was out of reach is sealed late. */
function sealReturned(situation: Situation, { isComplete }: Assessment): Next | undefined {
  const members = sealable(situation).map(({ name }) => name);
  const mayHaveMore = situation.handover.cause === 'hibernate' && !isComplete && members.length > 0;
  return mayHaveMore ? step({ kind: 'seal', members }) : undefined;
}

function blockIfDiskIsNewerThanRecord(situation: Situation, { listing }: Assessment): Next | undefined {
  const { tenant, handover } = situation;
  if (requiredRevisionOf(handover) !== undefined) return undefined;
  const disk = diskOfLaterIncarnation(tenant, listing?.disks ?? []);
  if (disk === undefined) return undefined;
  const reason = `the disk of ${disk.member} is of a later incarnation. The record may be older than the cluster, so nothing is replaced. Repair it with "nanny rebuild ${tenant.tenantId}"`;
  return endWork(situation, 'the record is outdated') ?? blocked(reason);
}

/** Pending disks are read, unless there is another source, an operator has given them all up, and no question is open. */
function mustReadDisks(situation: Situation, { best, pendingDisks }: Assessment): boolean {
  if (pendingDisks.length === 0) return false;
  if (best === undefined || situation.handover.question !== undefined) return true;
  return pendingDisks.some((disk) => !isSkipped(situation, disk));
}

function enterStart(situation: Situation, assessment: Assessment, source: Candidate): Next {
  const losesNothing = !mayLackWrites(situation, source, assessment.isComplete);
  const loss = describeLossWith(situation, { ...assessment, isComplete: losesNothing });
  const message =
    situation.handover.cause === 'restore'
      ? `The restore continues from revision ${source.revision}.`
      : `${describeDispute(situation)} ${loss}`.trim();
  const leases = describeLeaseChanges(
    (source.kind === 'saved' ? source.saved.source : situation.handover.seed) ?? {},
  );
  return advance('start', [message, ...leases].join(' '), {
    isIrreversible: true,
    discarded: discardedBy(situation, source, assessment.isComplete),
    ...(source.kind === 'saved' && { saved: source.saved }),
  });
}

// Parts of several stages

/** Lists the backups and disks unless the best source is complete, and gets an approval of the risks that remain. */
function listSourcesAndAsk(
  situation: Situation,
  assessment: Assessment,
  place: LaunchOptions,
): Next | undefined {
  const collecting = noteSources(situation, assessment, place) ?? awaitUploads(situation, assessment, place);
  if (collecting) return collecting;
  const { listing, isComplete } = assessment;
  const risks = risksOf(situation, assessment);
  const areSourcesKnown = isComplete || (listing?.backups !== undefined && listing.disks !== undefined);
  if (areSourcesKnown) return awaitConsent(situation, risks, assessment);
  if (!risks.some(isFailedListing)) return waitForListing(situation);
  // The listing has failed. It is tried again until it succeeds, or an operator agrees to continue without it.
  const asking = awaitConsent(situation, risks, assessment);
  if (asking) return asking;
  return isAccepted(situation, risks, assessment) ? undefined : waitForListing(situation);
}

/** A member that is stopping may be uploading every write. New tasks and snapshots of the disks start meanwhile. */
function awaitUploads(situation: Situation, assessment: Assessment, place: LaunchOptions): Next | undefined {
  const { tenant, observation, now, handover } = situation;
  const uploading = assessment.isComplete ? [] : uploadingOf(tenant, observation, now);
  if (uploading.length === 0) return undefined;
  const waiting = waitSoon('wait-for-snapshot', `${namesOf(uploading)} is uploading a final snapshot`, 5);
  if (handover.stage.name !== 'verify') return waiting;
  return launchSuccessors(situation, assessment, place) ?? beginCopies(situation, assessment) ?? waiting;
}

/** The tasks of the next cluster are up before a task of the old one is stopped, in case ECS cannot launch any. */
function awaitSuccessors(
  { tenant, observation, now, handover }: Situation,
  place: LaunchOptions,
): Next | undefined {
  if (handover.cause === 'hibernate') return undefined;
  const hasTasksToStop = tasksToStop(dataMembers(tenant), observation, now).length > 0;
  return hasTasksToStop ? awaitNext(tenant, observation, now, place) : undefined;
}

/** New tasks take longest, so they are launched as soon as they may be needed: while disks are still being read. */
function launchSuccessors(
  { tenant, observation, now, handover }: Situation,
  { best, pendingDisks, isComplete }: Assessment,
  place: LaunchOptions,
): Next | undefined {
  if (best?.kind === 'backup' && isTooNew(best.pin.etcdVersion, tenant.spec.version))
    return step({ kind: 'use-version', version: best.pin.etcdVersion });
  if (handover.cause === 'hibernate' || tenant.incarnation.state !== 'formed') return undefined;
  const awaitsUpload = !isComplete && uploadingOf(tenant, observation, now).length > 0;
  const maySourceChange = pendingDisks.length > 0 || awaitsUpload;
  // A seed runs in the survivor's own task. Every other source needs new tasks.
  const needsNewTasks = best !== undefined && best.kind !== 'seed';
  return maySourceChange || needsNewTasks ? launchNext(tenant, now, place) : undefined;
}
