import type { DeltaRef } from '../backup/keys.ts';
import type { Delta } from '../delta/delta.ts';
import type { WorkOrder } from '../wire/work-order.ts';
import { type FetchDeps, fetchDelta } from './fetch.ts';

/** S3 answers a GET after some tens of milliseconds, so several deltas are fetched at once. */
const maxAhead = 4;

/**
 * Fetches consecutive deltas and trims them, so that their records are exactly the revisions after `revision` up to the
 * end that the order names.
 * @throws WorkError
 */
export async function* deltasOf(
  { bucket, until }: Pick<WorkOrder, 'bucket' | 'until'>,
  revision: number,
  chain: readonly DeltaRef[],
  deps: FetchDeps & { readonly onDelta: (delta: DeltaRef) => void },
  signal: AbortSignal,
): AsyncGenerator<Delta> {
  const untilMs = until?.at === undefined ? Number.POSITIVE_INFINITY : Date.parse(until.at);
  const untilRevision = until?.revision ?? Number.POSITIVE_INFINITY;
  const fetching: Promise<Delta>[] = [];
  let reached = revision;
  for (const [n, delta] of chain.entries()) {
    for (const next of chain.slice(n + fetching.length, n + maxAhead)) {
      const download = fetchDelta(bucket, next, deps, signal);
      // A failure is thrown when this delta's turn comes.
      download.catch(() => undefined);
      fetching.push(download);
    }
    const content = await fetching.shift()!;
    const unread = content.records.filter((record) => record.revision > reached);
    const end = unread.findIndex((record) => record.revision > untilRevision || record.seenAtMs > untilMs);
    const records = end < 0 ? unread : unread.slice(0, end);
    if (records.length > 0) yield { ...content, records };
    if (end >= 0) return;
    reached = Math.max(reached, delta.last);
    deps.onDelta(delta);
  }
}
