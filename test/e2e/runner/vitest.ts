import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { JsonAssertionResult, JsonTestResults } from 'vitest/node';
import { fileOf, type Suite } from '../suites.ts';
import { readSuite, recordedSuites } from '../support/cloud/permissions.ts';
import { unprovoked } from '../support/cloud/provoked-denials.ts';
import type { Attempt } from './results.ts';
import { mayRepeat } from './retry.ts';

export const root = join(import.meta.dirname, '../../..');

/** Runs a command in a network namespace of its own, so that its containers' networks cannot collide with this machine's. */
export const inOwnNetwork = [
  'unshare',
  '--net',
  'sh',
  '-c',
  'PATH=$PATH:/usr/sbin ip link set lo up && exec "$@"',
  'sh',
];

/** Runs a command, and writes the seconds of its user and system time to the file in $0 (bash(1), TIMEFORMAT). */
const timed = (file: string) => [
  'bash',
  '-c',
  'TIMEFORMAT="%U %S"; { time "$@" 2>&3 3>&-; } 3>&2 2>"$0"',
  file,
];

function cpuSecondsIn(file: string): number {
  const times = existsSync(file) ? /([\d.,]+) ([\d.,]+)\n$/.exec(readFileSync(file, 'utf8')) : null;
  rmSync(file, { force: true });
  return (times?.slice(1) ?? []).reduce((sum, time) => sum + Number(time.replace(',', '.')), 0);
}

export interface VitestRun {
  readonly env: NodeJS.ProcessEnv;
  readonly pattern: string | undefined;
  readonly bail: boolean;
  /** Begins each line of output, so that two suites can be told apart. */
  readonly prefix: string;
}

/** Runs one suite in a process of its own. Its report stays in .cache/test-results for .ci/closing-line.mjs. */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
export async function runSuite(suite: Suite, { env, pattern, bail, prefix }: VitestRun): Promise<Attempt> {
  const { name } = suite;
  const reportFile = join(root, '.cache/test-results', `e2e-${name}.json`);
  rmSync(reportFile, { force: true });
  const logs = join(root, '.cache/e2e-logs', `${name}-${Date.now()}`);
  const begin = performance.now();
  const timesFile = join(tmpdir(), `nanny-e2e-${process.pid}-${name}.times`);
  const [program = '', ...args] = [
    ...timed(timesFile),
    ...(env.NANNY_E2E_RUNTIME === 'runc' ? inOwnNetwork : []),
    process.execPath,
  ];
  const child = spawn(
    program,
    [
      ...args,
      'node_modules/vitest/vitest.mjs',
      'run',
      '--config=test/e2e/vitest.config.ts',
      `--outputFile.json=${reportFile}`,
      ...(pattern === undefined ? [] : [`--testNamePattern=${pattern}`]),
      ...(bail ? ['--bail=1'] : []),
      fileOf(suite),
    ],
    { cwd: root, env: { ...env, NANNY_E2E_LOGS: logs }, stdio: ['ignore', 'pipe', 'pipe'] },
  );
  for (const input of [child.stdout, child.stderr])
    createInterface({ input }).on('line', (line) => console.log(`${prefix}${line}`));
  const [code, signal] = await once(child, 'exit');
  const seconds = (performance.now() - begin) / 1000;
  const report: JsonTestResults | undefined = existsSync(reportFile)
    ? JSON.parse(readFileSync(reportFile, 'utf8'))
    : undefined;
  const tests = report?.testResults.flatMap(({ assertionResults }) => assertionResults) ?? [];
  const failures = tests.filter(({ status }) => status === 'failed').map(describeFailure);
  const passed = report?.numPassedTests ?? 0;
  const skipped = tests.length - passed - failures.length;
  // A failed hook or an unhandled error fails no test.
  for (const { message } of report?.testResults ?? [])
    if (message) failures.push(`outside a test\n    ${message.replaceAll('\n', ' ').slice(0, 500)}`);
  if (failures.length === 0 && code !== 0)
    failures.push(`vitest ended with ${signal ?? `exit code ${code}`}`);
  if (failures.length === 0 && passed === 0) failures.push('no test ran');
  const refused = missingPermissions(name);
  if (failures.length + refused.length === 0) rmSync(logs, { recursive: true, force: true });
  else if (existsSync(logs)) console.log(`${prefix}The logs of etcd and the functions are in ${logs}`);
  return {
    passed,
    skipped,
    seconds,
    cpuSeconds: cpuSecondsIn(timesFile),
    failures: [...failures, ...refused],
    mayRepeat: refused.length === 0 && mayRepeat(suite, report),
  };
}

/** With the start of its error, because the end of the output is often all that remains of a run in CI. */
function describeFailure({ fullName, failureMessages }: JsonAssertionResult): string {
  const [first = '', ...rest] = failureMessages?.[0]?.split('\n') ?? [];
  const frame = rest.find((line) => line.includes(`${root}/test/`)) ?? '';
  // Vitest imports a test file by its URL, with a query.
  const place = frame.replace(`file://${root}/`, '').replace(/\?vitest=\d+/, '');
  return `${fullName}\n    ${first.slice(0, 500)}\n${place}`.trimEnd();
}

/** Calls that IAM refused although no test provoked it. */
function missingPermissions(name: string): string[] {
  if (!recordedSuites().includes(name)) return [];
  return unprovoked(name, readSuite(name).denials).map(
    ({ principal, action, resource }) =>
      `IAM refused ${action} on ${resource} to ${principal.slice(principal.lastIndexOf('/') + 1)}`,
  );
}
