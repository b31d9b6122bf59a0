import { lateMs } from '../../engine/age.ts';
import type { MetricSink } from '../../engine/ports/metrics.ts';
import type { SweepDeps } from '../../engine/sweep-deps.ts';
import { dueShards } from '../../model/due-shard.ts';

/** Tenants taken from one shard in one round; the next round takes the rest. */
const duePerShard = 200;

/** Removing the backups of a deleted tenant is not urgent. */
const tombstonesPerRound = 10;

/**
 * Queues a sweep of each tenant that is due. That includes tenants whose message was lost or
 * whose operation hangs. If a tenant has been due since the round before last, the metric UnseenSeconds reports it.
 */
export async function sweepDue(
  deps: Pick<SweepDeps, 'cell' | 'store' | 'dispatcher' | 'clock'> & { readonly metrics?: MetricSink },
): Promise<number> {
  const now = deps.clock.now();
  const shards = await Promise.all(
    Array.from({ length: dueShards }, (_, shard) =>
      deps.store.due({ cell: deps.cell.id, shard, now, limit: duePerShard }),
    ),
  );
  const due = shards.flat();
  const waitsMs = Math.max(0, ...due.map(({ nextCheckAt }) => now.getTime() - Date.parse(nextCheckAt)));
  if (waitsMs > lateMs) deps.metrics?.fleet({ UnseenSeconds: Math.round(waitsMs / 1000) });
  for (let from = 0; from < due.length; from += dueShards) {
    await Promise.all(
      due.slice(from, from + dueShards).map(({ tenantId }) => deps.dispatcher.enqueue(tenantId, 'sweep')),
    );
  }
  const tombstones = await deps.store.dueTombstones({ cell: deps.cell.id, now, limit: tombstonesPerRound });
  for (const id of tombstones) await deps.dispatcher.enqueue(id, 'backup');
  return due.length;
}
