import { createHash } from 'node:crypto';
import { plural } from '../../../output/format.ts';

export const keyPrefix = '/nanny-check/';

/** 1 KiB that does not compress, and that differs for each key. */
export const valueFor = (key: string): Buffer =>
  createHash('shake256', { outputLength: 1_024 }).update(key).digest();

/** A point in the history of one cluster. */
export interface Position {
  readonly clusterId: string;
  readonly revision: number;
}

/** An acknowledged write. No key is written again after that. */
export interface Write extends Position {
  readonly key: string;
  /** A restore was asked to go back to before it. */
  readonly isDiscarded?: true;
}

/** The writes as they must be after a restore to this position. Those on the new cluster stay. */
export const restoredTo = (writes: readonly Write[], { clusterId, revision }: Position): Write[] =>
  writes.map((write) =>
    write.clusterId === clusterId && write.revision > revision ? { ...write, isDiscarded: true } : write,
  );

/** How the stored keys differ from the writes. A write that was never acknowledged may or may not be stored. */
export function differences(writes: readonly Write[], stored: ReadonlyMap<string, Buffer>): string[] {
  const kinds = {
    missing: writes.filter(({ key, isDiscarded }) => !isDiscarded && !stored.has(key)),
    'with a wrong value': writes.filter(({ key }) => stored.get(key)?.equals(valueFor(key)) === false),
    'from after the restore point': writes.filter(({ key, isDiscarded }) => isDiscarded && stored.has(key)),
  };
  return Object.entries(kinds)
    .filter(([, found]) => found.length > 0)
    .map(([kind, found]) => `${plural(found.length, 'key')} ${kind}, first ${found[0]!.key}`);
}
