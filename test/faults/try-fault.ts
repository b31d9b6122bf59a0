import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  closeSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { JsonTestResults } from 'vitest/node';
import { type Fault, isFastTest } from './catalog.ts';

const root = join(import.meta.dirname, '../..');
/** Programs, and builds that are named after their inputs, so a fault cannot get into those of the checkout. */
const sharedCaches = ['etcd', 'kube-apiserver', 'builds'];

/**
 * Puts the fault into a copy of the checkout, and runs its test there.
 * @param log gets the output of the run
 * @returns the test's error, or undefined if that test has not failed. The failure of a hook or another test does not count.
 */
export async function tryFault(
  fault: Fault,
  log: string,
  env: NodeJS.ProcessEnv,
): Promise<string | undefined> {
  const copy = mkdtempSync(join(tmpdir(), 'nanny-fault-'));
  const output = openSync(log, 'w');
  try {
    copyCheckout(copy);
    const file = join(copy, fault.file);
    writeFileSync(file, readFileSync(file, 'utf8').split(fault.change[0]).join(fault.change[1]));
    const { args, report } = commandFor(fault);
    await once(spawn(process.execPath, args, { cwd: copy, env, stdio: ['ignore', output, output] }), 'exit');
    return errorOf(fault.caughtBy, join(copy, '.cache/test-results', report));
  } finally {
    closeSync(output);
    rmSync(copy, { recursive: true, force: true });
  }
}

function copyCheckout(copy: string): void {
  const listing = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const files = execFileSync('git', listing, { cwd: root, encoding: 'utf8' }).split('\0');
  for (const file of files.filter((each) => each !== '' && existsSync(join(root, each))))
    cpSync(join(root, file), join(copy, file));
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'));
  mkdirSync(join(copy, '.cache'));
  for (const name of sharedCaches) {
    mkdirSync(join(root, '.cache', name), { recursive: true });
    symlinkSync(join(root, '.cache', name), join(copy, '.cache', name));
  }
}

function commandFor(fault: Fault): { args: string[]; report: string } {
  const { suite, caughtBy, after } = fault;
  const names = after === undefined ? [caughtBy] : [after, caughtBy];
  const only = ['-t', names.map((name) => RegExp.escape(name)).join('|')];
  if (isFastTest(fault)) {
    const vitest = ['node_modules/vitest/vitest.mjs', 'run', '--config=test/vitest.config.ts', '--bail=1'];
    return { args: [...vitest, suite, ...only], report: 'quick.json' };
  }
  const args = ['test/e2e/run.ts', `${suite}.e2e.test.ts`, '--ci-cases', '--bail', ...only];
  return { args, report: `e2e-${suite}.json` };
}

function errorOf(testName: string, reportFile: string): string | undefined {
  if (!existsSync(reportFile)) return undefined;
  const { testResults }: JsonTestResults = JSON.parse(readFileSync(reportFile, 'utf8'));
  const failed = testResults
    .flatMap(({ assertionResults }) => assertionResults)
    .find(({ status, fullName }) => status === 'failed' && fullName.includes(testName));
  return failed?.failureMessages?.[0]?.split('\n')[0];
}
