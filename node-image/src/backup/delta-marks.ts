// etcd does not record when a revision was written, so each nanny reads the current revision twice a second. The result
// is a *time mark*: a revision, a time by which it was reached, and a time at which it was still current. A delta, which
// is an S3 object with a few seconds of changes, carries such marks in its name.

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
  /** This member's marks from revision `from` to `to`, and the nearest one on each side. */
  readonly own: (from: number, to: number) => TimeMark[];
  /** The same from the other members. Never rejects. */
  readonly ofPeers: (from: number, to: number) => Promise<TimeMark[]>;
}

/** A revision gets a mark of its own if the next one arrived at least this much later. */
const pauseMs = 100;
/** The times of a mark that says nothing: see `TimeMark`. */
const unknownTimes = { reachedAt: Number.POSITIVE_INFINITY, currentAt: 0 };

/**
 * Chooses the time marks that go into the name of a delta of these records. They let a restore find the revision for a
 * time. The first mark is for the revision before the records. The last one is for the last record, or for an earlier
 * one if the marks would not fit into one name; the delta then has to end there.
 * @param wrongClockPeriods times in these periods are not used, because this member's clock was later found to be wrong
 */
export async function marksFor(
  records: readonly Arrival[],
  sources: MarkSources,
  wrongClockPeriods: readonly Period[] = [],
): Promise<TimeMark[]> {
  const from = records[0]!.revision - 1;
  // `startMark` gives the delta its first mark, and `arrivalMarks` its last. Merging fills in their times from the other
  // marks.
  const startMark = { revision: from, ...unknownTimes };
  const arrivalMarks = withoutTimesIn(wrongClockPeriods, marksOfArrivals(records));
  return (await completed([startMark, ...arrivalMarks], sources)).slice(0, maxMarksPerDelta);
}

/**
 * The mark for the last revision of a broken change stream. It says until when that revision was current, which
 * otherwise the first mark of the next delta does.
 * @param known the mark as far as the stream's own progress shows it
 */
export async function closingMark(known: TimeMark, sources: MarkSources): Promise<TimeMark> {
  const unshipped = { ...known, revision: known.revision + 1 };
  const [mark] = await completed([known, unshipped], sources);
  return mark!;
}

/** Adds the members' marks to the known ones, from the first known revision to the last. */
async function completed(known: readonly TimeMark[], sources: MarkSources): Promise<TimeMark[]> {
  const from = known[0]!.revision;
  const to = known.at(-1)!.revision;
  const mergedWith = (marks: TimeMark[]) =>
    mergeMarks([...known, ...marks]).filter(({ revision }) => revision >= from && revision <= to);

  const ownMarks = sources.own(from, to);
  const withoutPeers = mergedWith(ownMarks);
  if (holesIn(withoutPeers).length === 0) return withoutPeers;

  // This member could not read for a while, for example while its etcd restarted. Another member may have marks for then.
  const withPeers = mergedWith([...ownMarks, ...(await sources.ofPeers(from, to))]);
  return isContradictory(withPeers) ? withoutPeers : withPeers;
}

/**
 * Marks for the last record and for each record before a pause. A revision began before the watch delivered it. While the
 * watch keeps up, this is the most precise limit. An arrival does not show that the revision was still current.
 */
function marksOfArrivals(records: readonly Arrival[]): TimeMark[] {
  const endsBurst = ({ seenAtMs }: Arrival, n: number): boolean => {
    const next = records[n + 1];
    return next === undefined || next.seenAtMs - seenAtMs >= pauseMs;
  };
  return records.filter(endsBurst).map(({ revision, seenAtMs }) => ({
    revision,
    // The clock rounds down to whole milliseconds, and this has to be an upper limit.
    reachedAt: seenAtMs + 1,
    currentAt: unknownTimes.currentAt,
  }));
}

/**
 * Whether a revision is said to be current well after the next one was reached: revision 7 at 12:00:05, although 8 was
 * reached by 12:00:01. One of the members' clocks is then wrong.
 */
const isContradictory = (merged: readonly TimeMark[]): boolean =>
  merged.slice(1).some(({ reachedAt }, n) => merged[n]!.currentAt - reachedAt > restoreToleranceMs);
