import { compareVersions } from '../lib/version-order.ts';

/**
 * Whether `version` is `wanted` or a later patch release of it. Patch releases of one minor version have the same data
 * format and can be mixed in a cluster (etcd, "Upgrading etcd clusters": they are exchanged one member at a time).
 */
export function isPatchOf(version: string | undefined, wanted: string): boolean {
  if (version === undefined) return false;
  const minor = wanted.slice(0, wanted.lastIndexOf('.') + 1);
  return version.startsWith(minor) && compareVersions(version, wanted) >= 0;
}

/**
 * The version that a member runs if it is told to run `wanted`: that one, or else the newest patch release of it in the
 * image. It is never an older one, which would bring back faults that the tenant was patched against.
 */
export function versionToRun(wanted: string, inImage: readonly string[]): string | undefined {
  if (inImage.includes(wanted)) return wanted;
  return inImage
    .filter((version) => isPatchOf(version, wanted))
    .sort(compareVersions)
    .at(-1);
}
