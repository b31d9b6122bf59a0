/** `npm run e2e`: tests against real etcd on the local cloud. `usage` in runner/options.ts describes the options. */

import { availableParallelism } from 'node:os';
import { imageVersions, versionsInState } from '../../contracts/etcd/versions.ts';
import { systemMachine } from '../../node-image/binaries/machine.ts';
import { resolveEtcd } from '../../node-image/binaries/resolve.ts';
import { durationsOf, recordDurations } from './runner/durations.ts';
import { earlierPass, saveResult, testedCommit } from './runner/earlier.ts';
import { buildImages } from './runner/images.ts';
import {
  imageFor,
  type Options,
  obstacleTo,
  readOptions,
  runtimeFor,
  UsageError,
  usage,
} from './runner/options.ts';
import { attemptsOf, clock, report, type SuiteResult, verdictOf } from './runner/results.ts';
import { schedule } from './runner/schedule.ts';
import { runSuite } from './runner/vitest.ts';
import { allSuites, type Suite } from './suites.ts';

const machine = systemMachine(process.env);

try {
  const options = readOptions(process.argv.slice(2), allSuites());
  if (options.help) console.log(usage);
  else if (options.list) list(options.suites);
  else process.exitCode = (await run(options)) ? 0 : 1;
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  console.error(error.message);
  process.exitCode = 2;
}

function list(suites: readonly Suite[]): void {
  const width = Math.max(...suites.map(({ name }) => name.length));
  for (const { name, seconds, features } of suites)
    console.log(`${name.padEnd(width)}  ${clock(seconds).padStart(5)}  ${features.join(', ')}`);
}

/** @returns whether the run has passed */
async function run(options: Options): Promise<boolean> {
  const { suites, runtime, launchLike, limits, thorough, pattern, bail, jobs } = options;
  const begin = performance.now();
  const settings = JSON.stringify({ runtime, launchLike, limits, thorough, pattern });
  const hasGo = (await machine.which('go')) !== undefined;
  const results = new Map<string, SuiteResult>();
  for (const suite of suites) {
    const { name } = suite;
    const obstacle = obstacleTo(suite, runtime, hasGo);
    const known = obstacle ? { name, attempts: [], obstacle } : options.resume && earlierPass(name, settings);
    if (known) results.set(name, known);
  }
  const due = suites.filter(({ name }) => !results.has(name));
  if (due.length > 0) await fetchEtcd(due.some(({ olderEtcd }) => olderEtcd));
  const firstSlot = Number(process.env.NANNY_E2E_SLOT ?? 0);
  const runOne = async (suite: Suite, slot: number) => {
    const { name } = suite;
    const env = {
      ...process.env,
      AWS_EC2_METADATA_DISABLED: 'true',
      NANNY_E2E_RUNTIME: runtimeFor(suite, runtime),
      NANNY_E2E_LAUNCH_LIKE: launchLike,
      NANNY_E2E_LIMITS: limits,
      NANNY_E2E_THOROUGH: String(thorough),
      NANNY_E2E_SLOT: String(firstSlot + slot),
    };
    const commit = testedCommit();
    const once = () => runSuite(suite, { env, pattern, bail, prefix: jobs > 1 ? `${name} | ` : '' });
    const result = { name, attempts: await attemptsOf(once, options.retry) };
    results.set(name, result);
    saveResult(result, settings, commit);
    console.log(`== ${name}: ${verdictOf(result)} (${results.size} of ${suites.length} suites)`);
  };
  // Suites that need an image run last, so that it is built while the others run.
  const needsImage = (suite: Suite) => imageFor(suite, runtime) !== undefined;
  const building = buildImages(new Set(due.flatMap((suite) => imageFor(suite, runtime) ?? [])), {
    idle: !due.every(needsImage),
    thorough,
  });
  const runWithImage = async (suite: Suite, slot: number) => {
    const failure = needsImage(suite) ? await building : undefined;
    if (failure === undefined) return runOne(suite, slot);
    const attempt = { passed: 0, skipped: 0, seconds: 0, cpuSeconds: 0, failures: [failure] };
    results.set(suite.name, { name: suite.name, attempts: [attempt] });
  };
  await schedule(due, jobs, runWithImage, needsImage);
  const ordered = suites.map(({ name }) => results.get(name)!);
  console.log(`\n${report(ordered, (performance.now() - begin) / 1000, availableParallelism())}`);
  if (options.recordDurations) recordDurations(durationsOf(ordered));
  const verdicts = ordered.map(verdictOf);
  // A suite that was asked for by name has to run.
  return !verdicts.includes('FAILED') && !(options.named && verdicts.includes('not run'));
}

/** Suites that test every minor version use the releases that are available. The run reports any that is not. */
async function fetchEtcd(alsoOlder: boolean): Promise<void> {
  for (const version of alsoOlder ? imageVersions : versionsInState('supported')) {
    await resolveEtcd(version, { machine, onProgress: (line) => console.log(line) }).catch((error: Error) =>
      console.log(`Not covered by this run: etcd ${version}. ${error.message}`),
    );
  }
}
