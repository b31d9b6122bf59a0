import { BoltReader } from '../../../contracts/bolt/reader.ts';
import { storedLease } from '../../../contracts/rebuild/leases.ts';
import { revisionIn } from '../../../contracts/rebuild/records.ts';

export interface StoredTtls {
  /** The database has every write up to this revision. etcd commits every 100 ms. */
  readonly revision: number;
  /** The granted TTLs in seconds, by lease ID. A lease that is missing does not exist at that revision. */
  readonly ttls: ReadonlyMap<string, number>;
}

const tries = 3;

/**
 * Reads TTLs from the database file of a running etcd. That is much cheaper than a call for each lease, and works while etcd
 * hangs, restarts or has no leader.
 *
 * No lock is taken. bbolt reuses a page only in a transaction after the one that has freed it (`ReleasePendingPages` in
 * internal/freelist/shared.go), so a read is consistent if nothing was committed meanwhile.
 * @returns undefined if the file cannot be read now
 */
export function readStoredTtls(database: string, ids: Iterable<string>): StoredTtls | undefined {
  const keys = [...ids].map(keyOf).sort(Buffer.compare);
  for (let attempt = 0; attempt < tries; attempt += 1) {
    let reader: BoltReader | undefined;
    try {
      reader = new BoltReader(database);
      const stored = read(reader, keys);
      if (!reader.isOutdated) return stored;
    } catch {
      // A page was overwritten during the read, or the file is being replaced.
    } finally {
      reader?.close();
    }
  }
  return undefined;
}

function read(reader: BoltReader, keys: readonly Buffer[]): StoredTtls {
  const ttls = new Map<string, number>();
  for (const { value } of reader.entriesWith('lease', keys)) {
    const { id, ttl } = storedLease.decode(value);
    ttls.set(id, Number(ttl));
  }
  const last = reader.lastEntry('key');
  return { revision: last ? revisionIn(last.key) : 0, ttls };
}

function keyOf(id: string): Buffer {
  const key = Buffer.allocUnsafe(8);
  key.writeBigInt64BE(BigInt(id));
  return key;
}
