import { relativeTime, shortTime } from '../../client/text/spans.ts';
import { minuteMs } from '../../contracts/lib/time-units.ts';
import { plural } from './time.ts';
import type { Backup, BackupList } from './types.ts';

/** A full snapshot on the chart. */
export interface Point {
  readonly at: number;
  readonly backupId: string;
  readonly is: 'verified' | 'unverified' | 'suspect' | 'damaged';
  readonly description: string;
}

export interface BackupChart {
  readonly from: number;
  readonly to: number;
  /** The range of the current cluster's change stream. */
  readonly restorable: { readonly from: number; readonly to: number } | undefined;
  /** Periods within `restorable` to which no restore is possible. */
  readonly gaps: readonly { readonly from: number; readonly to: number }[];
  readonly points: readonly Point[];
}

function pointOf(backup: Backup): Point {
  const { backupId, contentAt, revision, reason, proof, damaged } = backup;
  const suspicion = backup.mismatch ?? backup.doubted;
  const at = Date.parse(contentAt);
  const title = `Full snapshot (${reason}), revision ${revision}`;
  if (damaged) return { at, backupId, is: 'damaged', description: `${title}. Damaged: ${damaged.problem}` };
  if (suspicion)
    return { at, backupId, is: 'suspect', description: `${title}. Suspect: ${suspicion.problem}` };
  if (!proof) return { at, backupId, is: 'unverified', description: title };
  return { at, backupId, is: 'verified', description: `${title}. Verified: ${plural(proof.keys, 'key')}` };
}

/** @param hours the period to show; undefined shows all backups */
export function backupChartOf(list: BackupList, now: number, hours?: number): BackupChart {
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

/** The position of a time on the chart, from 0 to 1. */
export const positionOf = ({ from, to }: Pick<BackupChart, 'from' | 'to'>, at: number): number =>
  Math.min(1, Math.max(0, (at - from) / (to - from)));

const steps = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1_440, 2_880, 10_080].map(
  (minutes) => minutes * minuteMs,
);

/** At most `max` round times for the axis. */
export function ticksOf({ from, to }: Pick<BackupChart, 'from' | 'to'>, max: number): number[] {
  const step = steps.find((each) => (to - from) / each <= max) ?? steps.at(-1)!;
  const zone = new Date(to).getTimezoneOffset() * minuteMs;
  const first = Math.ceil((from - zone) / step) * step + zone;
  return Array.from(
    { length: Math.max(0, Math.floor((to - first) / step) + 1) },
    (_, index) => first + index * step,
  );
}

/** `rpoSeconds` is an upper bound that was measured at `rpoAt`. It is neither a guarantee nor the lag at this moment. */
export function describeBackupLag({ rpoSeconds, rpoAt }: BackupList, now: number): string | undefined {
  if (rpoSeconds === null || rpoAt === null) return undefined;
  return (
    `At the last check (${relativeTime(rpoAt, now)}), backups were at most ${shortTime(rpoSeconds * 1_000).replace('.0 ', ' ')} behind the cluster. ` +
    'If all members and their disks are lost at once, writes that are not in S3 yet are lost (the RPO). ' +
    'This lag is usually about 5 seconds, but it grows under heavy load and while S3 is unavailable.'
  );
}
