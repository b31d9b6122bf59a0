import { basename } from 'node:path';
import { parseArgs } from 'node:util';
import { limitModes } from '../../../local/processes/limiter.ts';
import { runtimeNames } from '../../../local/runtime/runtimes.ts';
import { type Suite, suiteSuffix } from '../suites.ts';
import type { ImageKind } from './images.ts';
import { shardsOf } from './schedule.ts';

export const usage = `Usage: npm run e2e -- [suite ...] [options]

Runs tests against real etcd on the local cloud, and ends with a table of results and times.
A name selects that suite and those that begin with "<name>-". A file name selects one suite.
Without a selection it runs the journey, which is part of every CI run.

  --all                   every suite
  --feature A,B           the suites that cover one of these features
  --ci-cases              only the cases and the load that the selected suites have in CI
  --shard I/N             only the I-th of N parts of the selection, which take about equally long
  --record-durations      write the times of the suites that pass to test/e2e/durations.json
  --resume                keep earlier results, and run only the suites that have not passed yet
  --jobs N                how many suites run at once: 1 (default) or 2
  --bail                  end a suite at its first failed test
  --retry                 --bail, then repeat a suite whose failure says nothing about data or guarantees
  --list                  print each selected suite's duration and features, and exit
  -t PATTERN              only the tests whose names match
  --launch-like fargate   give tasks the launch times and CPU limits of Fargate
  --limits WHICH          the task limits to enforce: none, memory or memory-and-cpu
  --runtime NAME          run members as containers of docker or runc (docs/development/image.md)`;

export class UsageError extends Error {}

export interface Options {
  readonly suites: readonly Suite[];
  /** Whether suites run all their cases, or only those for CI. */
  readonly thorough: boolean;
  readonly named: boolean;
  readonly resume: boolean;
  readonly recordDurations: boolean;
  readonly bail: boolean;
  readonly retry: boolean;
  readonly list: boolean;
  readonly help: boolean;
  readonly jobs: number;
  readonly pattern: string | undefined;
  readonly runtime: string;
  readonly launchLike: string | undefined;
  readonly limits: string | undefined;
}

/** @throws UsageError */
export function readOptions(args: readonly string[], known: readonly Suite[]): Options {
  const { values, positionals } = parse(args);
  const { runtime, 'launch-like': launchLike, limits, jobs } = values;
  if (!runtimeNames.some((name) => name === runtime))
    throw new UsageError(`--runtime must be one of ${runtimeNames.join(', ')}.`);
  if (![undefined, 'fargate'].includes(launchLike)) throw new UsageError('--launch-like must be fargate.');
  if (limits !== undefined && !limitModes.some((mode) => mode === limits))
    throw new UsageError(`--limits must be one of ${limitModes.join(', ')}.`);
  if (!['1', '2'].includes(jobs)) throw new UsageError('--jobs must be 1 or 2.');
  const wanted = wantedSuites(known, { ...values, names: positionals });
  const thorough = wanted.length > 0 && !values['ci-cases'];
  const isUsualRun = thorough && runtime === 'process' && !(values.testNamePattern ?? launchLike ?? limits);
  if (values['record-durations'] && !isUsualRun)
    throw new UsageError(
      '--record-durations needs --all, --feature or the names of suites, and none of -t, --ci-cases, --runtime, --launch-like and --limits.',
    );
  return {
    suites: shardOf(wanted.length > 0 ? wanted : matching('journey', known), values.shard),
    thorough,
    named: positionals.length > 0,
    resume: values.resume,
    recordDurations: values['record-durations'],
    bail: values.bail || values.retry,
    retry: values.retry,
    list: values.list,
    help: values.help,
    jobs: Number(jobs),
    pattern: values.testNamePattern,
    runtime,
    launchLike,
    limits,
  };
}

/** The suites that the arguments ask for, each once. */
function wantedSuites(
  known: readonly Suite[],
  { all, names, feature }: { all: boolean; names: string[]; feature: string[] },
): Suite[] {
  const features = feature.flatMap((list) => list.split(','));
  if (all && names.length > 0) throw new UsageError('Give either --all or the names of suites.');
  if (all && features.length > 0) throw new UsageError('Give either --all or --feature.');
  const wanted = new Set([
    ...(all ? known : []),
    ...names.flatMap((name) => matching(name, known)),
    ...features.flatMap((name) => covering(name, known)),
  ]);
  return known.filter((suite) => wanted.has(suite));
}

function parse(args: readonly string[]) {
  const flag = { type: 'boolean', default: false } as const;
  try {
    return parseArgs({
      args: [...args],
      allowPositionals: true,
      options: {
        all: flag,
        'ci-cases': flag,
        resume: flag,
        bail: flag,
        retry: flag,
        list: flag,
        help: flag,
        'record-durations': flag,
        feature: { type: 'string', multiple: true, default: [] },
        shard: { type: 'string', default: '1/1' },
        jobs: { type: 'string', default: '1' },
        testNamePattern: { type: 'string', short: 't' },
        runtime: { type: 'string', default: 'process' },
        'launch-like': { type: 'string' },
        limits: { type: 'string' },
      },
    });
  } catch (error) {
    throw new UsageError(`${(error as Error).message.split('. ')[0]}. See npm run e2e -- --help.`);
  }
}

function matching(given: string, known: readonly Suite[]): Suite[] {
  const found = known.filter(({ name }) =>
    given.endsWith(suiteSuffix)
      ? name === basename(given, suiteSuffix)
      : name === given || name.startsWith(`${given}-`),
  );
  if (found.length > 0) return found;
  throw new UsageError(`There is no suite "${given}". Suites: ${known.map(({ name }) => name).join(', ')}.`);
}

function covering(feature: string, known: readonly Suite[]): Suite[] {
  const found = known.filter(({ features }) => features.includes(feature));
  if (found.length > 0) return found;
  const covered = [...new Set(known.flatMap(({ features }) => features))].sort();
  throw new UsageError(`No suite covers a feature "${feature}". Features: ${covered.join(', ')}.`);
}

function shardOf(suites: readonly Suite[], shard: string): Suite[] {
  const [, index = 0, count = 0] = (/^(\d+)\/(\d+)$/.exec(shard) ?? []).map(Number);
  if (index < 1 || index > count)
    throw new UsageError('--shard must be I/N, with I from 1 to N, such as 2/4.');
  if (count > suites.length)
    throw new UsageError(
      `--shard asks for ${count} parts, but the number of selected suites is ${suites.length}.`,
    );
  return shardsOf(suites, count)[index - 1]!;
}

/** Why a suite cannot run here; undefined if it can. */
export function obstacleTo(suite: Suite, runtime: string, hasGo: boolean): string | undefined {
  if (runtime !== 'process' && suite.containers === undefined) return 'needs --runtime process';
  return (suite.go || imageFor(suite, runtime)) && !hasGo ? 'needs Go on PATH' : undefined;
}

/** The runtime of a suite in a run with this `--runtime`. */
export const runtimeFor = ({ containers }: Suite, runtime: string): string =>
  containers === 'only' && runtime === 'process' ? 'runc' : runtime;

/** The image that the runner builds for a suite. The image for Docker is the user's to build. */
export function imageFor(suite: Suite, runtime: string): ImageKind | undefined {
  if (suite.arm64Image) return 'arm64';
  return runtimeFor(suite, runtime) === 'runc' ? 'native' : undefined;
}
