import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type SuiteResult, verdictOf } from './results.ts';

/** The seconds that each suite takes with all of its cases. Shards are balanced by them. */
const durationsFile = join(import.meta.dirname, '../durations.json');

export const readDurations = (file = durationsFile): Record<string, number> =>
  JSON.parse(readFileSync(file, 'utf8'));

/** Replaces the durations of the suites that passed at the first attempt, and keeps the others. */
export function recordDurations(results: readonly SuiteResult[], file = durationsFile): void {
  const durations = readDurations(file);
  for (const result of results)
    if (verdictOf(result) === 'passed') durations[result.name] = Math.ceil(result.attempts[0]!.seconds);
  writeFileSync(file, `${JSON.stringify(durations, Object.keys(durations).sort(), 2)}\n`);
}
