// Translates between times and revisions, for a restore to a point in time.
//
// etcd does not record when a revision was written, so the backups carry *time marks*. A mark makes two statements.
// For example, { revision: 40, reachedAt: 12:00:01, currentAt: 12:00:03 } says:
//
// - Every write up to revision 40 began before 12:00:01, so a restore to that time or later may include them.
// - No write beyond revision 40 was acknowledged before 12:00:03, so revision 40 is complete up to that time.

import type { Backup } from '../../../../../contracts/api/backups/backup.ts';
import type { Catalogue } from '../../../../../contracts/api/backups/catalogue.ts';
import { closedAtMs } from '../../../../../contracts/backup/chain.ts';
import { type DeltaRef, marksOf } from '../../../../../contracts/backup/keys.ts';
import {
  restoreToleranceMs,
  type TimeMark,
  withoutTimesIn,
} from '../../../../../contracts/backup/time-marks.ts';
import type { StreamGap } from '../../../../../contracts/wire/stream-gap.ts';

/** The values with which a mark makes only one of its two statements. */
const unknownReachedAt = Number.POSITIVE_INFINITY;
const unknownCurrentAt = 0;

/** A delta is closed every 5 s. One that follows sooner shows that changes were waiting to be shipped. */
const backlogMs = 4_000;

export const later = (a: string, b: string): string => (Date.parse(a) > Date.parse(b) ? a : b);

/** Everything that the catalogue says about when the revisions of an incarnation were current. */
export function marksIn(
  catalogue: Catalogue,
  incarnation: number,
  deltas: readonly DeltaRef[] = catalogue.deltas[incarnation] ?? [],
): TimeMark[] {
  const { backups, clockCorrections = [], gaps = [] } = catalogue;
  return [
    ...backups.filter((backup) => backup.incarnation === incarnation).map(markOfSnapshot),
    ...withoutTimesIn(clockCorrections, deltas.flatMap(marksOf)),
    ...marksFromClosingTimes(deltas.filter(({ marks }) => marks === undefined)),
    ...marksOfStream(catalogue, incarnation),
    ...withoutTimesIn(clockCorrections, gaps.map(markBeforeGap)),
  ];
}

/** A snapshot holds every write from before it was started, and none from after its first bytes arrived. */
const markOfSnapshot = ({ revision, startedAt, contentAt }: Backup): TimeMark => ({
  revision,
  reachedAt: Date.parse(contentAt),
  currentAt: Date.parse(startedAt),
});

/**
 * A delta of an earlier release has no marks, only the time at which it was closed. Its last revision was current then,
 * unless further changes were already waiting.
 */
function marksFromClosingTimes(deltas: readonly DeltaRef[]): TimeMark[] {
  const sorted = inClosingOrder(deltas);
  return sorted.map((delta, index) => {
    const closedAt = closedAtMs(delta);
    const next = sorted[index + 1];
    const hadBacklog = next !== undefined && closedAtMs(next) - closedAt < backlogMs;
    return { revision: delta.last, reachedAt: closedAt, currentAt: hadBacklog ? unknownCurrentAt : closedAt };
  });
}

/** An idle cluster ships no deltas. The stream's recorded progress shows how long its last revision stayed current. */
function marksOfStream({ current }: Catalogue, incarnation: number): TimeMark[] {
  if (current?.incarnation !== incarnation) return [];
  return [{ revision: current.revision, reachedAt: unknownReachedAt, currentAt: Date.parse(current.at) }];
}

/** The recorded progress at a break. It stands in for a closing delta that is missing, as in backups of release 0.7. */
const markBeforeGap = ({ afterRevision, since }: StreamGap): TimeMark => ({
  revision: afterRevision,
  reachedAt: unknownReachedAt,
  currentAt: Date.parse(since),
});

/** A delta's ID is a ULID, which begins with the time at which it was closed. */
const inClosingOrder = (deltas: readonly DeltaRef[]): DeltaRef[] =>
  deltas.toSorted((a, b) => (a.id < b.id ? -1 : 1));

/** The state at `revision` has every write that was acknowledged before this time. */
export const coveredMs = (marks: readonly TimeMark[], revision: number): number =>
  marks.reduce((ms, mark) => (mark.revision <= revision ? Math.max(ms, mark.currentAt) : ms), 0);

export interface PointInTime {
  /** The highest revision that is known to have begun before the time. */
  readonly revision: number;
  /** The revision has every write that was acknowledged before this. Never later than the requested time. */
  readonly coveredMs: number;
  /** Whether `coveredMs` is within `restoreToleranceMs` of the requested time. */
  readonly isExact: boolean;
}

/**
 * The revision that a restore to a time delivers. Marks that are shipped later are used only if the earlier ones are not
 * precise enough, so the same request keeps giving the same revision.
 */
export function pointAt(catalogue: Catalogue, incarnation: number, atMs: number): PointInTime {
  const deltas = inClosingOrder(catalogue.deltas[incarnation] ?? []);
  const firstBeyondTime = deltas.findIndex((delta) =>
    marksOf(delta).some((mark) => Math.max(mark.reachedAt, mark.currentAt) > atMs),
  );
  if (firstBeyondTime >= 0) {
    const earlyDeltas = deltas.slice(0, firstBeyondTime + 1);
    const point = pointByMarks(marksIn(catalogue, incarnation, earlyDeltas), atMs);
    if (point.isExact) return point;
  }
  return pointByMarks(marksIn(catalogue, incarnation, deltas), atMs);
}

function pointByMarks(marks: readonly TimeMark[], atMs: number): PointInTime {
  const revision = marks
    .filter(({ reachedAt }) => reachedAt <= atMs)
    .reduce((highest, mark) => Math.max(highest, mark.revision), 0);
  const covered = Math.min(atMs, coveredMs(marks, revision));
  return { revision, coveredMs: covered, isExact: atMs - covered <= restoreToleranceMs };
}
