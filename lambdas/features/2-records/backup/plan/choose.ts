// Chooses the full snapshot and the deltas for a restore to the newest state, a named snapshot, a revision or a time.
//
// The choice never goes beyond the target, never crosses a gap in the deltas and never includes an object that is known
// to be damaged. Among valid choices, the one with the least to replay wins. The *catalogue* holds the manifests of a
// tenant's snapshots and a listing of its objects, for every *incarnation*: each restore or recovery starts a new one.

import { type Backup, backupNamed } from '../../../../../contracts/api/backups/backup.ts';
import { type Catalogue, catalogueFrom } from '../../../../../contracts/api/backups/catalogue.ts';
import { closedAtMs } from '../../../../../contracts/backup/chain.ts';
import { deltaPrefix } from '../../../../../contracts/backup/keys.ts';
import type { DeltaSpan } from '../../../../engine/observe/observation.ts';
import type { OrderWork } from '../../../../engine/steps/worker.ts';
import type { RequestedTarget } from '../../../../model/record/restore-source.ts';
import {
  allDamaged,
  type Choice,
  type ChoiceResult,
  choiceOf,
  incarnationsOf,
  noBackup,
  none,
  preferredSnapshots,
  type Replay,
  replayFrom,
  usableSnapshots,
} from './choice.ts';
import { chooseNewest } from './choose-newest.ts';
import { coveredMs, marksIn, pointAt } from './times.ts';

export function chooseBackup(target: RequestedTarget, catalogue: Catalogue): ChoiceResult {
  if (catalogue.backups.length === 0) return none(noBackup);
  if (target.kind === 'newest') return chooseNewest(catalogue);

  // Earlier incarnations belonged to a deleted tenant of the same name, whose backups this tenant may not restore.
  const firstRestorable = catalogue.reach ?? catalogue.first ?? 1;
  const restorable = catalogueFrom(catalogue, firstRestorable);
  if (restorable.backups.length === 0) return none(noBackup);
  switch (target.kind) {
    case 'backup':
      return chooseNamed(restorable, target.backup);
    case 'revision':
      return chooseRevision(restorable, target.revision);
    case 'time':
      return chooseTime(restorable, target.at);
  }
}

/** Exactly this snapshot, without deltas. */
function chooseNamed(catalogue: Catalogue, nameOrId: string): ChoiceResult {
  const full = backupNamed(catalogue.backups, nameOrId);
  if (full === undefined) return none(`there is no snapshot "${nameOrId}"`);
  if (!usableSnapshots(catalogue).includes(full))
    return none(`the snapshot "${nameOrId}" is damaged or missing`);
  return chooseRevision({ ...catalogue, backups: [full], deltas: {} }, full.revision);
}

/** The best snapshot from which the deltas lead to the revision without a gap. */
function chooseRevision(catalogue: Catalogue, revision: number): ChoiceResult {
  let firstGap: string | undefined;
  for (const incarnation of incarnationsOf(catalogue)) {
    const snapshots = preferredSnapshots(catalogue, incarnation).filter((full) => full.revision <= revision);
    for (const full of snapshots) {
      const replay = replayFrom(catalogue, full, { revision });
      const { chain } = replay;
      if (chain.kind === 'whole') return choiceOf(catalogue, replay, { revision });
      firstGap ??= `after backup ${full.backupId} (revision ${full.revision}), revisions ${chain.from} to ${chain.to} are missing`;
    }
  }
  if (firstGap === undefined) return none(describeTooEarly(catalogue, `revision ${revision}`));
  const highest = Math.max(...incarnationsOf(catalogue).map((each) => highestKnownRevision(catalogue, each)));
  return none(
    revision > highest
      ? `revision ${revision} is newer than the backups, which end at revision ${highest}`
      : `revision ${revision} cannot be restored: ${firstGap}`,
  );
}

/** Translates the time into a revision, and replays the deltas up to it. */
function chooseTime(catalogue: Catalogue, at: string): ChoiceResult {
  const atMs = Date.parse(at);
  const incarnation = incarnationAt(catalogue, atMs);
  if (incarnation === undefined) return none(describeTooEarly(catalogue, at));
  const full = snapshotBefore(catalogue, incarnation, atMs);
  if (full === undefined) return none(`every full snapshot from before ${at} is damaged or missing`);

  const point = pointAt(catalogue, incarnation, atMs);
  const { revision } = point;
  // Suppose that the target is 12:00:30, and revision 40 is only known to have been current at 12:00:00. Revision 41 may
  // then be from before the target too. If its delta is missing, the restore would silently lack writes.
  const nextMayBeEarlier = !point.isExact && revision < highestKnownRevision(catalogue, incarnation);
  const { chain } = replayFrom(catalogue, full, { revision: nextMayBeEarlier ? revision + 1 : revision });
  if (chain.kind === 'gap') {
    return none(
      `${at} cannot be restored: after backup ${full.backupId} of ${full.contentAt}, revisions ${chain.from} to ${chain.to} are missing; ` +
        describeAroundGap(catalogue, incarnation, chain.last),
    );
  }

  const replayToTime = replayFrom(catalogue, full, { atMs });
  const choice = endsInUnmarkedDelta(replayToTime, atMs, revision)
    ? choiceOf(catalogue, replayToTime, { at: new Date(atMs).toISOString() })
    : choiceOf(catalogue, replayFrom(catalogue, full, { revision }), { revision });
  return { ...choice, coveredUntil: new Date(point.coveredMs).toISOString() };
}

/**
 * Whether the time falls into a delta of an earlier release, whose name does not say when each revision was written.
 * The worker then has to cut that delta by the times in its records. That is only done if the cut cannot lose
 * `knownRevision`, which is known to be from before the time.
 */
