import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defaultVersion } from '../../../contracts/etcd/versions.ts';
import { root } from './vitest.ts';

/** `native` is this machine's architecture. */
export type ImageKind = 'native' | 'arm64';

const logFile = join(root, '.cache/test-results/images.log');

/**
 * Builds node-image/Dockerfile from the checkout with buildah. It uses no image registry and no release archive, so the
 * result is the same on every machine.
 * @param options.idle leave the processor to the suites that run meanwhile, but not to the background jobs of .ci/run
 * @param options.thorough compile every etcd version for arm64, and not only the one that CI starts
 * @returns the reason of a failure, with the end of the build's output
 */
export async function buildImages(
  kinds: ReadonlySet<ImageKind>,
  { idle, thorough }: { idle: boolean; thorough: boolean },
): Promise<string | undefined> {
  if (kinds.size === 0) return undefined;
  const image = ['packaging/image/main.ts', '--builder=buildah', '--stand-ins', '--sources=go'];
  const arm64Versions = thorough ? [] : [`--versions=${defaultVersion}`];
  const steps = [
    ['packaging/image/base-images/main.ts', '--builder=buildah'],
    ...(kinds.has('native') ? [image] : []),
    ...(kinds.has('arm64')
      ? [[...image, '--platform=linux/arm64', '--tag=etcd-nanny/node-image:arm64', ...arm64Versions]]
      : []),
  ];
  console.log(`Building the member image (${[...kinds].join(', ')}). Output: ${logFile}`);
  mkdirSync(join(logFile, '..'), { recursive: true });
  const log = openSync(logFile, 'w');
  const begin = performance.now();
  try {
    for (const step of steps) {
      const [program = '', ...args] = [...(idle ? ['nice', '-n', '10'] : []), process.execPath, ...step];
      const [code] = await once(spawn(program, args, { cwd: root, stdio: ['ignore', log, log] }), 'exit');
      if (code === 0) continue;
      const end = readFileSync(logFile, 'utf8').trim().split('\n').slice(-10).join('\n');
      return `the image cannot be built:\n${end}`;
    }
    console.log(`Built the member image in ${Math.round((performance.now() - begin) / 1000)} s`);
    return undefined;
  } catch (error) {
    return `the image cannot be built: ${(error as Error).message}`;
  } finally {
    closeSync(log);
  }
}
