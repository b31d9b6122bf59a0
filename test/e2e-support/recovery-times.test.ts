import { expect, test } from 'vitest';
import { createCounter } from '../e2e/support/load/figures.ts';
import { renderPage, unmeasuredRows } from '../e2e/support/recovery-times/page.ts';
import { slowTable } from '../e2e/support/recovery-times/slow-members.ts';
import {
  type GapResults,
  type GapRun,
  gapLabels,
  gapRows,
  publishedRows,
} from '../e2e/support/recovery-times/write-gaps.ts';

const run = (longestGapMs: number, lost: number): GapRun => ({
  ...{ at: '2026-11-22T15:00:00.000Z', machine: '4 × other, 8 GiB', database: '9 keys', breakdown: [] },
  ...{ longestGapMs, lost, repairMs: 61_000, failed: 3, lostLeases: 1, watchDelayMs: 400 },
});
const gaps: GapResults = Object.fromEntries(gapRows.map((name) => [name, [run(12_400, 2), run(8_260, 0)]]));

test('the page has the range of each published write gap and of no other, and says how it was measured', () => {
  const page = renderPage(gaps);
  expect(gapRows.filter((row) => page.includes(`| ${gapLabels[row]}`))).toEqual(publishedRows);
  expect(page).toContain('| Restore in place | 8.3 to 12 s | – | 1 | 0 to 2 | 61 s |');
  expect(page).toContain('Measured 2026-11-22 on 4 × other, 8 GiB with `npm run bench -- write-gap --row');
  expect(page).toContain('The tenant has 9 keys.\nRuns of each event: 2.');
});

test('a silent host has a line for each kind of client, with the question and an unfinished stall', () => {
  const measured = { ...run(90_000, 0), outageMs: 70_000, askedMs: 30_000 };
  const page = renderPage({
    ...gaps,
    'leader-silent': [{ ...measured, isUnfinished: true, recommended: run(74_000, 0) }],
  });
  expect(page).toContain('default clients | Over 90 s | 70 s (asked after 30 s) |');
  expect(page).toContain('recommended settings | 74 s | 70 s (asked after 30 s) |');
});

test('the page needs every published row, and no other', () => {
  const { restore: _restore, drill: _drill, ...some } = gaps;
  expect(unmeasuredRows(some)).toEqual(['restore']);
});

test('the benchmark shows each slow member beside plain etcd', () => {
  const relieved = { ...run(0, 0), managed: { normalMs: 12_000, failed: 1 }, plain: { failed: 9 } };
  expect(slowTable({ 'cut-follower': relieved })).toContain(
    '| The peer port is cut | follower |  | 12 s (1) | Over 60 s (9) |',
  );
});

test('a write gap counts before it ends, and a lap counts only its own part of the gap', () => {
  const counter = createCounter(0);
  counter.acknowledge(100);
  expect(counter.figures(700).longestGapMs).toBe(600);
  expect(counter.lap(1_000).longestGapMs).toBe(900);
  counter.acknowledge(1_200);
  expect(counter.lap(1_250)).toMatchObject({ longestGapMs: 200, acknowledged: 1 });
  expect(counter.figures(1_250)).toMatchObject({ longestGapMs: 1_100, acknowledged: 2 });
});

test('a lap reports only its own failures', () => {
  const counter = createCounter(0);
  counter.fail('a: no');
  expect(counter.lap(10).failures).toEqual(['a: no']);
  counter.fail('b: no');
  expect(counter.lap(20)).toMatchObject({ failures: ['b: no'], failed: 1 });
  expect(counter.failures).toEqual(['a: no', 'b: no']);
});
