// Works out to which times the current cluster can be restored, for `nanny backup list` and the console.
//
// The period runs from the oldest full snapshot, or the start of the point-in-time window, to the end of the deltas
// after the newest snapshot. It can have gaps of three kinds:
//
// - The listing of the bucket shows that deltas between two snapshots are missing or damaged.
// - The deltas exist, but nothing says when their revisions were written (`untimed`).
// - The deltas were not listed, and the record or a manifest reports a gap among them.
//
// A gap in the record is only a report, because another member may have shipped the same revisions. Where the bucket
// was listed, the listing decides.

import { type Backup, beginningOf, isInitialState } from '../../../../../contracts/api/backups/backup.ts';
import { closedAtMs } from '../../../../../contracts/backup/chain.ts';
import { type DeltaRef, marksOf, readDeltaName } from '../../../../../contracts/backup/keys.ts';
import { holesIn, mergeMarks, type TimeMark } from '../../../../../contracts/backup/time-marks.ts';
import type { Period, StreamGap } from '../../../../../contracts/wire/stream-gap.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { lastOf } from '../catalogue/last.ts';
import { ofTenant } from './of-tenant.ts';
import { streamLateMs } from './stream-progress.ts';
import { coveredMs, later, marksIn } from './times.ts';
import { shippingMemberOf } from './turn.ts';

export interface Restorable {
  readonly from: string;
  readonly until: string;
  readonly revision: number;
  /** Periods between `from` and `until` to which no restore is possible, oldest first. */
  readonly gaps: StreamGap[];
}

type Revisions = Pick<DeltaRef, 'first' | 'last'>;

/** The current incarnation's deltas in the bucket. */
export interface ListedDeltas {
  readonly deltas: readonly DeltaRef[];
  /** The deltas of these revisions were not listed. They count as present, except for the gaps in the record. */
  readonly unlisted?: Revisions;
}

/** For a bucket that was not listed. */
export const nothingListed = (tenant: TenantRecord | undefined): ListedDeltas => ({
  deltas: [],
  unlisted: { first: 1, last: (tenant && shippingMemberOf(tenant)?.shippedRevision) ?? 0 },
});

/** What is known about the backups of the current incarnation. */
interface History {
  /** The usable full snapshots that members took, oldest first. */
  readonly snapshots: readonly Backup[];
  readonly damagedDeltas: readonly DeltaRef[];
  /** The unbroken ranges of revisions that the intact and the unlisted deltas hold. */
  readonly ranges: readonly Revisions[];
  readonly unlisted: Revisions | undefined;
  /** When which revision was current (times.ts). */
  readonly marks: readonly TimeMark[];
}

const iso = (ms: number): string => new Date(ms).toISOString();

/**
 * The period of the current incarnation that can be restored from the objects in the bucket.
 * @param backups those that the bucket lacks are marked as damaged
 */
export function restorableOf(
  tenant: TenantRecord,
  backups: readonly Backup[],
  listed: ListedDeltas,
  now: Date,
): Restorable | undefined {
  const { number } = tenant.incarnation;
  const ofIncarnation = backups.filter(({ incarnation }) => incarnation === number);
  const usable = ofIncarnation
    .filter(({ damaged }) => damaged === undefined)
    .sort((a, b) => a.revision - b.revision || a.contentAt.localeCompare(b.contentAt));
  const snapshots = usable.filter((backup) => !isInitialState(backup));
  const oldest = snapshots[0];
  const newest = snapshots.at(-1);
  if (oldest === undefined || newest === undefined || lastOf(tenant) === undefined) {
    // Until a member has taken a snapshot, only the state that the cluster began from can be restored.
    const initial = beginningOf(usable, number);
    return (
      initial && { from: initial.contentAt, until: initial.contentAt, revision: initial.revision, gaps: [] }
    );
  }

  const history = historyOf(tenant, ofIncarnation, snapshots, listed);
  const { revision, at: until } = endOfReplay(history, newest);
  const from = later(oldest.contentAt, windowStart(tenant, now));

  const broken = gapsBetweenSnapshots(history, now);
  const untimed = untimedGaps(tenant, history).filter((gap) => !broken.some((other) => overlaps(gap, other)));
  const gaps = [...broken, ...untimed, ...gapsAmongUnlisted(tenant, history, until)]
    .filter((gap) => overlaps(gap, { since: from, until }))
    .sort((a, b) => (a.since < b.since ? -1 : 1));
  // A hibernated tenant's last state may be older than the window.
  const endsBeforeWindow = until < from;
  return { from: endsBeforeWindow ? until : from, until, revision, gaps };
}

