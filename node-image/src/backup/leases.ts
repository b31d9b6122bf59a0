import type { LeaseRecord } from '../../../contracts/delta/delta.ts';
import type { Timing } from '../../../contracts/lib/timing.ts';
import type { EtcdClient } from '../etcd/client.ts';

const askedAtOnce = 16;
const tries = 3;
const retryMs = 300;
const timeoutMs = 2_000;
/** Leases are listed at most once a second, and less often if there are many: every 3.6 s for 30,000 leases of 12 bytes. */
const listEveryMs = 1_000;
const listBytesPerMs = 100;

/** Reads the leases of a delta from etcd. Nothing is cached, because a client can grant an id again with another TTL. */
export class LeaseTimes {
  readonly #timing: Timing;
  /** Leases that were shipped without a TTL because etcd did not answer. The next delta names them again. */
  #unanswered = new Set<string>();
  #nextListAt = 0;

  constructor(timing: Timing) {
    this.#timing = timing;
  }

  /** The TTLs of these leases. If etcd does not report a lease, its TTL is 0, so that its puts are still shipped. */
  async of(
    ids: ReadonlySet<string>,
    etcd: Pick<EtcdClient, 'call'>,
    signal: AbortSignal,
  ): Promise<LeaseRecord[]> {
    const all = [...new Set([...ids, ...this.#unanswered])];
    const ttls = new Map<string, number | undefined>();
    for (let from = 0; from < all.length; from += askedAtOnce) {
      const some = all.slice(from, from + askedAtOnce);
      await Promise.all(some.map(async (id) => ttls.set(id, await this.#ask(id, etcd, signal))));
      // The writes matter more than their TTLs, and would wait as long for each further group.
      if (some.every((id) => ttls.get(id) === undefined)) break;
    }
    this.#unanswered = new Set(all.filter((id) => ttls.get(id) === undefined));
    // A lease of an earlier delta that has ended meanwhile is left out: it may have had a long TTL.
    return all.map((id) => ({ id, ttl: ttls.get(id) ?? 0 })).filter(({ id, ttl }) => ttl > 0 || ids.has(id));
  }

  /**
   * All leases that exist now (`Delta.liveLeases`). undefined if it is too soon to ask again, or etcd does not answer.
   */
  async live(etcd: Pick<EtcdClient, 'leaseList'>): Promise<Buffer | undefined> {
    if (performance.now() < this.#nextListAt) return undefined;
    const list = await etcd.leaseList(timeoutMs).catch(() => undefined);
    this.#nextListAt = performance.now() + Math.max(listEveryMs, (list?.length ?? 0) / listBytesPerMs);
    return list;
  }

  /** @returns 0 if the lease no longer exists, and undefined if etcd does not answer */
  async #ask(id: string, etcd: Pick<EtcdClient, 'call'>, signal: AbortSignal): Promise<number | undefined> {
    for (let attempt = 0; attempt < tries && !signal.aborted; attempt += 1) {
      try {
        return Number((await etcd.call('leaseTimeToLive', { id }, timeoutMs)).grantedTtl);
      } catch {
        await this.#timing.sleep(retryMs, signal);
      }
    }
    return undefined;
  }
}
