import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type SuiteResult, verdictOf } from './results.ts';

/** The seconds that each suite takes with all of its cases. Shards are balanced by them. */
const durationsFile = join(import.meta.dirname, '../durations.json');

export const readDurations = (file = durationsFile): Record<string, number> =>
  JSON.parse(readFileSync(file, 'utf8'));

/** Of the suites that passed at the first attempt. */
export const durationsOf = (results: readonly SuiteResult[]): Record<string, number> =>
  Object.fromEntries(
    results
      .filter((result) => verdictOf(result) === 'passed')
      .map(({ name, attempts }) => [name, attempts[0]!.seconds]),
  );

/** Replaces these durations, and keeps the others. */
export function recordDurations(measured: Readonly<Record<string, number>>, file = durationsFile): void {
  const durations = readDurations(file);
  for (const [name, seconds] of Object.entries(measured)) durations[name] = Math.ceil(seconds);
  writeFileSync(file, `${JSON.stringify(durations, Object.keys(durations).sort(), 2)}\n`);
}
