// Records a listing: the backups, final snapshots and disks from which a lost cluster could be rebuilt. A final snapshot
// is one that a member has uploaded while its task was stopping. Nothing is listed if a complete source is known already.

import { beginningOf } from '../../../../../contracts/api/backups/backup.ts';
import type { Catalogue } from '../../../../../contracts/api/backups/catalogue.ts';
import type { Pin } from '../../../../../contracts/api/restore/pin.ts';
import { waitSoon } from '../../../../engine/decide.ts';
import { step } from '../../../../engine/step.ts';
import {
  type Handover,
  type Listing,
  requiredRevisionOf,
  type Saved,
} from '../../../../model/record/handover.ts';
import { isKept, leavesDisk } from '../../../1-cluster/disks/ownership.ts';
import { commonRevision } from '../../../2-records/backup/catalogue/lineage.ts';
import { pinSource } from '../../../2-records/restore-source/plan/pin.ts';
import { withNewestUsers } from '../../../2-records/restore-source/plan/users.ts';
import { finalSnapshotsIn } from '../final-seals.ts';
import { dataMembers } from '../witnesses.ts';
import type { Assessment } from './candidates.ts';
import { finishedMembers, isDataFinal } from './current-listing.ts';
import { awaitDetached, disksOf } from './disks.ts';
import { isOfEarlierCluster } from './earlier-cluster.ts';
import { endWork, type LaunchOptions, type Next, type Situation } from './situation.ts';

/** Whether the backups and disks have to be listed. Without any source they are listed again, as an upload may arrive. */
export function lacksListing({ best, isComplete, pendingDisks, listing }: Assessment): boolean {
  if (isComplete) return false;
  const hasNoSource = best === undefined && pendingDisks.length === 0;
  return !listing?.backups || !listing.disks || hasNoSource;
}

/** Whether the old cluster can have left any disk. */
export function mayHaveDisks({ tenant, handover }: Situation): boolean {
  const hasStartFailed = requiredRevisionOf(handover) !== undefined;
  if (hasStartFailed) return handover.cause !== 'restore' && tenant.disks?.kept !== undefined;
  return dataMembers(tenant).some((member) => leavesDisk(tenant, member));
}

/** Adds the observed backups and disks to the listing. @returns undefined if the observation has nothing new */
export function noteSources(
  situation: Situation,
  assessment: Assessment,
  place: LaunchOptions,
): Next | undefined {
  if (!lacksListing(assessment)) return undefined;
  const { observation, now } = situation;
  const { listing, unreadMembers } = assessment;
  const backups = observedBackups(situation);
  const finalSnapshots = newFinalSnapshots(situation, backups?.pin);
  // The disks are listed only once, because their entries collect the results of the examination.
  const disks =
    observation.disks && !listing?.disks ? disksOf(situation, observation.disks, place) : undefined;
  const hasBucketChanged = backups !== undefined && (finalSnapshots.length > 0 || isNew(backups, listing));
  if (disks === undefined && !hasBucketChanged) return undefined;

  const before = listing ?? { at: now.toISOString(), isFinal: isDataFinal(situation) };
  return (
    (disks && awaitDetached(situation, unreadMembers)) ??
    endWorkOnBackup(situation) ??
    step({
      kind: 'note-sources',
      listing: { ...before, ...(disks && { disks }), ...(backups && { backups }) },
      found: finalSnapshots,
    })
  );
}

type ListedBackups = NonNullable<Listing['backups']>;

function isNew({ pin }: ListedBackups, listing: Listing | undefined): boolean {
  if (listing?.backups === undefined) return true;
  return pin !== undefined && pin.backupId !== listing.backups.pin?.backupId;
}

/** A new listing may name another backup, so a worker that is reading one is stopped first. */
function endWorkOnBackup(situation: Situation): Next | undefined {
  const isReadingBackup = situation.tenant.work?.order.source.kind === 'full';
  return isReadingBackup ? endWork(situation, 'the backups may have changed') : undefined;
}

function newFinalSnapshots({ tenant, observation, handover }: Situation, pin: Pin | undefined): Saved[] {
  if (observation.catalogue === undefined || handover.cause === 'restore') return [];
  return finalSnapshotsIn(observation.catalogue, tenant, handover, pin).filter(
    ({ source }) => !handover.saved?.some((each) => each.source.key === source.key),
  );
}

/** The newest backup with its deltas (a pin), or why there is none. @returns undefined if the bucket was not read */
function observedBackups(situation: Situation): ListedBackups | undefined {
  const { tenant, observation, handover } = situation;
  const { catalogue } = observation;
  const stopped = finishedMembers(situation);
  // A restore may use only the backup that was requested.
  if (handover.cause === 'restore') return { stopped, pin: tenant.restore!.pin };
  if (catalogue === undefined) return undefined;
  const common = sharedRevisions(handover, catalogue);
  const listed = { stopped, ...(common && { common }) };
  const newest = pinSource({ kind: 'newest' }, catalogue, tenant.cell);
  if (newest.kind === 'impossible') return { ...listed, problem: newest.problem };
  const isOlderThanDisks = mayKeptDisksBeNewer(situation, catalogue, newest.pin);
  return {
    ...listed,
    pin: withNewestUsers(newest.pin, catalogue),
    ...(isOlderThanDisks && { isOlderThanDisks }),
  };
}

/**
 * For each saved disk of an earlier cluster, the revision up to which it has the same writes as the lost cluster. If the
 * disk ends at revision 900 and the tenant was later restored to revision 500, that is 500.
 */
function sharedRevisions(handover: Handover, { backups }: Catalogue): Record<string, number> | undefined {
  const lostRevision = requiredRevisionOf(handover) ?? Number.POSITIVE_INFINITY;
  const entries = (handover.saved ?? [])
    .filter((saved) => isOfEarlierCluster(handover, saved))
    .map(({ from, source }) => [from, commonRevision(backups, source.revision, lostRevision)] as const);
  return entries.length > 0 ? Object.fromEntries(entries) : undefined;
}

/**
 * A recovery in a survivor's task leaves no backup of its initial state. If that cluster is lost before its first backup,
 * the disks that were kept from the cluster before it may be newer than the newest backup.
 */
function mayKeptDisksBeNewer(
  { tenant, now, handover }: Situation,
  { backups }: Catalogue,
  pin: Pin,
): boolean {
  return (
    pin.incarnation < handover.incarnation &&
    Object.keys(tenant.disks?.kept ?? {}).some((name) => isKept(tenant, name, now)) &&
    beginningOf(backups, handover.incarnation) === undefined
  );
}

export function waitForListing({ observation: { unread = {} } }: Situation): Next {
  const reason = unread.catalogue ?? unread.disks ?? 'disks and backups are being listed';
  return waitSoon('read-catalogue', reason, 5);
}
