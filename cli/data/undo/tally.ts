import type { UndoResult } from '../../../client/text/data/documents.ts';
import type { Objects } from './objects.ts';
import { skipsAmong } from './rules.ts';
import type { Skip } from './stored.ts';
import type { Targets, UndoTarget } from './targets.ts';

export interface Tally extends Pick<UndoResult, 'done' | 'missing'> {
  /** By key. */
  readonly conflicts: ReadonlyMap<string, Skip>;
}

/** Judges each object at the end of an undo. */
export function tally(objects: Objects, targets: Targets, nowMs: number): Tally {
  const skips = skipsAmong(objects, targets.open(), nowMs);
  const verdictOf = (target: UndoTarget): 'back' | 'unwritten' | Skip => {
    if (targets.unobserved.has(target.key)) return 'back';
    if (!targets.isBack(target)) return skips.get(target.key) ?? 'unwritten';
    if (targets.isUnverified(target)) return { reason: 'unverified' };
    return targets.differenceOf(target) ?? 'back';
  };
  const result = { done: 0, missing: 0, conflicts: new Map<string, Skip>() };
  for (const target of targets.all.values()) {
    const verdict = verdictOf(target);
    if (typeof verdict === 'object') result.conflicts.set(target.key, verdict);
    if (verdict === 'back') result.done += Number(target.isPlanned);
    else if (verdict === 'unwritten' || !['superseded', 'unverified'].includes(verdict.reason))
      result.missing += 1;
  }
  return result;
}
