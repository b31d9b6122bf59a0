import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseConfig } from '../lib/config.ts';
import { resolveEtcdVersions } from '../lib/etcd-versions.ts';
import { type CdkContext, runSynth } from '../local/runtime/run-synth.ts';
import { LocalCloudError } from '../local/runtime/state.ts';

/*
 * Replaces local/runtime/build.ts in the installed package, where templates, functions and the nanny are already built.
 */

/** Network in the ready-made templates. Each local cloud puts its own in place of it. */
export const readyVpcCidr = '127.20.0.0/16';

const ready = fileURLToPath(new URL('../../ready', import.meta.url));
const functions = fileURLToPath(new URL('../../lambdas/functions', import.meta.url));
const synthScript = fileURLToPath(new URL('../../synth.cjs', import.meta.url));
const network = (cidr: string): string => `${cidr.split('.').slice(0, 2).join('.')}.`;

/** The settings that the ready-made templates have, or that can be put into them. */
const isReady = ([key, value]: readonly [string, unknown]): boolean =>
  ['nodeImageUri', 'vpcCidr', 'etcdVersions', 'etcdPatches', 'defaultEtcdVersion'].includes(key) ||
  (key === 'ephemeral' && value === true);

/**
 * Writes the templates for this machine, with its network and the versions of etcd that it has. Other settings need a
 * synthesis with the user's CDK.
 * @throws LocalCloudError
 */
export async function synthesize({
  stateDir,
  context,
  signal,
}: {
  readonly repoDir: string;
  readonly stateDir: string;
  readonly context: CdkContext;
  readonly signal?: AbortSignal | undefined;
}): Promise<{ directory: string; fresh: boolean }> {
  const directory = join(stateDir, 'cdk.out');
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  if (Object.entries(context).every(isReady)) writeReadyTemplates(directory, context);
  else {
    requireCdk();
    await runSynth(synthScript, directory, context, { cwd: stateDir, signal });
  }
  return { directory, fresh: true };
}

function requireCdk(): void {
  try {
    for (const name of ['aws-cdk-lib', 'constructs']) createRequire(synthScript).resolve(name);
  } catch {
    throw new LocalCloudError(
      'A local cloud with settings needs the CDK. Install it beside etcd-nanny: npm install aws-cdk-lib constructs',
    );
  }
}

function writeReadyTemplates(directory: string, context: CdkContext): void {
  const { vpcCidr, ...settings } = context;
  const versions = resolveEtcdVersions(parseConfig(settings));
  const edit = (name: string, value: unknown): unknown => {
    if (name === 'ETCD_VERSIONS') return JSON.stringify(versions);
    if (name === 'EtcdVersions') return versions.offered.join();
    if (typeof value !== 'string') return value;
    const code = name === 'path' ? /\/lambdas\/functions\/([\w-]+)$/.exec(value)?.[1] : undefined;
    return code === undefined
      ? value.replaceAll(network(readyVpcCidr), network(String(vpcCidr)))
      : relative(directory, join(functions, code));
  };
  for (const name of readdirSync(join(ready, 'cdk.out'))) {
    const document: unknown = JSON.parse(readFileSync(join(ready, 'cdk.out', name), 'utf8'), edit);
    writeFileSync(join(directory, name), JSON.stringify(document));
  }
}

export const buildNanny = async (): Promise<string> => join(ready, 'main.mjs');
