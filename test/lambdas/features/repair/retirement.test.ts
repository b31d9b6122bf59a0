import { expect, test } from 'vitest';
import { hourMs } from '../../../../contracts/lib/time-units.ts';
import { windowOpens } from '../../../../lambdas/features/1-cluster/operations/window.ts';
import { retirementsOf } from '../../../../lambdas/features/3-maintenance/repair/plan/retirement.ts';
import { formed, now } from '../../../fakes/sim/formed.ts';

const after = (hours: number) => new Date(now.getTime() + hours * hourMs);
const week = 7 * 24;
/** `now` is a Thursday at noon. */
const nightly = { days: ['fri', 'sat'], start: '02:00', minutes: 60 };

function retiring(hours: number, { name = 'maaaaaaaa', maintenanceWindow = undefined } = {}) {
  const { tenant } = formed([{ zone: 'a' }], { spec: maintenanceWindow && { maintenanceWindow } });
  const retirement = { noticedAt: now.toISOString(), date: after(hours).toISOString() };
  return { ...tenant, members: { [name]: { ...Object.values(tenant.members)[0], name, retirement } } };
}
const names = Array.from({ length: 3_000 }, (_, index) => `m${index.toString(36).padStart(8, '0')}`);
const startsOf = (hours: number, maintenanceWindow?) =>
  names.map((name) => retirementsOf(retiring(hours, { name, maintenanceWindow }), now)[0].startsAt);

test('the replacements of a fleet are spread evenly over the first three quarters of the notice', () => {
  const byDay = Map.groupBy(startsOf(8 * 24), (at) => Math.floor((at - now.getTime()) / (24 * hourMs)));
  expect([...byDay.keys()].sort()).toEqual([0, 1, 2, 3, 4, 5]);
  for (const { length } of byDay.values()) expect(Math.abs(length - 500)).toBeLessThan(100);
});

test('a member is replaced in the maintenance window, and all windows in time are used', () => {
  const starts = startsOf(week, nightly).map((at) => new Date(at));
  expect(starts.filter((at) => windowOpens(nightly, at) !== undefined)).toEqual([]);
  expect(new Set(starts.map((at) => at.getUTCDay()))).toEqual(new Set([5, 6]));
});

test('a window that opens too late is not waited for', () => {
  expect(Math.max(...startsOf(12, nightly))).toBeLessThanOrEqual(after(9).getTime());
});

test('a replacement that has missed its window waits for the next one, but not for one that comes too late', () => {
  const name = names[startsOf(week, nightly).findIndex((at) => at < after(24).getTime())];
  const isDueAfter = (hours: number) =>
    retirementsOf(retiring(week, { name, maintenanceWindow: nightly }), after(hours))[0].isDue;
  expect([1, 20, 38.5, 45].map(isDueAfter)).toEqual([false, false, true, true]);
});

test('in the last hour before its date a retirement is overdue', () => {
  expect(retirementsOf(retiring(0.5), now)).toMatchObject([{ isDue: true, isOverdue: true }]);
  expect(retirementsOf(retiring(week), now)).toMatchObject([{ isOverdue: false }]);
});
