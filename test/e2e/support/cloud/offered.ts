import { minorOf } from '../../../../contracts/etcd/versions.ts';
import { compareVersions } from '../../../../contracts/lib/version-order.ts';
import type { TestCloud } from './cloud.ts';

/** Versions of a minor that the image has, newest first. */
export async function offered({ api }: TestCloud, minor: string): Promise<string[]> {
  const { offered } = await api.call<{ offered: { version: string; runsAs?: string }[] }>({
    method: 'GET',
    path: '/v1/versions',
  });
  const all = offered
    .filter(({ runsAs }) => runsAs === undefined)
    .map(({ version }) => version)
    .filter((version) => minorOf(version) === minor);
  return all.sort((a, b) => compareVersions(b, a));
}
