import type { Period } from '../wire/stream-gap.ts';

/**
 * etcd does not record when a revision was written. So every nanny makes a linearizable read twice a second and notes
 * the revision it gets. The result is a time mark. Both of its statements stay true however late the revision is shipped.
 * Times are milliseconds since 1970 by the control plane's clock.
 */
export interface TimeMark {
  readonly revision: number;
  /** Every write up to this revision began before this time. Infinity if unknown. */
  readonly reachedAt: number;
  /** Every write that was acknowledged before this time has at most this revision. 0 if unknown. */
  readonly currentAt: number;
}

/** A restore to a time may lack writes that were acknowledged this shortly before it. */
export const restoreToleranceMs = 1_000;

/** The marks are in the name of a delta, and an S3 key has at most 1,024 bytes. */
export const maxMarksPerDelta = 40;

/**
 * One mark per revision, in ascending order, each as precise as all the marks together allow: `reachedAt` also holds
 * for lower revisions, and `currentAt` for higher ones.
 */
export function mergeMarks(marks: readonly TimeMark[]): TimeMark[] {
  const merged: { revision: number; reachedAt: number; currentAt: number }[] = [];
  for (const { revision, reachedAt, currentAt } of [...marks].sort((a, b) => a.revision - b.revision)) {
    const before = merged.at(-1);
    const same = before?.revision === revision ? merged.pop() : undefined;
    merged.push({
      revision,
      reachedAt: Math.min(reachedAt, same?.reachedAt ?? reachedAt),
      currentAt: Math.max(currentAt, before?.currentAt ?? 0),
    });
  }
  for (let n = merged.length - 2; n >= 0; n -= 1) {
    merged[n]!.reachedAt = Math.min(merged[n]!.reachedAt, merged[n + 1]!.reachedAt);
  }
  return merged;
}

/** The marks without their times in periods with a wrong clock: each such time moves to the period's safe end. */
export const withoutTimesIn = (periods: readonly Period[], marks: TimeMark[]): TimeMark[] =>
  periods.reduce((rest, period) => {
    const [since, until] = [Date.parse(period.since), Date.parse(period.until)];
    const isWithin = (ms: number): boolean => since < ms && ms < until;
    return rest.map(({ revision, reachedAt, currentAt }) => ({
      revision,
      reachedAt: isWithin(reachedAt) ? until : reachedAt,
      currentAt: isWithin(currentAt) ? since : currentAt,
    }));
  }, marks);

/** The neighbours among merged marks that are too far apart for a restore to the times between them. */
export const holesIn = (merged: readonly TimeMark[]): (readonly [TimeMark, TimeMark])[] =>
  merged
    .slice(1)
    .flatMap((mark, n) =>
      mark.reachedAt - merged[n]!.currentAt > restoreToleranceMs ? [[merged[n]!, mark] as const] : [],
    );

/** Where the differences in an encoded list start: the revision before the delta, and the time in its ULID. */
export type MarkOrigin = Pick<TimeMark, 'revision' | 'reachedAt'>;

/** The format is described in docs/development/backup-format.md. Every mark needs a known `reachedAt`. */
export const encodeMarks = (marks: readonly TimeMark[], origin: MarkOrigin): string =>
  marks
    .map(({ revision, reachedAt, currentAt }, n) => {
      const before = marks[n - 1] ?? origin;
      const numbers = [revision - before.revision, reachedAt - before.reachedAt];
      if (currentAt > 0) numbers.push(currentAt - reachedAt);
      return numbers.map((number) => number.toString(36)).join('.');
    })
    .join('_');

export function decodeMarks(text: string, origin: MarkOrigin): TimeMark[] {
  let { revision, reachedAt } = origin;
  return text.split('_').map((mark) => {
    const [revisions = 0, ms = 0, current] = mark.split('.').map((number) => Number.parseInt(number, 36));
    revision += revisions;
    reachedAt += ms;
    return { revision, reachedAt, currentAt: current === undefined ? 0 : reachedAt + current };
  });
}
