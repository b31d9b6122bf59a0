import { isFence } from '../../contracts/api/migration/fence.ts';
import { BoltRevision } from '../../contracts/bolt/stream-revision.ts';
import { decodeStoredAlarm, type StoredAlarm } from '../../contracts/etcd/alarms.ts';
import { ControlPlaneError } from '../../contracts/lib/errors.ts';
import { compareVersions } from '../../contracts/lib/version-order.ts';
import { compactionKeys, revisionIn } from '../../contracts/rebuild/records.ts';
import { TrailingHash } from '../../contracts/restore/trailing-hash.ts';
import { CliError } from '../system/errors.ts';
import { type DatabaseValue, keysIn, valuesIn } from './database-value.ts';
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
  /** Whether the cluster had a downgrade enabled. */
  readonly isDowngrading: boolean;
  readonly alarms: readonly StoredAlarm[];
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
    const lookUp = valuesIn(source);
    const revision = Math.max(reader.finish(), await compactionOf(lookUp));
    const etcdVersion = await versionOf(lookUp);
    if (etcdVersion === undefined) {
      throw invalidSnapshot(
        source,
        'contains no etcd version: either its cluster had not formed yet, or etcd did not write it.',
      );
    }
    const auth = (await lookUp('auth', 'authEnabled'))?.[0] === 1;
    const isDowngrading = (await lookUp('cluster', 'downgrade'))?.includes('"enabled":true') === true;
    const alarms = (await keysIn(source, 'alarm')).map(decodeStoredAlarm);
    return { bytes: hash.bytes, sha256, revision, etcdVersion, auth, isDowngrading, alarms };
  } catch (error) {
    if (!(error instanceof ControlPlaneError)) throw error;
    throw invalidSnapshot(source, reasons[error.code] ?? `is not an etcd snapshot: ${error.message}`);
  }
}

/** Before 3.5.16, a compaction could remove the entries of the newest revision (etcd#17780). */
async function compactionOf(lookUp: DatabaseValue): Promise<number> {
  const values = [];
  for (const key of compactionKeys) values.push(await lookUp('meta', key));
  return Math.max(
    ...values.map((value) => (value === undefined || value.length < 8 ? 0 : revisionIn(value))),
  );
}

/** The member that etcd named when it found that the members' data differs; undefined if it has not. */
export const corruptMemberOf = ({ alarms }: SnapshotFacts): string | undefined =>
  alarms.find(({ alarm, memberId }) => alarm === 'CORRUPT' && !isFence(memberId))?.memberId;

/** An import clears the alarm CORRUPT, after which nothing would show that the data may be wrong. @throws CliError */
export function refuseIfCorrupt(name: string, facts: SnapshotFacts): void {
  const memberId = corruptMemberOf(facts);
  if (memberId === undefined) return;
  throw new CliError(
    `${name} was taken under the alarm CORRUPT: ${describeCorruption(memberId)}. Repair the old cluster and take a new snapshot, ` +
      'or use one from before the alarm. If this one is from a member with the right data, or is the only copy, add --accept-suspect.',
    { code: 'suspect-backup' },
  );
}

const describeCorruption = (memberId: string): string =>
  `etcd had found that the members' data differs, ${memberId === '0' ? 'without a majority for any of them' : `and named member ${memberId}`}`;

/** An import clears the alarms, so the user has to learn of them here. */
export const alarmWarnings = (name: string, { alarms }: SnapshotFacts): string[] =>
  alarms.map(({ alarm, memberId }) => {
    const start = `Warning: ${name} was taken under the alarm ${alarm}`;
    if (alarm === 'NOSPACE')
      return `${start}: the database had reached its quota. Choose a --quota that leaves room.`;
    if (isFence(memberId))
      return `${start}, which was the fence of a migration. Its tenant may have newer data.`;
    return `${start}: ${describeCorruption(memberId)}.`;
  });

/** What an import leaves out, as a line for the user. */
export function notImported({ etcdVersion, isDowngrading }: SnapshotFacts): string {
  const parts = ['the member list', 'alarms', ...(isDowngrading ? ['the downgrade that was enabled'] : [])];
  // etcd 3.6 has removed the v2 API. Its keys are stored outside the database, so a snapshot does not show whether there are any.
  const v2 =
    compareVersions(etcdVersion, '3.6.0') < 0
      ? ' If clients use the v2 API, their keys are left out too: no snapshot holds them.'
      : '';
  return `Not imported: ${parts.join(', ')} and the history of earlier revisions.${v2}`;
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
async function versionOf(lookUp: DatabaseValue): Promise<string | undefined> {
  const found = [await lookUp('cluster', 'clusterVersion'), await lookUp('meta', 'storageVersion')];
  return found
    .map((value) => value?.toString('latin1') ?? '')
    .find((version) => /^\d+\.\d+\.\d+$/.test(version));
}
