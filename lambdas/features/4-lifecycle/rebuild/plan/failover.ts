// A failover restores a tenant from the backup bucket of another deployment. This file estimates its result from the
// descriptor, which is the copy of the tenant's record in that bucket, and the chosen backup (the pin).

import { revisionsBeyond } from '../../../../../contracts/etcd/revisions.ts';
import { detailsOf } from '../../../../engine/activity-of.ts';
import type { FailoverEstimate } from '../../../../model/record/rebuild.ts';
import { originOf } from '../../../../model/record/restore-source.ts';
import type { Descriptor } from '../../../2-records/backup/descriptor.ts';
import { bytesOf, type Pinned } from '../../../2-records/restore-source/plan/pin.ts';

/** The highest revision that the descriptor says was in the source's bucket when it was written. */
export function savedRevisionOf({ tenant }: Descriptor): number {
  const hibernation = detailsOf(tenant, 'hibernated');
  if (hibernation !== undefined) return hibernation.source.revision;
  const { backups, incarnation } = tenant;
  // `last` is the newest full snapshot, and `holder` the member that uploads the deltas after it.
  const { last, holder } = backups ?? {};
  return Math.max(
    last?.incarnation === incarnation.number ? last.revision : 0,
    holder?.incarnation === incarnation.number ? holder.shippedRevision : 0,
  );
}

/** @param lastWrite the highest revision that the bucket shows, and when it was saved */
export function estimateFailover(
  descriptor: Descriptor,
  { pin, gap, estimatedSeconds }: Extract<Pinned, { kind: 'pinned' }>,
  lastWrite: { readonly revision: number; readonly atMs: number },
): FailoverEstimate {
  const { tenant } = descriptor;
  const revision = pin.expectedRevision;
  const known = Math.max(tenant.highestRevision, savedRevisionOf(descriptor), lastWrite.revision);
  return {
    backupId: pin.backupId,
    revision,
    coveredUntil: pin.contentAt,
    // Only a hibernated tenant is known to have taken no write after its last snapshot.
    isComplete:
      revision === detailsOf(tenant, 'hibernated')?.source.revision && revision >= lastWrite.revision,
    lostRevisions: revisionsBeyond(revision, known, originOf(tenant)).revisions,
    gap: gap ?? null,
    doubt: pin.doubt ?? null,
    lastWriteAt: new Date(lastWrite.atMs).toISOString(),
    bytes: bytesOf(pin),
    seconds: estimatedSeconds,
  };
}
