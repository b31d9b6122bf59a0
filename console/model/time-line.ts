import { relativeTime, shortTime } from '../../lambdas/text/spans.ts';
import { plural } from './time.ts';
import type { Backup, BackupList } from './types.ts';

/** A full backup on the line of time. */
export interface Point {
  readonly at: number;
  readonly backupId: string;
  readonly is: 'proven' | 'plain' | 'doubted' | 'damaged';
  readonly says: string;
}

export interface TimeLine {
  readonly from: number;
  readonly to: number;
  /** Every second of this range can be restored. */
  readonly restorable: { readonly from: number; readonly to: number } | undefined;
  /** Periods within `restorable` to which no restore is possible. */
  readonly gaps: readonly { readonly from: number; readonly to: number }[];
  readonly points: readonly Point[];
}

const minuteMs = 60_000;

function pointOf(backup: Backup): Point {
  const { backupId, contentAt, revision, reason, proof, damaged } = backup;
  const doubted = backup.mismatch ?? backup.doubted;
  const at = Date.parse(contentAt);
  const what = `Full backup (${reason}), revision ${revision}`;
  if (damaged) return { at, backupId, is: 'damaged', says: `${what}. Damaged: ${damaged.problem}` };
  if (doubted) return { at, backupId, is: 'doubted', says: `${what}. In doubt: ${doubted.problem}` };
  if (!proof) return { at, backupId, is: 'plain', says: what };
  return { at, backupId, is: 'proven', says: `${what}. Restored and compared: ${plural(proof.keys, 'key')}` };
}

/** @param hours how far back; undefined: to the oldest backup */
export function timeLineOf(list: BackupList, now: number, hours?: number): TimeLine {
  const points = list.backups.map(pointOf).sort((a, b) => a.at - b.at);
  const restorable = list.restorable && {
    from: Date.parse(list.restorable.from),
    to: Math.max(Date.parse(list.restorable.from), Date.parse(list.restorable.until)),
  };
  const oldest = Math.min(now - 10 * minuteMs, points[0]?.at ?? now, restorable?.from ?? now);
  const from = hours === undefined ? oldest - (now - oldest) * 0.03 : now - hours * 60 * minuteMs;
  return {
    from,
    to: now,
    restorable: restorable ?? undefined,
    gaps: (list.gaps ?? []).map(({ since, until }) => ({ from: Date.parse(since), to: Date.parse(until) })),
    points: points.filter(({ at }) => at >= from),
  };
}

/** Where a time is on the line, from 0 to 1. */
export const placeOf = ({ from, to }: Pick<TimeLine, 'from' | 'to'>, at: number): number =>
  Math.min(1, Math.max(0, (at - from) / (to - from)));

const steps = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1_440, 2_880, 10_080].map(
  (minutes) => minutes * minuteMs,
);

/** Round times to write below the line, `most` at most. */
export function ticksOf({ from, to }: Pick<TimeLine, 'from' | 'to'>, most: number): number[] {
  const step = steps.find((each) => (to - from) / each <= most) ?? steps.at(-1)!;
  const zone = new Date(to).getTimezoneOffset() * minuteMs;
  const first = Math.ceil((from - zone) / step) * step + zone;
  return Array.from(
    { length: Math.max(0, Math.floor((to - first) / step) + 1) },
    (_, index) => first + index * step,
  );
}

export interface Moment {
  readonly isPossible: boolean;
  readonly says: string;
}

/** Whether a moment can be restored, as far as the list of backups tells. The API is asked for the rest later. */
export function momentOf({ restorable, gaps, points }: TimeLine, at: number, now: number): Moment {
  if (at > now) return { isPossible: false, says: 'This moment is in the future.' };
  if (gaps.some(({ from, to }) => at > from && at < to))
    return {
      isPossible: true,
      says: 'This moment is in a gap of the backups: a restore is refused or ends earlier.',
    };
  if (restorable && at >= restorable.from && at <= restorable.to)
    return { isPossible: true, says: 'This second can be restored.' };
  const before = points.findLast((point) => point.at <= at && point.is !== 'damaged');
  if (restorable && at > restorable.to)
    return {
      isPossible: true,
      says: `Changes of the last ${shortTime(at - restorable.to)} are not in S3 yet: the restore ends before them.`,
    };
  if (!before) return { isPossible: false, says: 'There is no backup from that time.' };
  return {
    isPossible: true,
    says: `For this moment there is only the full backup of ${relativeTime(new Date(before.at).toISOString(), now)}.`,
  };
}
