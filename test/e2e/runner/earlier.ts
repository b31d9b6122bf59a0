import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type SuiteResult, verdictOf } from './results.ts';
import { root } from './vitest.ts';

/** Results of earlier runs, for `--resume`. A result counts only for a run with the same `settings`. */
const folder = join(root, '.cache/e2e-results');
const fileOf = (name: string): string => join(folder, `${name}.json`);

export const testedCommit = (): string =>
  spawnSync('git', ['describe', '--always', '--dirty'], { cwd: root, encoding: 'utf8' }).stdout?.trim() ||
  'an unknown commit';

export function saveResult(result: SuiteResult, settings: string, commit: string): void {
  mkdirSync(folder, { recursive: true });
  writeFileSync(fileOf(result.name), JSON.stringify({ settings, result: { ...result, keptFrom: commit } }));
}

/** The last run of this suite, if it passed. */
function lastPass(name: string): { settings: string; result: SuiteResult } | undefined {
  if (!existsSync(fileOf(name))) return undefined;
  const saved = JSON.parse(readFileSync(fileOf(name), 'utf8'));
  return verdictOf(saved.result) === 'passed' ? saved : undefined;
}

export function earlierPass(name: string, settings: string): SuiteResult | undefined {
  const saved = lastPass(name);
  return saved?.settings === settings ? saved.result : undefined;
}

export const hasPassed = (name: string): boolean => lastPass(name) !== undefined;

/** Whether the last run of this suite had all of its cases, and passed. */
export function hasPassedInFull(name: string): boolean {
  const { thorough = false, pattern } = JSON.parse(lastPass(name)?.settings ?? '{}');
  return thorough && pattern === undefined;
}
