import { BoltReader } from '../../../contracts/bolt/reader.ts';
import { readRecord } from '../../../contracts/rebuild/records.ts';
import { type LargeLease, largeLeaseKeys } from '../../../contracts/wire/large-lease.ts';
import type { EtcdClient } from '../etcd/client.ts';

/** Longer than the 5 s for which etcd waits for its backlog first (`waitAppliedIndex` in server/etcdserver/v3_server.go). */
const timeoutMs = 6_000;
const sampledChanges = 64;
const sampledBytes = 256 * 1024;
const scannedBytes = 16 * 1024 * 1024;
/** Limits the listings, so a long one is made less often: every 20 s for 20,000 keys. */
const pauseMsPerKey = 1;
const leastPauseMs = 1_000;
const pauseAfterFailureMs = 20_000;
const mostRemembered = 1_000;

interface Totals {
  readonly keys: number;
  /** Puts and deletions since etcd's start. */
  readonly changes: number;
}

/**
 * Finds a lease with too many keys. etcd has no metric for that, and listing the keys of every lease would be expensive.
 * Such a lease does harm only when keys are put with it, so the candidates are the leases of the newest changes. At most
 * one is counted each second, and none while nothing is written or the whole database has too few keys.
 */
export class LeaseSizes {
  readonly #etcd: () => Pick<EtcdClient, 'leaseKeyCount'>;
  readonly #database: string;
  /** For each small lease, the number of changes before which it cannot have become large. */
  readonly #smallUntil = new Map<bigint, number>();
  #large: { readonly id: bigint; readonly keys: number } | undefined;
  #checkedChanges = 0;
  #nextCheckMs = 0;

  /** @param database the path of etcd's database file */
  constructor(etcd: () => Pick<EtcdClient, 'leaseKeyCount'>, database: string) {
    this.#etcd = etcd;
    this.#database = database;
  }

  get large(): LargeLease | undefined {
    if (this.#large === undefined) return undefined;
    const { id, keys } = this.#large;
    const unit = 10 ** (String(keys).length - 1);
    return { id: id.toString(16).padStart(16, '0'), keys: keys - (keys % unit) };
  }

  /** Counts the keys of one lease if that is due. Never rejects. */
  async check({ keys, changes }: Totals, nowMs: number): Promise<void> {
    if (keys < largeLeaseKeys) this.#large = undefined;
    if (keys < largeLeaseKeys || changes === this.#checkedChanges || nowMs < this.#nextCheckMs) return;
    const hasRestarted = changes < this.#checkedChanges;
    if (hasRestarted || this.#smallUntil.size >= mostRemembered) this.#smallUntil.clear();
    this.#checkedChanges = changes;
    const id = this.#large?.id ?? this.#candidate(changes);
    if (id === undefined) return;
    this.#nextCheckMs = Number.POSITIVE_INFINITY;
    try {
      const count = await this.#etcd().leaseKeyCount(String(id), timeoutMs);
      this.#large = count >= largeLeaseKeys ? { id, keys: count } : undefined;
      this.#smallUntil.set(id, changes + largeLeaseKeys - count);
      this.#nextCheckMs = nowMs + Math.max(leastPauseMs, count * pauseMsPerKey);
    } catch {
      // The lease may have stalled etcd already. Its file still shows the lease, if enough of its keys are recent.
      this.#large ??= this.#amongNewestChanges(id);
      this.#checkedChanges -= 1;
      this.#nextCheckMs = nowMs + pauseAfterFailureMs;
    }
  }

  /** The most used lease that may be large. */
  #candidate(changes: number): bigint | undefined {
    return [...newestKeysByLease(this.#database, sampledChanges, sampledBytes)]
      .sort(([, a], [, b]) => b - a)
      .find(([id]) => changes >= (this.#smallUntil.get(id) ?? 0))?.[0];
  }

  #amongNewestChanges(id: bigint) {
    const keys = newestKeysByLease(this.#database, 2 * largeLeaseKeys, scannedBytes).get(id) ?? 0;
    return keys >= largeLeaseKeys ? { id, keys } : undefined;
  }
}

/**
 * Counts the keys of each lease among the newest changes in the file of a running etcd. Unlike `readLive`, this accepts a
 * concurrent commit, which a long read cannot avoid and which can only make the count inexact.
 */
function newestKeysByLease(database: string, mostChanges: number, mostBytes: number): Map<bigint, number> {
  const counts = new Map<bigint, number>();
  const seen = new Set<string>();
  let [changes, bytes] = [0, 0];
  let reader: BoltReader | undefined;
  try {
    reader = new BoltReader(database);
    for (const entry of reader.entries('key', { backwards: true })) {
      const { key, lease } = readRecord(entry);
      const name = key.toString('latin1');
      if (lease !== 0n && !seen.has(name)) counts.set(lease, (counts.get(lease) ?? 0) + 1);
      seen.add(name);
      changes += 1;
      bytes += entry.value.length;
      if (changes >= mostChanges || bytes >= mostBytes) break;
    }
  } catch {
    // A page was overwritten during the read, or the file is being replaced.
  } finally {
    reader?.close();
  }
  return counts;
}
