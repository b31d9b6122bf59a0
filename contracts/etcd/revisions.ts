/** Added to every revision of a restored cluster, so that watchers notice (etcd's recovery guide; HyperShift too). */
const bump = 1_000_000_000;

/**
 * How many of the cluster's revisions a state lacks. Incarnations differ by multiples of the bump, so only the
 * remainder counts. 0 if the state is ahead of anything that the current incarnation has reached.
 */
export function revisionsBeyond(revision: number, known: number): number {
  const beyond = Math.max(0, known - revision) % bump;
  return beyond > bump / 2 ? 0 : beyond;
}

/** Added for safety: the record's highest revision lags behind etcd's by far less. */
const margin = 100_000_000;

/**
 * The bump that puts the new incarnation's revisions above every one that the tenant ever had. Otherwise a second
 * restore to an early state would use the revisions of the first one again.
 */
export const bumpFor = (
  { highestRevision }: { readonly highestRevision: number },
  revision: number,
): number => bump * Math.max(1, Math.ceil((highestRevision + margin - revision) / bump));

/**
 * The revision at which a cluster begins. etcdutl adds the bump to the revision of the last entry, or to 0 if there is
 * none (`unsafeGetLatestRevision` in etcdutl/snapshot/v3_snapshot.go), although such an etcd reports revision 1.
 */
export const revisionAfterBump = (revision: number, bumpRevision: number): number =>
  revision === 1 && bumpRevision > 0 ? bumpRevision : revision + bumpRevision;

/**
 * An upper bound for the revisions of so many later incarnations, of which only the numbers are known. Each began at
 * most a bump and the margin above its predecessor, and is allowed the rest of a second bump for its writes.
 */
export const highestAfter = (highestRevision: number, incarnations: number): number =>
  highestRevision + 2 * bump * incarnations;

/** Whether only the bump of an incarnation that the record does not know can have led to this revision. */
export const isOfLaterIncarnation = (
  { highestRevision }: { readonly highestRevision: number },
  revision: number,
): boolean => revision >= highestRevision + margin;
