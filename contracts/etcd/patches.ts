import * as z from 'zod';
import { isPatchOf } from './substitute.ts';
import {
  goSumSchema,
  minorOf,
  newestOfMinor,
  sha256Schema,
  shippedVersions,
  versionsInState,
} from './versions.ts';

/** The checksums with which the setting `etcdPatches` pins a release. It has at least one. */
export interface PatchChecksums {
  /** SHA-256 of release archives, one for each platform that is needed. */
  readonly archives: readonly string[];
  /** The go.sum hash of `serverModule`. */
  readonly module?: string;
}

/** By exact version. */
export type EtcdPatches = Readonly<Record<string, PatchChecksums>>;

export const serverModule = 'go.etcd.io/etcd/server/v3';
export const releaseSite = 'https://github.com/etcd-io/etcd/releases/download';

const form = 'must map exact versions to checksums, such as {"3.6.19": "<checksum>"} or 3.6.19=<checksum>';

/** Reads the setting: an object, its JSON, or `version=checksum` pairs with commas between them. */
export const etcdPatchesSchema = z.unknown().transform((value, context): EtcdPatches => {
  const patches: Record<string, PatchChecksums> = {};
  const refuse = (message: string) => context.addIssue({ code: 'custom', message });
  const pairs = pairsOf(value);
  if (pairs === undefined) refuse(form);
  for (const [name, text] of pairs ?? []) {
    const version = name.trim().replace(/^v/i, '');
    const checksum = checksumIn(text);
    const known = patches[version] ?? { archives: [] };
    const problem = versionProblem(version);
    if (problem !== undefined) refuse(problem);
    else if (checksum === undefined)
      refuse(
        `${version} needs a checksum: the SHA-256 of a release archive (64 hexadecimal digits), or the go.sum hash of ${serverModule} (h1:…)`,
      );
    else if (!checksum.startsWith('h1:'))
      patches[version] = { ...known, archives: [...known.archives, checksum] };
    else if ((known.module ?? checksum) === checksum) patches[version] = { ...known, module: checksum };
    else refuse(`${version} has two go.sum hashes: give only that of ${serverModule}`);
  }
  return patches;
});

/** The setting as one word, for a build argument. `etcdPatchesSchema` reads it. */
export const patchesText = (patches: EtcdPatches): string =>
  Object.entries(patches)
    .flatMap(([version, { archives, module = [] }]) =>
      archives.concat(module).map((checksum) => `${version}=${checksum}`),
    )
    .sort()
    .join(',');

const objectSchema = z.record(z.string(), z.union([z.string(), z.array(z.string()).min(1)]));

function pairsOf(value: unknown): (readonly [version: string, checksum: string])[] | undefined {
  if (typeof value !== 'string') {
    const { data } = objectSchema.safeParse(value);
    return (
      data &&
      Object.entries(data).flatMap(([name, texts]) => [texts].flat().map((text) => [name, text] as const))
    );
  }
  if (value.trim().startsWith('{')) {
    try {
      return pairsOf(JSON.parse(value));
    } catch {
      return undefined;
    }
  }
  const pairs = value.split(',').filter((pair) => pair.trim() !== '');
  return pairs.map((pair) => {
    const [version = '', checksum = ''] = pair.split(/=(.*)/s);
    return [version, checksum];
  });
}

/** People paste a whole line of SHA256SUMS or go.sum, or GitHub's `sha256:…`. */
function checksumIn(text: string): string | undefined {
  const found = text.split(/[\s"']+/).flatMap((word) => {
    const digits = word.toLowerCase().replace(/^sha256:/, '');
    return goSumSchema.safeParse(word).data ?? sha256Schema.safeParse(digits).data ?? [];
  });
  return found.length === 1 ? found[0] : undefined;
}

function versionProblem(version: string): string | undefined {
  if (!/^\d+\.\d+\.(0|[1-9]\d*)$/.test(version)) return `"${version}" is not an exact version such as 3.6.19`;
  const minor = minorOf(version);
  if (newestOfMinor(minor) === undefined) {
    const minors = versionsInState('supported').map(minorOf).toReversed().join(', ');
    return `etcd ${minor} is not a supported minor version. This release of etcd-nanny supports ${minors}`;
  }
  // Not the newest one: an entry must stay valid when a later release of etcd-nanny ships a newer patch.
  const oldest = shippedVersions.findLast((shipped) => minorOf(shipped) === minor)!;
  return isPatchOf(version, oldest)
    ? undefined
    : `${version} is older than ${oldest}, the oldest release of etcd ${minor} that tenants may use`;
}
