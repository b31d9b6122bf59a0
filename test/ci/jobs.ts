import { join } from 'node:path';
import { readDurations } from '../e2e/runner/durations.ts';
import { allSuites, fileOf } from '../e2e/suites.ts';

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

const controlPlaneTests = ['test/lambdas/', 'test/simulation/', 'test/released/'];
const templateTests = ['test/lib/'];
const exhaustive = (name: string, selection: readonly string[]): string =>
  `vitest run --config test/vitest.config.ts --tags-filter=exhaustive --outputFile.json=.cache/test-results/exhaustive-${name}.json ${selection.join(' ')}`;

const programs: readonly Omit<Job, 'seconds'>[] = [
  {
    name: 'exhaustive-control-plane',
    command: exhaustive('control-plane', controlPlaneTests),
    features: ['control-plane'],
    paths: controlPlaneTests,
  },
  {
    name: 'exhaustive-templates',
    command: exhaustive('templates', templateTests),
    features: ['deployment'],
    paths: templateTests,
  },
  {
    name: 'exhaustive-others',
    command: exhaustive(
      'others',
      [...controlPlaneTests, ...templateTests].map((folder) => `--exclude '${folder}**'`),
    ),
    features: ['cli', 'local-cloud', 'nanny'],
    paths: ['test/cli/', 'test/client/', 'test/contracts/', 'test/local/', 'test/node-image/'],
  },
  {
    name: 'simulation',
    command: 'npm run sim -- --ci --histories 500',
    features: ['control-plane'],
    paths: ['test/simulation/'],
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

/** Every program above and every e2e suite. A suite that CI has not timed counts with the duration of all its cases. */
export function allJobs(): Job[] {
  const durations = readDurations(durationsFile);
  return [
    ...programs.map((program) => ({ ...program, seconds: durations[program.name]! })),
    ...allSuites().map((suite) => ({
      name: suite.name,
      command: `npm run e2e -- ${fileOf(suite)} --ci-cases --retry`,
      features: suite.features,
      paths: [fileOf(suite)],
      seconds: durations[suite.name] ?? suite.seconds,
    })),
  ];
}