const windowStart = ({ spec }: TenantRecord, now: Date): string =>
  iso(now.getTime() - spec.backup.pointInTimeHours * 3_600_000);

/** Where the tenant's earlier clusters begin within the point-in-time window. Their deltas are not checked for gaps. */
export function earlierFromOf(
  tenant: TenantRecord,
  backups: readonly Backup[],
  current: Restorable,
  now: Date,
): string | undefined {
  const { firstIncarnation = 1, incarnation } = tenant;
  const [oldest] = backups
    .filter(
      (each) =>
        !each.damaged && each.incarnation >= firstIncarnation && each.incarnation < incarnation.number,
    )
    .map(({ contentAt }) => later(contentAt, windowStart(tenant, now)))
    .sort();
  return oldest !== undefined && oldest < current.from ? oldest : undefined;
}

function historyOf(
  tenant: TenantRecord,
  backups: readonly Backup[],
  snapshots: readonly Backup[],
  { deltas, unlisted }: ListedDeltas,
): History {
  const damagedDeltas = backups.flatMap(({ damagedSegments = [] }) =>
    damagedSegments.flatMap(({ key }) => readDeltaName(key, 0) ?? []),
  );
  const intact = deltas.filter(({ key }) => !damagedDeltas.some((damaged) => damaged.key === key));
  const ranges = unbrokenRanges(unlisted ? [...intact, unlisted] : intact);
  const catalogue = ofTenant({ backups, deltas: {}, objects: [] }, tenant);
  const marks = marksIn(catalogue, tenant.incarnation.number, deltas);
  return { snapshots, damagedDeltas, ranges, unlisted, marks };
}

/** Joins the ranges that touch or overlap: 1-5, 6-9 and 12-15 become 1-9 and 12-15. */
function unbrokenRanges(deltas: readonly Revisions[]): Revisions[] {
  const ranges: { first: number; last: number }[] = [];
  for (const { first, last } of deltas.toSorted((a, b) => a.first - b.first)) {
    const previous = ranges.at(-1);
    if (previous !== undefined && first <= previous.last + 1) previous.last = Math.max(previous.last, last);
    else ranges.push({ first, last });
  }
  return ranges;
}

/** The highest revision to which the deltas continue the snapshot without a gap. */
const lastReplayable = ({ ranges }: History, { revision }: Backup): number =>
  ranges.find((range) => holds(range, revision + 1))?.last ?? revision;

/** The last revision and the last time that a restore from this snapshot can reach. */
function endOfReplay(history: History, snapshot: Backup): { revision: number; at: string } {
  const revision = lastReplayable(history, snapshot);
  return { revision, at: later(snapshot.contentAt, iso(coveredMs(history.marks, revision))) };
}

/** The periods in which the deltas after one snapshot end before the next snapshot. */
function gapsBetweenSnapshots(history: History, now: Date): StreamGap[] {
  return history.snapshots.flatMap((snapshot, index): StreamGap[] => {
    const next = history.snapshots[index + 1];
    if (next === undefined || lastReplayable(history, snapshot) >= next.revision) return [];

    // The last deltas before a new snapshot may still be on their way, unless later ones have arrived.
    const isNextRecent = now.getTime() - Date.parse(next.contentAt) < streamLateMs;
    const hasDeltasAfterNext = lastReplayable(history, next) > next.revision;
    if (isNextRecent && !hasDeltasAfterNext) return [];

    const { revision: afterRevision, at: since } = endOfReplay(history, snapshot);
    if (since >= next.contentAt) return [];
    const isDamaged = history.damagedDeltas.some((delta) => holds(delta, afterRevision + 1));
    return [{ cause: isDamaged ? 'damaged' : 'missing', afterRevision, since, until: next.contentAt }];
  });
}

