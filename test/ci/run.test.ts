import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';

/** A copy of .ci/run, whose programs only note their command line, and fail if it contains $FAILING. */
let folder: string;
const stub = `#!/bin/sh
line="\${0##*/} $*"
echo "$line" >>commands
case "$line" in *"$FAILING"*) exit 1 ;; *closing-line*) echo 'closing line' ;; 'npm test') mkdir -p .cache/test-results ;; esac
`;

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'nanny-ci-'));
  cpSync(join(import.meta.dirname, '../../.ci/run'), join(folder, '.ci/run'));
  for (const program of ['bin/npm', 'bin/node', 'bin/biome', 'bin/tsc', '.ci/setup', '.ci/haproxy']) {
    mkdirSync(dirname(join(folder, program)), { recursive: true });
    writeFileSync(join(folder, program), stub, { mode: 0o755 });
  }
});
afterAll(() => rmSync(folder, { recursive: true }));

function run(args: string[], FAILING = 'nothing') {
  writeFileSync(join(folder, 'commands'), '');
  const env = { PATH: `${folder}/bin:/usr/bin:/bin`, FAILING };
  const result = spawnSync('bash', ['.ci/run', ...args], { cwd: folder, env, encoding: 'utf8' });
  return { ...result, commands: readFileSync(join(folder, 'commands'), 'utf8').split('\n').filter(Boolean) };
}

test('a run has the checks and the quick tests, and tells the jobs how much time those have used', () => {
  const { status, stdout, commands } = run(['--base', 'v1']);
  expect([status, stdout.split('\n').at(-2)]).toEqual([0, 'closing line']);
  expect(commands.slice(3, -1)).toEqual([
    'biome check --error-on-warnings .',
    'tsc --noEmit',
    'tsc --noEmit -p console',
    'npm test',
    expect.stringMatching(/^npm run ci -- --spent \d+ --base v1$/),
  ]);
});

test.for(['npm ci', 'biome check', '-p console', 'npm test', 'npm run ci'])(
  'the run fails if "%s" does',
  (command) => {
    expect(run([], command)).toMatchObject({ status: 1, stdout: expect.stringContaining(': FAILED') });
  },
);

test('the run fails if no test has run', () => {
  expect(run([], 'closing-line').status).toBe(1);
});
