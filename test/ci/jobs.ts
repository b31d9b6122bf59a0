import { join } from 'node:path';
import { readDurations } from '../e2e/runner/durations.ts';
import { imageFor } from '../e2e/runner/options.ts';
import { allSuites, fileOf, type Suite, usualSeconds } from '../e2e/suites.ts';
import { ciSeeds, ciShare, leastOfCi } from '../simulation/asked.ts';
import { exhaustiveJobs } from './exhaustive.ts';

/** Something that CI can run after the checks and the quick tests. */
export interface Job {
  readonly name: string;
  /** For a shell. */
  readonly command: string;
  /** The features whose behavior it tests. */
  readonly features: readonly string[];
  /** The beginnings of the paths of its own files. A change to one of them runs it first. */
  readonly paths: readonly string[];
  /** Its recorded duration, with the cases that CI runs. */
  readonly seconds: number;
}

/** The seconds of each job, and under `fixedPart` those of all that .ci/run does before the first job. */
export const durationsFile = join(import.meta.dirname, 'durations.json');
export const fixedPart = 'setup, checks and quick tests';

const programs: readonly Omit<Job, 'seconds'>[] = [
  {
    name: 'simulation',
    command: `npm run sim -- --seed ${ciSeeds.first} --histories ${leastOfCi}`,
    features: ['control-plane'],
    paths: ['test/simulation/'],
  },
  {
    name: 'enumeration',
    command: `npm run sim -- --enumerate --share ${ciShare}`,
    features: ['engine', 'handover', 'restore'],
    paths: ['test/simulation/enumeration.ts'],
  },
  { name: 'model', command: 'npm run model', features: ['handover'], paths: ['test/model/'] },
  {
    name: 'soak',
    command: 'npm run soak -- --ci',
    features: ['engine', 'handover', 'nanny', 'repair'],
    paths: ['test/soak/'],
  },
  { name: 'cfn-lint', command: 'npm run cfn-lint', features: ['deployment'], paths: ['test/cfn-lint/'] },
  {
    name: 'synth',
    command: "npm run synth:matrix -- --only 'as it comes'",
    features: ['deployment'],
    paths: ['bin/app.ts', 'cdk.json', 'test/synth-matrix.ts'],
  },
  // It replays the decisions of the suites that have run before it, and so at least those of the journey.
  {
    name: 'iam-replay',
    command: 'npm run iam:replay',
    features: ['deployment'],
    paths: ['test/iam-replay/'],
  },
  {
    name: 'package',
    command: 'npm run package:matrix -- --quick',
    features: ['cli', 'packaging'],
    paths: ['README.md', 'docs/getting-started/', 'test/package/'],
  },
  {
    name: 'packaged-cli',
    command: 'npm run test:packaged',
    features: ['packaging'],
    paths: ['test/package/bundle-setup.ts'],
  },
  { name: 'terraform-unit', command: 'terraform/check', features: ['terraform'], paths: [] },
];

/** For a suite that CI has not timed: the duration of all its cases, and an allowance for its builds and downloads. */
const estimateOf = (suite: Suite): number => suite.seconds + (imageFor(suite, 'process') ? 600 : 60);

/** The programs above, the exhaustive tests, and every e2e suite. */
export function allJobs(): Job[] {
  const durations = readDurations(durationsFile);
  return [
    ...[...programs, ...exhaustiveJobs()].map((job) => ({
      ...job,
      seconds: durations[job.name] ?? usualSeconds,
    })),
    ...allSuites().map((suite) => ({
      name: suite.name,
      command: `npm run e2e -- ${fileOf(suite)} --ci-cases --retry`,
      features: suite.features,
      paths: [fileOf(suite)],
      seconds: durations[suite.name] ?? estimateOf(suite),
    })),
  ];
}
