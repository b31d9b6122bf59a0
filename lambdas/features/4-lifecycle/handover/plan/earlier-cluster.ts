// A tenant keeps the disks of its earlier clusters for a while. Their data must not be mistaken for the lost cluster's.

import { isOfLaterIncarnation } from '../../../../../contracts/etcd/revisions.ts';
import { type Handover, requiredRevisionOf, type Saved } from '../../../../model/record/handover.ts';

/**
 * Whether two revisions are so far apart that they belong to different incarnations. Each restore or recovery adds a
 * billion to the revision, so 5,000 is of an earlier incarnation than 1,000,004,000.
 */
export const isOfEarlierIncarnation = (revision: number, than: number): boolean =>
  isOfLaterIncarnation({ highestRevision: revision }, than);

/** Whether the snapshot is from a disk of a cluster before the lost one. It may hold writes that were rolled back. */
export function isOfEarlierCluster(handover: Handover, { source, from }: Saved): boolean {
  const required = requiredRevisionOf(handover);
  // After a failed start, the failed source's revision is known to be of the lost cluster, so the disk is compared with
  // it. Otherwise the listing says whether the disk is of an earlier cluster.
  if (required !== undefined)
    return source.kind === 'disk' && isOfEarlierIncarnation(source.revision, required);
  return (handover.listing?.disks ?? []).some(({ member, isFormer }) => isFormer && member === from);
}
