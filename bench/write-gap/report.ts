import type { GapRow, GapRun } from '../../test/e2e/support/recovery-times/write-gaps.ts';

const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;

export const describeMark = ({ atMs, source, text }: GapRun['breakdown'][number]): string =>
  `  ${seconds(atMs).padStart(9)}  ${source.padEnd(9)}  ${text}`;

/** One run of a row, with its breakdown. */
export const describeRun = (row: GapRow, run: GapRun): string =>
  [
    `${row}: longest stall ${seconds(run.longestGapMs)}, ${run.failed} failed requests, ${run.lostLeases} lost leases, ` +
      `watch delay ${seconds(run.watchDelayMs)}, ${run.lost} lost writes, done after ${seconds(run.repairMs)}`,
    ...run.breakdown.map(describeMark),
    '',
  ].join('\n');
