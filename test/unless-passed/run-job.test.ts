import { appendFileSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { jobs } from './jobs.ts';
import { runUnlessPassed } from './run-job.ts';

const files = {
  'main.mjs': "import { code } from './imported.mjs'; process.exitCode = code;",
  'imported.mjs': 'export const code = 0;',
  'worker.mjs': '',
  'read.txt': '',
  'version.txt': '1',
  'unrelated.txt': '',
};
let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'nanny-job-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
});

async function run(...args) {
  const tools = [['cat', join(folder, 'version.txt')]];
  const job = { command: ['main.mjs', ...args], starts: ['worker.mjs'], reads: ['read.txt'], tools };
  const { passed, passedAt } = await runUnlessPassed(folder, job, join(folder, 'records'));
  return passedAt ? 'skipped' : passed ? 'passed' : 'failed';
}

test('a job that has passed is skipped, unless it gets other arguments', async () => {
  expect(await run()).toBe('passed');
  appendFileSync(join(folder, 'unrelated.txt'), '\n');
  expect([await run(), await run('--more')]).toEqual(['skipped', 'passed']);
});

test.for(['imported.mjs', 'worker.mjs', 'read.txt', 'version.txt'])(
  'a job runs again after a change to %s',
  async (file) => {
    await run();
    appendFileSync(join(folder, file), '\n');
    expect(await run()).toBe('passed');
  },
);

test('a job that has failed runs again', async () => {
  writeFileSync(join(folder, 'imported.mjs'), 'export const code = 1;');
  expect([await run(), await run()]).toEqual(['failed', 'failed']);
});

test('every input that a job of CI lists exists', () => {
  const listed = Object.values(jobs).flatMap(({ command, starts = [], reads }) => [
    command[0],
    ...starts,
    ...reads,
  ]);
  expect(listed.filter((path) => !existsSync(join(import.meta.dirname, '../..', path)))).toEqual([]);
});
