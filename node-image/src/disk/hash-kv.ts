import type { BoltReader, Entry } from '../../../contracts/bolt/reader.ts';
import { ByteTable } from '../../../contracts/rebuild/byte-table.ts';
import { type KeyRecord, readRecord, revisionIn } from '../../../contracts/rebuild/records.ts';
import { compactedIn } from '../../../contracts/rebuild/replay.ts';
import { crc32c } from '../wal/crc32c.ts';

/** Called after each few milliseconds of work. The hash continues when it resolves, and fails if it rejects. */
export type Pause = () => Promise<unknown>;

interface Database {
  readonly reader: BoltReader;
  /** The revision of the last compaction that etcd has begun. */
  readonly compacted: number;
  /** The revision of the last one that it has finished. Up to here, a key has at most one entry. */
  readonly finished: number;
  readonly pause: Pause;
}

/**
 * Computes what etcd's HashKV answers for a revision, and counts the keys. Of the compacted entries, etcd hashes only the
 * values that keys have at that revision, unless there is no key at all (`kvHasher` in server/storage/mvcc/hash.go).
 * Memory grows with the number of compacted keys that have changed since, not with the database.
 * @throws BoltFormatError
 */
export async function hashKvOf(
  reader: BoltReader,
  revision: number,
  pause: Pause,
): Promise<{ hash: number; keys: number }> {
  const finishedAt = reader.value('meta', 'finishedCompactRev');
  const finished = finishedAt === undefined ? 0 : revisionIn(finishedAt);
  const database = { reader, compacted: compactedIn(reader), finished, pause };
  const { hash, keys, isBumped } = await scan(database, revision, revision);
  if (keys > 0 || isBumped || database.compacted === 0) return { hash, keys };
  return { hash: (await scan(database, revision, database.compacted)).hash, keys };
}

/** @param keptAt a compacted entry is hashed if it holds the value of its key at this revision */
async function scan(database: Database, revision: number, keptAt: number) {
  const { reader, compacted, finished, pause } = database;
  const isReplaced = await replacedUpTo(database, keptAt);
  // A running compaction has deleted some creations already, so the count starts from the keys that it will leave.
  const isBeingDeleted = finished < compacted ? await replacedUpTo(database, compacted) : () => false;
  let hash = crc32c(0, Buffer.from('key'));
  let keys = 0;
  // `etcdutl snapshot restore --bump-revision` writes an empty entry. etcd indexes it, but no client can read it.
  let isBumped = false;
  await visitWhile(reader.entries('key'), pause, (record) => {
    if (record.revision > revision) return false;
    const { entry, version } = record.stored!;
    if (record.key.length === 0) isBumped = true;
    else if (record.isDeletion) keys -= Number(record.revision > compacted);
    else keys += Number(record.revision > compacted ? version === 1 : !isBeingDeleted(record));
    if (record.revision > compacted || !(record.isDeletion || isReplaced(record)))
      hash = crc32c(crc32c(hash, entry.key), entry.value);
    return true;
  });
  return { hash, keys, isBumped };
}

/** Finds the compacted entries whose key has been changed or deleted up to a revision. */
async function replacedUpTo(
  { reader, compacted, finished, pause }: Database,
  revision: number,
): Promise<(record: KeyRecord) => boolean> {
  if (compacted === 0) return () => false;
  const changes = new ByteTable(['revision', 'sub']);
  await visitWhile(reader.entries('key', { backwards: true }), pause, (record) => {
    if (record.revision <= finished) return false;
    const { version, createRevision } = record.stored!;
    const mayReplace = record.isDeletion || (version !== 1 && createRevision <= compacted);
    if (record.revision <= revision && mayReplace && changes.find(record.key) === undefined) {
      const row = changes.rowOf(record.key);
      changes.set(row, 'revision', record.revision);
      changes.set(row, 'sub', record.sub);
    }
    return true;
  });
  return ({ key, revision: main, sub }) => {
    const row = changes.find(key);
    return row !== undefined && (changes.get(row, 'revision') - main || changes.get(row, 'sub') - sub) > 0;
  };
}

const bytesAtOnce = 2 * 2 ** 20;
/** Decoding an entry takes about as long as hashing this many bytes. */
const bytesPerEntry = 512;

async function visitWhile(
  entries: Iterable<Entry>,
  pause: Pause,
  visit: (record: KeyRecord) => boolean,
): Promise<void> {
  let bytes = 0;
  for (const entry of entries) {
    if (!visit(readRecord(entry))) return;
    bytes += entry.value.length + bytesPerEntry;
    if (bytes < bytesAtOnce) continue;
    bytes = 0;
    await pause();
  }
}
