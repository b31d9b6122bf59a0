import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { appendFile } from 'node:fs/promises';
import { setImmediate } from 'node:timers/promises';
import { BoltReader } from '../bolt/reader.ts';
import { BoltWriter } from '../bolt/writer.ts';
import type { Delta } from '../delta/delta.ts';
import { Keys, MismatchError } from './keys.ts';
import { Leases } from './leases.ts';
import { compactionKeys, type KeyRecord, readRecord, revisionIn, revisionKey } from './records.ts';

export interface RebuildOptions {
  /** Path of the full snapshot. */
  readonly snapshot: string;
  /** Applied to the snapshot first, in the same way as by `etcdutl snapshot restore --bump-revision --mark-compacted`. */
  readonly bumpRevision?: number | undefined;
  /**
   * The deltas, cut so that their records are exactly the revisions to apply after the snapshot's revision. It is called
   * up to twice and has to yield the same revisions each time.
   * @param lastEntry the revision that `etcdutl snapshot status` reports. It is lower if its successors were compacted
   */
  readonly deltas: (snapshotRevision: number, lastEntry: number) => AsyncIterable<Delta>;
  /** History up to this revision is compacted. `end`: only the final state is kept. */
  readonly compact: number | 'end';
  /** Path of the snapshot to write. */
  readonly output: string;
  readonly signal: AbortSignal;
}

export interface Rebuilt {
  readonly revision: number;
  readonly keys: number;
  readonly leases: number;
  /** The number of revisions that came from deltas. */
  readonly replayed: number;
}

/** Alarms are not copied: they describe the members of the old cluster. */
const rewrittenBuckets = ['key', 'lease', 'meta', 'alarm'];
/** The event loop gets a turn after this many records, so that progress reports and signals are handled. */
const recordsPerTurn = 2_000;
const noBytes = Buffer.alloc(0);

/**
 * Writes an etcd snapshot that has the content of a full snapshot plus its deltas, without running etcd. The first pass
 * finds the latest change of each key at the compaction revision. The second pass writes those changes and all later
 * ones. Compacted history therefore never reaches the disk, and values are never held in memory.
 * @throws BoltFormatError, MismatchError, and errors of `deltas`
 */
export async function rebuild(options: RebuildOptions): Promise<Rebuilt> {
  const reader = new BoltReader(options.snapshot);
  let writer: BoltWriter | undefined;
  try {
    writer = new BoltWriter(options.output);
    const rebuilt = await copy(reader, writer, options);
    writer.finish();
    await appendChecksum(options.output);
    return rebuilt;
  } finally {
    writer?.close();
    reader.close();
  }
}

async function copy(reader: BoltReader, writer: BoltWriter, options: RebuildOptions): Promise<Rebuilt> {
  const { compact, bumpRevision } = options;
  const leases = new Leases();
  leases.addStored(reader.entries('lease'));
  const keys = new Keys(leases);
  const meta = new Map([...reader.entries('meta')].map(({ key, value }) => [key.toString('latin1'), value]));
  const wanted = Math.max(compact === 'end' ? Number.POSITIVE_INFINITY : compact, compactedIn(reader));

  // After a bump, the whole snapshot counts as compacted.
  const limit = (snapshotRevision: number) => (bumpRevision ? Math.max(wanted, snapshotRevision) : wanted);
  let compacted = 0;
  await eachRecord(reader, options, {
    record(record, snapshotRevision) {
      if (record.revision > limit(snapshotRevision ?? record.revision)) return false;
      keys.apply(record);
      compacted = record.revision;
      return true;
    },
  });

  const { revision, snapshotRevision } = await eachRecord(reader, options, {
    delta: (delta) => leases.addDelta(delta),
    record(record) {
      if (record.revision > compacted) keys.apply(record);
      // etcd keeps the deletions of the compaction revision itself (`keyIndex.compact` in
      // server/storage/mvcc/key_index.go). So the file always has an entry for its last revision.
      else if (record.isDeletion && record.revision < compacted) return true;
      const entry = keys.entryIfLatest(record);
      if (entry !== undefined) writer.add(entry.key, entry.value);
      return true;
    },
  });
  writer.endBucket('key');
  if (compact !== 'end' && compact > revision) {
    throw new MismatchError(
      `The restored state ends at revision ${revision} and cannot be compacted at ${compact}.`,
    );
  }

  const keyCount = keys.finish();
  let leaseCount = 0;
  for (const { key, value } of leases.entries()) {
    writer.add(key, value);
    leaseCount += 1;
  }
  writer.endBucket('lease');

  const compactRevision = Math.min(limit(snapshotRevision), revision);
  if (compactRevision > 0) for (const name of compactionKeys) meta.set(name, revisionKey(compactRevision));
  for (const name of [...meta.keys()].sort()) writer.add(Buffer.from(name, 'latin1'), meta.get(name)!);
  writer.endBucket('meta');
  writer.endBucket('alarm');
  for (const name of reader.bucketNames.filter((each) => !rewrittenBuckets.includes(each))) {
    for (const { key, value } of reader.entries(name)) if (!isDowngrade(name, key)) writer.add(key, value);
    writer.endBucket(name);
  }
  return { revision, keys: keyCount, leases: leaseCount, replayed: revision - snapshotRevision };
}

