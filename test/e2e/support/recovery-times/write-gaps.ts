import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { resultsFolder } from './row.ts';

const plannedLabels = {
  baseline: 'No event',
  snapshot: 'Full snapshot',
  drill: 'Restore drill',
  compaction: 'Compaction',
  defragmentation: 'Defragmentation',
  replacement: 'Replacement of the leader',
  retirement: 'Task retirement',
  revocation: 'Certificate revocation',
  'ca-added': 'CA rotation: the new CA is added',
  'ca-retired': 'CA rotation: the old CA is retired',
  scale: 'Scale to five members and back',
  resize: 'Resize',
  patch: 'Patch',
} as const;

/** The rows of `npm run bench -- write-gap`, in the order of the page, with the first column of each. */
export const gapLabels = {
  ...plannedLabels,
  restore: 'Restore in place',
  'leader-stopped': "The leader's task is stopped in order",
  'one-killed': "The leader's task is killed",
  'two-stopped': 'Two of three tasks are stopped in order',
  'two-killed': 'Two of three tasks are killed, and their disks remain',
  'two-lost': 'Two of three tasks are lost with their disks',
  'all-stopped': 'All three tasks are stopped in order',
  'all-lost': 'All three tasks are lost with their disks',
  'only-stopped': "The only member's task is stopped in order",
  'only-killed': "The only member's task is killed",
} as const;

export type GapRow = keyof typeof gapLabels;
export const gapRows = Object.keys(gapLabels) as GapRow[];
export const isPlanned = (row: GapRow): boolean => row in plannedLabels;

/** One run of one row. The figures of the clients are those of the worst one. */
const gapRunSchema = z.object({
  at: z.iso.datetime(),
  machine: z.string(),
  database: z.string(),
  /** The longest time without a successful write, or without a successful read. */
  longestGapMs: z.int(),
  failed: z.int(),
  lostLeases: z.int(),
  watchDelayMs: z.int(),
  /** From the event until all members vote and serve, and the operation or repair has ended. */
  repairMs: z.int(),
  /** Acknowledged writes of all clients that were missing at the end, except those that a restore was asked to discard. */
  lost: z.int(),
  /** Times count from the event. */
  breakdown: z.array(z.object({ atMs: z.int(), source: z.string(), text: z.string() })),
});

export type GapRun = z.infer<typeof gapRunSchema>;

const gapResultsSchema = z.partialRecord(z.enum(gapRows), z.array(gapRunSchema).min(1));
export type GapResults = z.infer<typeof gapResultsSchema>;

export const gapsFile = join(resultsFolder, 'client-gaps.json');

export const readGaps = (): GapResults =>
  existsSync(gapsFile) ? gapResultsSchema.parse(JSON.parse(readFileSync(gapsFile, 'utf8'))) : {};

function writeGaps(results: GapResults): void {
  mkdirSync(dirname(gapsFile), { recursive: true });
  writeFileSync(gapsFile, `${JSON.stringify(results, null, 2)}\n`);
}

/** Replaces the results of these rows, and keeps those of the others. */
export const saveGaps = (results: GapResults): void => writeGaps({ ...readGaps(), ...results });

export function forgetGaps(rows: readonly GapRow[]): void {
  const results = readGaps();
  for (const row of rows) delete results[row];
  writeGaps(results);
}

function rangeOf(values: readonly number[], format: (value: number) => string): string {
  const [least, most] = [format(Math.min(...values)), format(Math.max(...values))];
  return least === most ? least : `${least} to ${most}`;
}

export const secondsRange = (ms: readonly number[]): string =>
  `${rangeOf(ms, (value) => (value / 1000).toFixed(value < 9_950 ? 1 : 0))} s`;

/** The measured rows as a Markdown table, with the range over the runs of each. */
export function gapTable(results: GapResults): string {
  const lines = gapRows.flatMap((row) => {
    const runs = results[row];
    if (runs === undefined) return [];
    const of = (field: 'longestGapMs' | 'failed' | 'lostLeases' | 'watchDelayMs' | 'repairMs' | 'lost') =>
      runs.map((run) => run[field]);
    const cells = [
      secondsRange(of('longestGapMs')),
      rangeOf(of('failed'), String),
      rangeOf(of('lostLeases'), String),
      secondsRange(of('watchDelayMs')),
      rangeOf(of('lost'), String),
      secondsRange(of('repairMs')),
    ];
    return `| ${[gapLabels[row], ...cells, runs.length].join(' | ')} |`;
  });
  return [
    '| Event | Longest stall | Failed requests | Lost leases | Watch delay | Lost writes | Done after | Runs |',
    '| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: |',
    ...lines,
  ].join('\n');
}