/** The periods without times: the shipping member's clock was wrong, or it reported that it has no times for them. */
function untimedGaps(tenant: TenantRecord, history: History): StreamGap[] {
  const { gaps = [], clockCorrections = [] } = tenant.backups ?? {};
  const ofWrongClock = clockCorrections.map(
    (period): StreamGap => ({ ...period, cause: 'untimed', afterRevision: 0 }),
  );
  const isOfWrongClock = (gap: Period) =>
    clockCorrections.some(({ since, until }) => since <= gap.since && gap.until <= until);
  // The gaps that are left out here are counted in `ofWrongClock` and in `gapsAmongUnlisted`.
  const reported = gaps.filter(
    (gap) => gap.cause === 'untimed' && !isAmongUnlisted(history, gap) && !isOfWrongClock(gap),
  );
  return stillUntimed([...ofWrongClock, ...reported], history.marks);
}

/** Where no listing can refute them, the gaps in the record and the marks of damage are believed. */
function gapsAmongUnlisted(tenant: TenantRecord, history: History, periodEnd: string): StreamGap[] {
  const recorded = tenant.backups?.gaps ?? [];
  const damaged = history.damagedDeltas.map((delta) => gapOfDamaged(delta, history.snapshots, periodEnd));
  return [...recorded, ...damaged].filter((gap) => isAmongUnlisted(history, gap));
}

const isAmongUnlisted = ({ unlisted }: History, { afterRevision }: StreamGap): boolean =>
  unlisted !== undefined && holds(unlisted, afterRevision + 1);

const holds = ({ first, last }: Revisions, revision: number): boolean =>
  first <= revision && revision <= last;

const overlaps = (a: Period, b: Period): boolean => a.until > b.since && a.since < b.until;

/**
 * Narrows each reported gap to the part for which the bucket has no time marks, or drops it. A member reports the times
 * that it lacks, but another member's deltas of the same revisions may have them.
 */
function stillUntimed(reported: readonly StreamGap[], marks: readonly TimeMark[]): StreamGap[] {
  if (reported.length === 0) return [];
  const holes = holesIn(mergeMarks(marks)).map(([before, after]) => ({
    afterRevision: before.revision,
    sinceMs: before.currentAt,
    untilMs: after.reachedAt,
  }));
  return reported.flatMap((gap) => {
    const sinceMs = Date.parse(gap.since);
    const untilMs = Date.parse(gap.until);
    const overlapping = holes.filter((hole) => hole.untilMs > sinceMs && hole.sinceMs < untilMs);
    const firstHole = overlapping[0];
    const lastHole = overlapping.at(-1);
    if (firstHole === undefined || lastHole === undefined) return [];
    return {
      ...gap,
      afterRevision: Math.max(gap.afterRevision, firstHole.afterRevision),
      since: iso(Math.max(sinceMs, firstHole.sinceMs)),
      until: iso(Math.min(untilMs, lastHole.untilMs)),
    };
  });
}

/** A damaged delta makes everything up to the next full snapshot unrestorable. */
function gapOfDamaged(delta: DeltaRef, snapshots: readonly Backup[], periodEnd: string): StreamGap {
  const previous = snapshots.findLast(({ revision }) => revision < delta.last);
  const next = snapshots.find(({ revision }) => revision >= delta.last);
  // The gap begins at the delta's first time mark. If that time is unknown (0), it has to be estimated.
  const markedMs = marksOf(delta)[0]?.currentAt ?? 0;
  const estimatedMs = previous ? Date.parse(previous.contentAt) : closedAtMs(delta);
  return {
    cause: 'damaged',
    afterRevision: delta.first - 1,
    since: iso(markedMs || estimatedMs),
    until: next?.contentAt ?? periodEnd,
  };
}
