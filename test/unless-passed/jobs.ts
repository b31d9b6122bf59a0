import { spawnSync } from 'node:child_process';
import { build } from 'esbuild';
import { commonSources, hashOfInputs } from '../../lib/build-cache.ts';

/** A job of CI whose result depends only on files and tools, and not on timing. */
export interface Job {
  /** A script and its arguments. Everything that the script imports is an input. */
  readonly command: readonly [string, ...string[]];
  /** Scripts that it starts by their path. */
  readonly starts?: readonly string[];
  /** Files and folders that it reads without importing them. */
  readonly reads: readonly string[];
  /** Commands that print the versions of the programs that it runs. */
  readonly tools?: readonly (readonly [string, ...string[]])[];
}

export const jobs: Readonly<Record<string, Job>> = {
  model: {
    command: ['test/model/main.ts'],
    reads: ['lambdas/features/4-lifecycle/handover/handover.pml'],
    tools: [
      ['spin', '-V'],
      ['gcc', '--version'],
    ],
  },
  'cfn-lint': {
    command: ['test/cfn-lint/main.ts'],
    // The templates contain the hashes of the functions' folders and of the image's sources.
    reads: [...commonSources, 'cdk.json', 'client/api', 'lambdas', 'node-image', 'test/cfn-lint'],
  },
  simulation: {
    command: ['test/simulation/main.ts', '--ci', '--histories', '500'],
    starts: ['test/simulation/worker.ts'],
    reads: [...commonSources, 'test/simulation'],
  },
};

/** The hash of everything that the result of a job depends on, including the version of Node. */
export async function hashOfJob(
  repoDir: string,
  { command, starts = [], reads, tools = [] }: Job,
): Promise<string> {
  const { metafile } = await build({
    absWorkingDir: repoDir,
    entryPoints: [command[0], ...starts],
    bundle: true,
    packages: 'external',
    platform: 'node',
    format: 'esm',
    outdir: 'unused',
    write: false,
    metafile: true,
    logLevel: 'error',
  });
  const versions = tools.map(([program, ...args]) => spawnSync(program, args, { encoding: 'utf8' }).stdout);
  const sources = [...Object.keys(metafile.inputs), ...reads];
  return hashOfInputs({ repoDir, sources, settings: { command, versions } });
}
