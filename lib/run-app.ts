import { spawnSync } from 'node:child_process';
import type { App } from 'aws-cdk-lib';
import { ConfigError } from './config.ts';
import type { AppOptions } from './create-app.ts';
import { compressionFor } from './image-compression.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Version of the container engine that `cdk deploy` will build images with (cdk-assets reads `CDK_DOCKER`). Undefined
 * if none answers: a synth needs none.
 */
function dockerVersion(env: Environment): string | undefined {
  const said = spawnSync(env.CDK_DOCKER ?? 'docker', ['version', '--format', '{{.Server.Version}}'], {
    encoding: 'utf8',
    timeout: 3_000,
  });
  return said.status === 0 ? said.stdout.trim() : undefined;
}

/** Synthesizes an app for the CDK CLI, and prints invalid settings without a stack trace. @returns the exit code */
export function runApp(build: (options: AppOptions) => App, env: Environment): number {
  function imageCompression() {
    const { compression, notice } = compressionFor(dockerVersion(env));
    if (notice !== undefined) console.error(notice);
    return compression;
  }

  try {
    build({ region: env.CDK_DEFAULT_REGION, imageCompression }).synth();
    return 0;
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    console.error(error.message);
    return 1;
  }
}
