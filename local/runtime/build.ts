import { join } from 'node:path';
import { buildOrReuse, commonSources } from '../../lib/build-cache.ts';
import { bundleNanny } from '../../node-image/bundle.ts';
import { type CdkContext, runSynth } from './run-synth.ts';

const synthMain = 'local/runtime/synth-main.ts';

/** The sources of the synthesized templates and the bundled functions. */
export const appSources = [
  ...commonSources,
  synthMain,
  'lib',
  'client/api',
  'client/generated',
  'lambdas',
  'cdk.json',
];
export const nannySources = [...commonSources, 'node-image/src', 'node-image/bundle.ts'];

/**
 * `<state>/cdk.out`, synthesized only if no local cloud of this checkout has had the same sources and settings.
 * @throws LocalCloudError with the app's output
 */
export async function synthesize(options: {
  readonly repoDir: string;
  readonly stateDir: string;
  readonly context: CdkContext;
  /** The environment that the app inherits. The CDK takes settings from it, such as CDK_CONTEXT_JSON. */
  readonly environment?: Readonly<Record<string, string | undefined>>;
  readonly signal?: AbortSignal | undefined;
}): Promise<{ directory: string; fresh: boolean }> {
  const { repoDir, stateDir, context, environment = {}, signal } = options;
  const directory = join(stateDir, 'cdk.out');
  const variables = Object.entries(environment).filter(([name]) => name.startsWith('CDK_'));
  const fresh = await buildOrReuse({
    repoDir,
    sources: appSources,
    settings: { context, variables: variables.sort() },
    directory,
    stamp: join(stateDir, 'synth.hash'),
    run: () => runSynth(join(repoDir, synthMain), directory, context, { cwd: repoDir, signal }),
  });
  return { directory, fresh };
}

/** `<state>/node-image/main.mjs`: the nanny, bundled as for its image. */
export async function buildNanny(options: {
  readonly repoDir: string;
  readonly stateDir: string;
}): Promise<string> {
  const directory = join(options.stateDir, 'node-image');
  const file = join(directory, 'main.mjs');
  await buildOrReuse({
    repoDir: options.repoDir,
    sources: nannySources,
    settings: {},
    directory,
    stamp: join(directory, 'main.hash'),
    run: () => bundleNanny(file),
  });
  return file;
}
