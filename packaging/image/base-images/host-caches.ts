import { mkdir } from 'node:fs/promises';
import type { Machine } from '../../../node-image/binaries/machine.ts';
import { must } from '../builder.ts';

/**
 * Stand-ins have this machine's Go and npm, so they can use its caches, whose entries are addressed by their content.
 * etcd is then compiled only once for the tests and the image.
 */
export const cacheFolders = {
  GOCACHE: '/host-caches/go-build',
  GOMODCACHE: '/host-caches/go-modules',
  npm_config_cache: '/host-caches/npm',
} as const;

export async function hostCaches(machine: Machine): Promise<{ here: string; there: string }[]> {
  const ask = async (command: string, ...args: string[]) => (await must(machine, command, args)).trim();
  const caches = [
    { here: await ask('go', 'env', 'GOCACHE'), there: cacheFolders.GOCACHE },
    { here: await ask('go', 'env', 'GOMODCACHE'), there: cacheFolders.GOMODCACHE },
    { here: await ask('npm', 'config', 'get', 'cache'), there: cacheFolders.npm_config_cache },
  ];
  for (const { here } of caches) await mkdir(here, { recursive: true });
  return caches;
}
