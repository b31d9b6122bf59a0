import {
  holesIn,
  maxMarksPerDelta,
  mergeMarks,
  restoreToleranceMs,
  type TimeMark,
  withoutTimesIn,
} from '../../../contracts/backup/time-marks.ts';
import type { Period } from '../../../contracts/wire/stream-gap.ts';
import type { Arrival } from './pending.ts';

export interface MarkSources {
  /** See `TimeLog.between`. */
  readonly own: (from: number, to: number) => TimeMark[];
  /** The same from the other members. Never rejects. */
  readonly ofPeers: (from: number, to: number) => Promise<TimeMark[]>;
}

/** A revision gets a mark of its own if the next one arrived at least this much later. */
const pauseMs = 100;

/**
 * The marks for a delta of these records. The first mark is for the revision before the records. The last one is for the
 * last record, or for an earlier one if the marks would not fit into one name; the delta then has to end there.
 */
export async function marksFor(
  records: readonly Arrival[],
  sources: MarkSources,
  corrections: readonly Period[] = [],
): Promise<TimeMark[]> {
  const [from, to] = [records[0]!.revision - 1, records.at(-1)!.revision];
  // A revision began before the watch delivered it. While the watch keeps up, this is the most precise limit.
  const delivered = records
    .filter(({ seenAtMs }, n) => (records[n + 1]?.seenAtMs ?? Number.POSITIVE_INFINITY) - seenAtMs >= pauseMs)
    .map(({ revision, seenAtMs }) => ({ revision, reachedAt: seenAtMs + 1, currentAt: 0 }));
  const start = { revision: from, reachedAt: Number.POSITIVE_INFINITY, currentAt: 0 };
  const within = (marks: TimeMark[]) =>
    mergeMarks([start, ...withoutTimesIn(corrections, delivered), ...marks]).filter(
      ({ revision }) => revision >= from && revision <= to,
    );
  const own = sources.own(from, to);
  const alone = within(own);
  const shared = holesIn(alone).length > 0 ? within([...own, ...(await sources.ofPeers(from, to))]) : alone;
  return (contradict(shared) ? alone : shared).slice(0, maxMarksPerDelta);
}

/** Whether a revision is said to be current well after the next one was reached. One of the clocks is then wrong. */
const contradict = (merged: readonly TimeMark[]): boolean =>
  merged.slice(1).some(({ reachedAt }, n) => merged[n]!.currentAt - reachedAt > restoreToleranceMs);
