import { ControlPlaneError } from '../../contracts/lib/errors.ts';
import { BoltRevision } from '../../node-image/src/snapshot/bolt-revision.ts';
import { TrailingHash } from '../../node-image/src/snapshot/trailing-hash.ts';
import { boltValue } from './bolt.ts';
import { invalidSnapshot } from './errors.ts';
import { whyNoSnapshot } from './kind.ts';
import type { SnapshotSource } from './source.ts';

export interface SnapshotFacts {
  readonly bytes: number;
  /** Of the whole file, hex. */
  readonly sha256: string;
  readonly revision: number;
  /** Version of the cluster: the highest minor that all its members had reached. */
  readonly etcdVersion: string;
  /** Whether etcd's authentication is enabled. */
  readonly auth: boolean;
}

/**
 * Reads a snapshot from end to end and finds whether a tenant can be made of it.
 * @throws CliError that says what is wrong with the file
 */
export async function inspectSnapshot(
  source: SnapshotSource,
  onProgress: (bytes: number) => void,
): Promise<SnapshotFacts> {
  const why = whyNoSnapshot(await source.at(0, 512), source.bytes);
  if (why !== undefined) throw invalidSnapshot(source, why);
  const [hash, reader] = [new TrailingHash(), new BoltRevision()];
  try {
    for await (const chunk of source.stream()) {
      hash.update(chunk);
      reader.update(chunk);
      onProgress(hash.bytes);
    }
    // The hash comes first: if the file was altered, no other fault in it matters.
    const sha256 = hash.finish();
    const revision = reader.finish();
    const etcdVersion = await versionOf(source);
    if (etcdVersion === undefined) {
      throw invalidSnapshot(
        source,
        'contains no etcd version: either its cluster had not formed yet, or etcd did not write it.',
      );
    }
    const auth = (await boltValue(source, 'auth', 'authEnabled'))?.[0] === 1;
    return { bytes: hash.bytes, sha256, revision, etcdVersion, auth };
  } catch (error) {
    if (!(error instanceof ControlPlaneError)) throw error;
    throw invalidSnapshot(source, reasons[error.code] ?? `is not an etcd snapshot: ${error.message}`);
  }
}

/** Faults that the nannies' own checks find, in words for a user's file. */
const reasons: Readonly<Record<string, string>> = {
  'truncated-snapshot': 'is truncated. Copy it again, or take another one.',
  'altered-snapshot':
    "does not match etcd's own hash at its end: bytes of it were altered, or are missing. Copy it again, or take another one.",
};

/**
 * Every etcd saves the cluster's version (`mustSaveClusterVersionToBackend`, `MustPutClusterVersion`). Since 3.6 it
 * saves the version of the storage too (server/storage/schema/schema.go).
 */
async function versionOf(source: SnapshotSource): Promise<string | undefined> {
  const found = [
    await boltValue(source, 'cluster', 'clusterVersion'),
    await boltValue(source, 'meta', 'storageVersion'),
  ];
  return found
    .map((value) => value?.toString('latin1') ?? '')
    .find((version) => /^\d+\.\d+\.\d+$/.test(version));
}