/** An enabled downgrade belongs to the old cluster, and keeps new members out (`clusterDowngradeKeyName` in schema/bucket.go). */
const isDowngrade = (bucket: string, key: Buffer): boolean =>
  bucket === 'cluster' && key.toString() === 'downgrade';

const compactedIn = (reader: BoltReader): number =>
  Math.max(
    0,
    ...[...reader.entries('meta')].flatMap(({ key, value }) =>
      compactionKeys.includes(key.toString()) ? revisionIn(value) : [],
    ),
  );

interface Visitor {
  /** @param snapshotRevision undefined for the records of the snapshot @returns false to stop */
  record(record: KeyRecord, snapshotRevision: number | undefined): boolean;
  delta?(delta: Delta): void;
}

/** Visits the records of the snapshot and then those of the deltas, in revision order. */
async function eachRecord(
  reader: BoltReader,
  { deltas, bumpRevision, signal }: RebuildOptions,
  visitor: Visitor,
): Promise<{ revision: number; snapshotRevision: number }> {
  let revision = 0;
  let visited = 0;
  for (const entry of reader.entries('key')) {
    const record = readRecord(entry);
    if (!visitor.record(record, undefined)) return { revision, snapshotRevision: revision };
    revision = record.revision;
    if (++visited % recordsPerTurn === 0) await setImmediate(undefined, { signal });
  }
  // An empty etcd is at revision 1.
  const lastEntry = Math.max(revision, 1);
  // Before 3.5.16, a compaction removed the deletions of its own revision, which may be the newest (etcd#17780).
  const reached = bumpRevision ? revision + bumpRevision : compactedIn(reader);
  if (reached > lastEntry) {
    // etcdutl also marks a revision with an empty entry (`unsafeBumpBucketsRevision` in etcdutl/snapshot/v3_snapshot.go).
    revision = reached;
    visitor.record(readRecord({ key: revisionKey(revision), value: noBytes }), undefined);
  }
  revision = Math.max(revision, 1);
  const snapshotRevision = revision;
  for await (const delta of deltas(snapshotRevision, bumpRevision ? revision : lastEntry)) {
    signal.throwIfAborted();
    visitor.delta?.(delta);
    for (const { revision: next, changes } of delta.records) {
      let sub = 0;
      for (const change of changes) {
        const isDeletion = change.kind === 'delete';
        const value = isDeletion ? noBytes : change.value;
        const lease = isDeletion || change.lease === '0' ? 0n : BigInt(change.lease);
        const record = { revision: next, sub: sub++, isDeletion, key: change.key, value, lease };
        if (!visitor.record(record, snapshotRevision)) return { revision, snapshotRevision };
      }
      revision = next;
    }
  }
  return { revision, snapshotRevision };
}

/** A snapshot is a database file followed by its SHA-256. */
async function appendChecksum(file: string): Promise<void> {
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(file, { highWaterMark: 1024 * 1024 })) hash.update(chunk);
  await appendFile(file, hash.digest());
}