function endsInUnmarkedDelta({ full, chain }: Replay, atMs: number, knownRevision: number): boolean {
  const lastDelta = chain.segments.at(-1);
  if (lastDelta === undefined || lastDelta.marks !== undefined) return false;
  const revisionBeforeLastDelta = chain.segments.at(-2)?.last ?? full.revision;
  return closedAtMs(lastDelta) > atMs && revisionBeforeLastDelta >= knownRevision;
}

const wasTakenBy = ({ contentAt }: Backup, atMs: number): boolean => Date.parse(contentAt) <= atMs;

/** The incarnation that was current at the time. Damaged snapshots show that as well as usable ones. */
const incarnationAt = (catalogue: Catalogue, atMs: number): number | undefined =>
  incarnationsOf(catalogue).find((incarnation) =>
    catalogue.backups.some((backup) => backup.incarnation === incarnation && wasTakenBy(backup, atMs)),
  );

const snapshotBefore = (catalogue: Catalogue, incarnation: number, atMs: number): Backup | undefined =>
  preferredSnapshots(catalogue, incarnation).find((full) => wasTakenBy(full, atMs));

/** Damaged objects count too: they show that the revision existed. */
const highestKnownRevision = ({ backups, deltas }: Catalogue, incarnation: number): number =>
  [
    ...backups.filter((backup) => backup.incarnation === incarnation).map(({ revision }) => revision),
    ...(deltas[incarnation] ?? []).map(({ last }) => last),
  ].reduce((a, b) => Math.max(a, b), 0);

/** Names the nearest states that can be restored. */
function describeAroundGap(catalogue: Catalogue, incarnation: number, lastRevision: number): string {
  const currentUntil = new Date(coveredMs(marksIn(catalogue, incarnation), lastRevision)).toISOString();
  const before = `revision ${lastRevision} is the last one before them, and was current until ${currentUntil}`;
  const next = preferredSnapshots(catalogue, incarnation).findLast(({ revision }) => revision > lastRevision);
  return next === undefined
    ? before
    : `${before}; the backups resume with revision ${next.revision} at ${next.contentAt}`;
}

function describeTooEarly(catalogue: Catalogue, wanted: string): string {
  const oldest = usableSnapshots(catalogue).sort((a, b) => (a.contentAt < b.contentAt ? -1 : 1))[0];
  return oldest === undefined
    ? allDamaged
    : `${wanted} is outside the retained history: the oldest backup is ${oldest.backupId} of ${oldest.contentAt} (revision ${oldest.revision})`;
}

/**
 * The ranges of deltas that have to be listed before `chooseBackup` is called for this target. A tenant can have
 * millions of deltas, so the ranges are worked out from the full snapshots alone.
 */
export function spansFor(target: RequestedTarget, catalogue: Catalogue): DeltaSpan[] {
  switch (target.kind) {
    case 'backup':
      return [];
    case 'newest':
      return spansForNewest(catalogue);
    case 'revision':
      return spansForRevision(catalogue, target.revision);
    case 'time':
      return spansForTime(catalogue, target.at);
  }
}

function spansForNewest(catalogue: Catalogue): DeltaSpan[] {
  const choice = chooseNewest({ ...catalogue, deltas: {} });
  if (choice.kind === 'none') return [];
  const { incarnation } = choice.full;
  // Without its deltas, the preferred snapshot may have lost to a suspect one beyond the apparent gap. The listing has
  // to begin at the preferred one all the same.
  const preferred = snapshotUpTo(catalogue, incarnation, choice.full.revision) ?? choice.full;
  // Without deltas, there is a gap only if the restore has to end at a revision, and the gap then ends there too.
  return [{ incarnation, after: preferred.revision, upTo: choice.gap?.to }];
}

const spansForRevision = (catalogue: Catalogue, revision: number): DeltaSpan[] =>
  incarnationsOf(catalogue).flatMap((incarnation) => {
    const full = snapshotUpTo(catalogue, incarnation, revision);
    return full === undefined ? [] : [{ incarnation, after: full.revision, upTo: revision }];
  });

const snapshotUpTo = (catalogue: Catalogue, incarnation: number, revision: number): Backup | undefined =>
  preferredSnapshots(catalogue, incarnation).find((full) => full.revision <= revision);

/** From the snapshot before the time to the first one after it, or to the end if there is none. */
function spansForTime(catalogue: Catalogue, at: string): DeltaSpan[] {
  const atMs = Date.parse(at);
  const incarnation = incarnationAt(catalogue, atMs);
  if (incarnation === undefined) return [];
  const full = snapshotBefore(catalogue, incarnation, atMs);
  if (full === undefined) return [];
  const later = catalogue.backups.filter(
    (backup) => backup.incarnation === incarnation && backup.contentAt > at,
  );
  const upTo = Math.min(...later.map(({ revision }) => revision));
  return [{ incarnation, after: full.revision, upTo }];
}

/**
 * The part of a work order that drills and restores share.
 * @param version the version of the scratch etcd
 */
export function workOrderOf(
  { full, until, except }: Pick<Choice, 'full' | 'until' | 'except'>,
  cell: string,
  version: string,
): OrderWork['order'] {
  const { key, sha256, bytes, revision, bumpRevision, tenantId, incarnation } = full;
  return {
    etcdVersion: version,
    source: { kind: 'full', key, sha256, bytes, revision, ...(bumpRevision && { bumpRevision }) },
    deltas: { prefix: deltaPrefix(cell, tenantId, incarnation), ...(except && { except: [...except] }) },
    ...(until && { until }),
  };
}
