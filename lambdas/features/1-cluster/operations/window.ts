import { dayMs } from '../../../../contracts/lib/time-units.ts';
import type { TenantSpec } from '../../../../contracts/spec/spec.ts';

type Window = NonNullable<TenantSpec['maintenanceWindow']>;

const days = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'] as const;

/**
 * When disruptive work may begin: undefined means now, otherwise the start of the next window. A window may extend past
 * midnight; its day is the one on which it starts. All times are UTC.
 */
export function windowOpens(window: Window | undefined, now: Date): Date | undefined {
  if (window === undefined) return undefined;
  const at = now.getTime();
  // Eight days include every day of the week.
  const [next] = openPeriods(window, at, at + 8 * dayMs);
  if (next === undefined) throw new RangeError('a maintenance window needs a day');
  return next[0] > at ? new Date(next[0]) : undefined;
}

/** The periods between two times in which the window is open, as start and end in ms. */
export function openPeriods(window: Window, from: number, to: number): [number, number][] {
  const periods: [number, number][] = [];
  // The loop begins a day early, because the window of that day may extend past midnight.
  for (let midnight = Math.floor(from / dayMs - 1) * dayMs; midnight < to; midnight += dayMs) {
    const [hours, minutes] = window.start.split(':').map(Number) as [number, number];
    const start = midnight + (hours * 60 + minutes) * 60_000;
    const end = start + window.minutes * 60_000;
    if (window.days.includes(days[new Date(start).getUTCDay()]!) && end > from && start < to)
      periods.push([Math.max(start, from), Math.min(end, to)]);
  }
  return periods;
}
