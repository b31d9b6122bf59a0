import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { repoDir } from '../cloud/cloud.ts';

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
  'leader-restarted': "The leader's container is killed, and ECS restarts it",
  'one-killed': "The leader's task is killed",
  'leader-silent': "The leader's host is silent",
  'two-stopped': 'Two of three tasks are stopped in order',
  'two-killed': 'Two of three tasks are killed, and their disks remain (new volumes)',
  'two-lost': 'Two of three tasks are lost with their disks',
  'all-stopped': 'All three tasks are stopped in order',
  'all-lost': 'All three tasks are lost with their disks',
  'only-stopped': "The only member's task is stopped in order",
  'only-killed': "The only member's task is killed (new volume)",
  'only-silent': "The only member's host is silent",
} as const;

export type GapRow = keyof typeof gapLabels;
export const gapRows = Object.keys(gapLabels) as GapRow[];

/** The rows of docs/reference/recovery-times.md. They are few, so that each release can measure all of them. */
export const publishedRows: readonly GapRow[] = [
  'defragmentation',
  'patch',
  'restore',
  'leader-stopped',
  'leader-restarted',
  'one-killed',
  'leader-silent',
  'two-killed',
  'all-lost',
  'only-killed',
];

export const isPlanned = (row: GapRow): boolean => row in plannedLabels;

/** On a silent host, the stall depends on the client's settings. These rows have clients with two kinds of them. */
export const isSilent = (row: GapRow): boolean => row.endsWith('-silent');

/** Each figure is that of the worst client. */
const clientFiguresSchema = z.object({
  /** The longest time without a successful write, or without a successful read. */
  longestGapMs: z.int(),
  /** A client had not returned when the run ended, so its stall was longer. */
  isUnfinished: z.literal(true).optional(),
  failed: z.int(),
  lostLeases: z.int(),
  /** Watches that ended with an error. */
  endedWatches: z.int().optional(),
  watchDelayMs: z.int(),
});

export type ClientFigures = z.infer<typeof clientFiguresSchema>;

/** One run of one row. */
const gapRunSchema = clientFiguresSchema.extend({
  at: z.iso.datetime(),
  machine: z.string(),
  database: z.string(),
  /** The clients with the recommended settings. The other figures do not include them. */
  recommended: clientFiguresSchema.optional(),
  /** The longest time in which no new connection could write. Planned work has no prober. */
  outageMs: z.int().optional(),
  /** When an operator was first asked. The benchmark approves at once. */
  askedMs: z.int().optional(),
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

export const gapsFile = join(repoDir, '.cache', 'recovery-times', 'client-gaps.json');

export const readGaps = (): GapResults =>
  existsSync(gapsFile) ? gapResultsSchema.parse(JSON.parse(readFileSync(gapsFile, 'utf8'))) : {};

function writeGaps(results: GapResults): void {
  mkdirSync(dirname(gapsFile), { recursive: true });
  // Another benchmark may be reading the file.
  const draft = `${gapsFile}.${process.pid}`;
  writeFileSync(draft, `${JSON.stringify(results, null, 2)}\n`);
  renameSync(draft, gapsFile);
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

const gapColumns = [
  'Longest stall',
  'Served again after',
  'Failed requests',
  'Lost leases',
  'Ended watches',
  'Watch delay',
  'Lost writes',
  'Done after',
  'Runs',
] as const;

/** The lines of the table, in order. */
const gapLines = gapRows.flatMap((row) =>
  isSilent(row)
    ? [
        { row, label: `${gapLabels[row]}: default clients`, isRecommended: false },
        { row, label: `${gapLabels[row]}: recommended settings`, isRecommended: true },
      ]
    : [{ row, label: gapLabels[row], isRecommended: false }],
);

export interface GapLine {
  readonly label: string;
  /** By column. A figure that was not measured is undefined. */
  readonly cells: Readonly<Record<string, string | undefined>>;
  readonly runs: readonly GapRun[];
}

const countRange = (values: readonly number[]): string => rangeOf(values, String);

/** The range of a figure, if every run has it. */
function ifMeasured(values: readonly (number | undefined)[], range: (values: number[]) => string) {
  return values.every((value) => value !== undefined) ? range([...values]) : undefined;
}

function cellsOf(runs: readonly GapRun[], clients: readonly ClientFigures[]) {
  const outage = ifMeasured(
    runs.map(({ outageMs }) => outageMs),
    secondsRange,
  );
  const asked = runs.flatMap(({ askedMs }) => askedMs ?? []);
  const stall = secondsRange(clients.map(({ longestGapMs }) => longestGapMs));
  return {
    'Served again after':
      outage && asked.length > 0 ? `${outage} (asked after ${secondsRange(asked)})` : outage,
    'Longest stall': clients.some(({ isUnfinished }) => isUnfinished) ? `Over ${stall}` : stall,
    'Failed requests': countRange(clients.map(({ failed }) => failed)),
    'Lost leases': countRange(clients.map(({ lostLeases }) => lostLeases)),
    'Ended watches': ifMeasured(
      clients.map(({ endedWatches }) => endedWatches),
      countRange,
    ),
    'Watch delay': secondsRange(clients.map(({ watchDelayMs }) => watchDelayMs)),
    'Lost writes': countRange(runs.map(({ lost }) => lost)),
    'Done after': secondsRange(runs.map(({ repairMs }) => repairMs)),
    Runs: String(runs.length),
  } satisfies Record<(typeof gapColumns)[number], string | undefined>;
}

/** The lines of the measured rows, with the range over the runs of each. */
export const linesOf = (results: GapResults): GapLine[] =>
  gapLines.flatMap(({ row, label, isRecommended }) => {
    const runs = results[row] ?? [];
    const clients = isRecommended ? runs.flatMap(({ recommended }) => recommended ?? []) : runs;
    return clients.length === 0 ? [] : { label, cells: cellsOf(runs, clients), runs };
  });

export const markdownOf = (columns: readonly string[], lines: readonly Omit<GapLine, 'runs'>[]): string =>
  [
    ['Event', ...columns],
    ['---', ...columns.map(() => '---:')],
    ...lines.map(({ label, cells }) => [label, ...columns.map((column) => cells[column] ?? '–')]),
  ]
    .map((cells) => `| ${cells.join(' | ')} |`)
    .join('\n');

export const gapTable = (results: GapResults): string => markdownOf(gapColumns, linesOf(results));
