import { describe, expect, test } from 'vitest';
import { backupChartOf, describeBackupLag, positionOf, ticksOf } from '../../console/model/backup-chart.ts';
import { hourMs } from '../../contracts/lib/time-units.ts';
import { backupList } from './documents.ts';

const list = backupList('acme');
const now = Date.now();

describe('the backup chart', () => {
  test('shows the restorable range, and which snapshots are verified or damaged', () => {
    const chart = backupChartOf(list, now);
    expect(chart.points).toHaveLength(24);
    expect(chart.points.map(({ is }) => is).filter((is) => is !== 'unverified')).toEqual([
      'damaged',
      'verified',
    ]);
    expect(chart.from).toBeLessThan(chart.points[0]!.at);
    expect(positionOf(chart, chart.to)).toBe(1);
    expect(positionOf(chart, chart.from - 1)).toBe(0);
  });

  test('can be limited to the last hour', () => {
    const chart = backupChartOf(list, now, 1);
    expect(chart.points).toHaveLength(1);
    expect(chart.to - chart.from).toBe(hourMs);
  });

  test('can be drawn before the first backup', () => {
    const chart = backupChartOf({ ...list, backups: [], restorable: null }, now);
    expect(chart.to).toBeGreaterThan(chart.from);
  });

  test.each([1, 24, undefined])('has a few round ticks (%s h)', (hours) => {
    const chart = backupChartOf(list, now, hours);
    const ticks = ticksOf(chart, 8);
    expect(ticks.length).toBeGreaterThan(1);
    expect(ticks.length).toBeLessThanOrEqual(9);
    for (const tick of ticks) expect(new Date(tick).getSeconds()).toBe(0);
  });
});

test('the chart shows the gaps that the API reports', () => {
  const [from, to] = [now - 3 * hourMs, now - 2 * hourMs];
  const [since, until] = [new Date(from).toISOString(), new Date(to).toISOString()];
  const gaps = [{ cause: 'missing' as const, afterRevision: 7, since, until }];
  expect(backupChartOf({ ...list, gaps }, now).gaps).toEqual([{ from, to }]);
});

test('the backup lag is shown as an upper bound with the time of its measurement', () => {
  const rpoAt = new Date(now - 240_000).toISOString();
  const text = describeBackupLag({ ...list, rpoSeconds: 20, rpoAt }, now);
  expect(text).toMatch(/^At the last check \(4 min ago\), backups were at most 20 s behind/);
  expect(text).toContain('grows under heavy load');
  expect(describeBackupLag({ ...list, rpoSeconds: null, rpoAt: null }, now)).toBeUndefined();
});
