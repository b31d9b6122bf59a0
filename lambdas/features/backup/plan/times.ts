import { closedAtMs } from '../../../../contracts/backup/chain.ts';
import { type DeltaRef, marksOf } from '../../../../contracts/backup/keys.ts';
import {
  restoreToleranceMs,
  type TimeMark,
  withoutTimesIn,
} from '../../../../contracts/backup/time-marks.ts';
import type { Catalogue } from '../../../observe/observation.ts';

/** A delta is closed every 5 s. One that follows sooner shows that changes were waiting to be shipped. */
const backlogMs = 4_000;

export const later = (a: string, b: string): string => (Date.parse(a) > Date.parse(b) ? a : b);

/** Everything that the catalogue says about when the revisions of an incarnation were current. */
export function marksIn(
  { backups, deltas: all, current, clockCorrections = [] }: Catalogue,
  incarnation: number,
  deltas: readonly DeltaRef[] = all[incarnation] ?? [],
): TimeMark[] {
  const unmarked = deltas.filter(({ marks }) => marks === undefined).sort((a, b) => (a.id < b.id ? -1 : 1));
  return [
    ...backups
      .filter((backup) => backup.incarnation === incarnation)
      .map(({ revision, startedAt, contentAt }) => ({
        revision,
        reachedAt: Date.parse(contentAt),
        currentAt: Date.parse(startedAt),
      })),
    ...withoutTimesIn(clockCorrections, deltas.flatMap(marksOf)),
    // The name of a delta of an earlier release has only the time at which it was closed.
    ...unmarked.map((delta, n) => {
      const [reachedAt, next] = [closedAtMs(delta), unmarked[n + 1]];
      const hadBacklog = next !== undefined && closedAtMs(next) - reachedAt < backlogMs;
      return { revision: delta.last, reachedAt, currentAt: hadBacklog ? 0 : reachedAt };
    }),
    ...(current?.incarnation === incarnation
      ? [
          {
            revision: current.revision,
            reachedAt: Number.POSITIVE_INFINITY,
            currentAt: Date.parse(current.at),
          },
        ]
      : []),
  ];
}

/** The state at `revision` has every write that was acknowledged before this time. */
export const coveredMs = (marks: readonly TimeMark[], revision: number): number =>
  marks.reduce((ms, mark) => (mark.revision <= revision ? Math.max(ms, mark.currentAt) : ms), 0);

export interface PointInTime {
  /** The highest revision that is known to have begun before the time. */
  readonly revision: number;
  /** See `coveredMs`. Never later than the time. */
  readonly coveredMs: number;
  /** Whether `coveredMs` is within the tolerance. */
  readonly isExact: boolean;
}

/**
 * The revision that a restore to a time delivers. Marks that are shipped later are used only if the earlier ones are not
 * precise enough, so the same request keeps giving the same revision.
 */
export function pointAt(catalogue: Catalogue, incarnation: number, atMs: number): PointInTime {
  const from = (deltas: readonly DeltaRef[]): PointInTime => {
    const marks = marksIn(catalogue, incarnation, deltas);
    const revision = marks.reduce((r, mark) => (mark.reachedAt <= atMs ? Math.max(r, mark.revision) : r), 0);
    const covered = Math.min(atMs, coveredMs(marks, revision));
    return { revision, coveredMs: covered, isExact: atMs - covered <= restoreToleranceMs };
  };
  const deltas = [...(catalogue.deltas[incarnation] ?? [])].sort((a, b) => (a.id < b.id ? -1 : 1));
  const passes = (delta: DeltaRef) =>
    marksOf(delta).some((mark) => Math.max(mark.reachedAt, mark.currentAt) > atMs);
  const end = deltas.findIndex(passes);
  const first = end < 0 ? undefined : from(deltas.slice(0, end + 1));
  return first?.isExact ? first : from(deltas);
}
