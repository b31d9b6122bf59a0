import { ulidMs } from '../lib/ulid.ts';
import type { DeltaRef } from './keys.ts';

/** Where the replay ends, inclusive: at the revision or the time, whichever comes first. Default: the last delta. */
export interface Until {
  readonly revision?: number | undefined;
  /**
   * Milliseconds since 1970; only for deltas without time marks. The replay ends with the first delta that was closed
   * later, and the worker cuts that delta by the times in its records.
   */
  readonly atMs?: number | undefined;
}

export type Chain =
  | {
      readonly kind: 'whole';
      /** In order, and only those that are needed; neighbours may overlap. */
      readonly segments: readonly DeltaRef[];
      /** The last revision that they reach, or that of the full snapshot if there are none. */
      readonly last: number;
    }
  | {
      readonly kind: 'gap';
      /** The usable deltas before the gap. */
      readonly segments: readonly DeltaRef[];
      readonly last: number;
      /** The revisions that no delta holds. */
      readonly from: number;
      readonly to: number;
    };

/**
 * The fewest deltas that hold every revision after `revision`, up to `until`. The input may be unordered and may
 * contain overlaps and duplicates, because two nannies may ship the same content for a while. Every etcd revision has a
 * change, so a revision that is in no delta is missing.
 */
export function chainOf(revision: number, deltas: readonly DeltaRef[], until: Until = {}): Chain {
  const sorted = [...deltas].sort((a, b) => a.first - b.first || (a.id < b.id ? -1 : 1));
  const segments: DeltaRef[] = [];
  let last = revision;
  let next = 0;
  /** The deltas that hold revision `last` + 1. */
  let candidates: DeltaRef[] = [];
  const better = until.atMs === undefined ? further : earlier;
  while (!reached(until, last, segments.at(-1))) {
    for (; next < sorted.length && sorted[next]!.first <= last + 1; next += 1) candidates.push(sorted[next]!);
    candidates = candidates.filter((delta) => delta.last > last);
    if (candidates.length === 0) {
      const behind = sorted[next];
      if (behind !== undefined) return { kind: 'gap', segments, last, from: last + 1, to: behind.first - 1 };
      if (until.revision === undefined) break;
      return { kind: 'gap', segments, last, from: last + 1, to: until.revision };
    }
    const best = candidates.reduce(better);
    segments.push(best);
    last = best.last;
  }
  return { kind: 'whole', segments, last };
}

function reached(until: Until, last: number, newest: DeltaRef | undefined): boolean {
  if (until.revision !== undefined && last >= until.revision) return true;
  return until.atMs !== undefined && newest !== undefined && closedAtMs(newest) > until.atMs;
}

/** A nanny that ships revisions again receives them late, so the times in the first copy are the better ones. */
const earlier = (a: DeltaRef, b: DeltaRef): DeltaRef => (b.id < a.id ? b : a);

const further = (a: DeltaRef, b: DeltaRef): DeltaRef => {
  if (a.last === b.last) return earlier(a, b);
  return b.last > a.last ? b : a;
};

/** When it was closed, by the clock of the nanny that shipped it. Milliseconds since 1970. */
export const closedAtMs = (delta: Pick<DeltaRef, 'id'>): number => ulidMs(delta.id);
