// Each member removes compacted revisions in the background. A physical compaction answers when its member has done so.

import type { EtcdClient } from './client.ts';

/** A database can reach 8 GB, and its disk may be slow. */
const timeoutMs = 30 * 60_000;

export async function compact(etcd: Pick<EtcdClient, 'call'>, revision: number): Promise<object> {
  await etcd.call('compact', { revision: String(revision), physical: true }, timeoutMs);
  return {};
}

/**
 * Waits until the member's compactions have ended, or until the request fails for another reason. etcd refuses every
 * compaction to revision -1, but a physical one only after the earlier ones have ended (`updateCompactRev` in
 * server/storage/mvcc/kvstore.go, and `Compact` in server/etcdserver/v3_server.go).
 */
export async function awaitCompactions(etcd: Pick<EtcdClient, 'call'>): Promise<void> {
  await compact(etcd, -1).catch(() => undefined);
}
