import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { cpus, totalmem } from 'node:os';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { repoDir } from '../cloud/cloud.ts';

export const recoveryRowSchema = z.object({
  topic: z.string(),
  scenario: z.string(),
  /** Settings of the spec that the times depend on, so that readers can compare them. */
  settings: z.string(),
  /** Fault → first mention of it on the timeline. */
  detectionMs: z.int(),
  /** From there → all members vote and serve again, as etcd itself says. */
  repairMs: z.int(),
  /** Longest time without an acknowledged write meanwhile. */
  longestGapMs: z.int(),
  /** Writes that failed twice. */
  failed: z.int(),
  /** Acknowledged writes that were not there at the end. */
  lost: z.int(),
  /** Acknowledged meanwhile. */
  writes: z.int(),
  at: z.iso.datetime(),
  machine: z.string(),
});

export type RecoveryRow = z.infer<typeof recoveryRowSchema>;

export const resultsFolder = join(repoDir, '.cache', 'recovery-times');
const fileOf = (topic: string, scenario: string): string =>
  join(resultsFolder, `${topic}-${scenario.toLowerCase().replaceAll(/[^a-z0-9]+/g, '-')}.json`);

export const thisMachine = (): string => {
  const [first] = cpus();
  return `${cpus().length} × ${first?.model.trim() ?? 'unknown processor'}, ${Math.round(totalmem() / 2 ** 30)} GiB`;
};

/** Measurements from before this time were not made with the current release. */
export const currentSince = '2027-01-08T18:00:00.000Z';

/** Where, when and how these rows were measured. */
export function measuredOn(
  rows: readonly { readonly at: string; readonly machine: string }[],
  command: string,
): string {
  const days = [...new Set(rows.map(({ at }) => at.slice(0, 10)))].sort();
  const machines = [...new Set(rows.map(({ machine }) => machine))];
  const measured = `Measured ${days.join(', ')} on ${machines.join('; ')} with \`${command}\`.`;
  return rows.some(({ at }) => at < currentSince)
    ? `${measured}\n**These times are from an earlier release. The current release may differ.**`
    : measured;
}

export function saveRow(row: RecoveryRow): void {
  const file = fileOf(row.topic, row.scenario);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, `${JSON.stringify(row, null, 2)}\n`);
}

/** Undefined: it was never measured here. */
export function readRow(topic: string, scenario: string): RecoveryRow | undefined {
  let text: string;
  try {
    text = readFileSync(fileOf(topic, scenario), 'utf8');
  } catch {
    return undefined;
  }
  return recoveryRowSchema.parse(JSON.parse(text));
}

const seconds = (ms: number): string => `${(ms / 1000).toFixed(ms < 9_950 ? 2 : 1)} s`;

export const rowHeadings = [
  'Scenario',
  'Detection',
  'Repair',
  'Longest write gap',
  'Writes',
  'Failed',
  'Lost',
];

export const cellsOf = (row: RecoveryRow): string[] => [
  `${row.scenario}${row.settings === '' ? '' : ` (${row.settings})`}`,
  seconds(row.detectionMs),
  seconds(row.repairMs),
  seconds(row.longestGapMs),
  String(row.writes),
  String(row.failed),
  String(row.lost),
];
