import type { Tombstone } from '../../../../model/tombstone.ts';

export interface Incarnations {
  readonly first: number;
  readonly last: number;
}

/**
 * The incarnations that the deleted tenant ran itself. If it was restored from an earlier tenant of its name, its tombstone
 * also includes the incarnations of that tenant. Undefined for a tombstone of an older release.
 * @param tombstones all tombstones of the name
 */
export function ownIncarnations(
  { incarnations, deletedAt }: Tombstone,
  tombstones: readonly Tombstone[],
): Incarnations | undefined {
  if (incarnations === undefined) return undefined;
  const earlier = tombstones.filter((other) => other.deletedAt < deletedAt);
  const first = Math.max(incarnations.first, ...earlier.map((other) => (other.incarnations?.last ?? 0) + 1));
  return { first, last: incarnations.last };
}

export const isWithin = ({ first, last }: Incarnations, incarnation: number | undefined): boolean =>
  incarnation !== undefined && incarnation >= first && incarnation <= last;
