import { setImmediate } from 'node:timers/promises';
import { BoltReader } from '../../../contracts/bolt/reader.ts';
import { Keys } from '../../../contracts/rebuild/keys.ts';
import { Leases } from '../../../contracts/rebuild/leases.ts';
import { type KeyRecord, readRecord } from '../../../contracts/rebuild/records.ts';
import { compactedIn } from '../../../contracts/rebuild/replay.ts';
import { crc32c } from '../wal/crc32c.ts';

// Reads a database that no etcd has open.

/** The keys of the bucket `key` begin with their revision. A database without any is at revision 1. */
export function revisionOf(database: string): number | undefined {
  let reader: BoltReader | undefined;
  try {
    reader = new BoltReader(database);
    return Number(reader.lastEntry('key')?.key.readBigUInt64BE() ?? 1);
  } catch {
    // A member with a missing or damaged database must still report its status and be sealed.
    return undefined;
  } finally {
    reader?.close();
  }
}

/**
 * HashKV at a revision, by default the last. Of the compacted entries, etcd hashes only the values that keys have at that
 * revision, unless there is no key at all (`kvHasher` in server/storage/mvcc/hash.go).
 * @throws BoltFormatError
 */
export async function hashOf(reader: BoltReader, revision = Number.POSITIVE_INFINITY): Promise<number> {
  const compacted = compactedIn(reader);
  const keys = new Keys(new Leases());
  await visitUpTo(reader, revision, (record) => keys.apply(record));
  const isEmpty = keys.finish() === 0;
  let hash = crc32c(0, Buffer.from('key'));
  await visitUpTo(reader, revision, (record) => {
    const { key, value } = record.stored!.entry;
    if (record.revision > compacted || (!record.isDeletion && (isEmpty || keys.entryIfLatest(record))))
      hash = crc32c(crc32c(hash, key), value);
  });
  return hash;
}

/** A nanny has to answer requests while it reads gigabytes. */
const bytesAtOnce = 2 ** 20;

async function visitUpTo(
  reader: BoltReader,
  revision: number,
  visit: (record: KeyRecord) => void,
): Promise<void> {
  let bytes = 0;
  for (const entry of reader.entries('key')) {
    const record = readRecord(entry);
    if (record.revision > revision) return;
    visit(record);
    bytes += entry.value.length;
    if (bytes >= bytesAtOnce) bytes = await setImmediate(0);
  }
}
