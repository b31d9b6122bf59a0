import { randomUUID } from 'node:crypto';
import { dayMs } from '../../../contracts/lib/time-units.ts';
import type { StoredObject } from './stored-object.ts';

/** The entries that a versioned bucket keeps for a key in addition to its newest object. */
export type FormerVersion =
  | (StoredObject & { readonly versionId: string; readonly formerSince: string })
  /** A delete marker: there is no object under the key since `modifiedAt`. */
  | { readonly marker: true; readonly key: string; readonly versionId: string; readonly modifiedAt: string };

export const newVersionId = (): string => randomUUID().replaceAll('-', '');

export const isMarker = (version: FormerVersion): version is Extract<FormerVersion, { marker: true }> =>
  'marker' in version;

/** Object Lock: until `retainUntil` only a caller that may bypass the lock can delete this version. */
export const isLocked = (version: FormerVersion | StoredObject, now: number): boolean =>
  'retainUntil' in version && version.retainUntil !== undefined && Date.parse(version.retainUntil) > now;

/** Versions that the lifecycle rules of the bucket delete now. */
export function expired(
  former: ReadonlyMap<string, FormerVersion>,
  live: { has(key: string): boolean },
  days: number,
  now: number,
): FormerVersion[] {
  const all = [...former.values()];
  const old = all.filter(
    (version) =>
      !isMarker(version) && Date.parse(version.formerSince) + days * dayMs <= now && !isLocked(version, now),
  );
  const left = new Set(all.filter((one) => !isMarker(one) && !old.includes(one)).map(({ key }) => key));
  // A marker is useless once there is no version left that it hides.
  const idle = all.filter((one) => isMarker(one) && !left.has(one.key) && !live.has(one.key));
  return [...old, ...idle];
}
