// Corrects a record that is behind the bucket, when no cluster serves.
//
// Every restore, recovery or wake starts a new *incarnation* of the cluster, with the next number and with revisions far
// above the earlier ones. If the record says incarnation 3 and the bucket shows 5, the next restore would use the number
// 4 and its revisions a second time. So the record skips ahead to 5.

import { bumpFor, highestAfter } from '../../../../../contracts/etcd/revisions.ts';
import { detailsOf } from '../../../../engine/activity-of.ts';
import { awaitsNextCluster, withPhaseOf, withPhaseOfHealth } from '../../../../engine/phase.ts';
import { nextMembers, withMembers } from '../../../../model/members.ts';
import type { RestoreSource } from '../../../../model/record/restore-source.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { deferCurrent, resumable } from '../../../1-cluster/operations/deferred.ts';
import { withoutRepair } from '../../../3-maintenance/repair/changes.ts';
import { withoutHandover } from '../../handover/changes.ts';

/** @param newest the newest incarnation that the bucket shows */
export function withIncarnationsSkipped(record: TenantRecord, newest: number, now: Date): TenantRecord {
  const { incarnation } = record;
  const highestRevision = highestAfter(record.highestRevision, newest - incarnation.number);
  /** Makes a cluster that starts from this snapshot begin above the revisions of the skipped incarnations. */
  const withHigherBump = (source: RestoreSource): RestoreSource => ({
    ...source,
    bumpRevision: bumpFor({ highestRevision }, source.revision),
  });

  // A cluster that is still starting goes on under the new number.
  if (incarnation.state !== 'formed') {
    const restore = incarnation.restore && { restore: withHigherBump(incarnation.restore) };
    return { ...record, highestRevision, incarnation: { ...incarnation, number: newest, ...restore } };
  }

  // Members that were launched for the next incarnation are renumbered rather than stopped. They may be the members of a
  // skipped incarnation that only failed to answer.
  const renumbered = nextMembers(record).map((member) => ({ ...member, forIncarnation: newest + 1 }));
  const skipped = {
    ...withoutOutdatedWork(withMembers(record, renumbered)),
    highestRevision,
    incarnation: { ...incarnation, number: newest },
  };

  const hibernation = detailsOf(record, 'hibernated');
  if (hibernation !== undefined) {
    const { since, source } = hibernation;
    return withPhaseOf(skipped, 'hibernated', { since, source: withHigherBump(source) });
  }
  // The work that was to bring the next cluster is dropped, so the phase has to follow the tenant's health again.
  if (awaitsNextCluster(record))
    return withPhaseOfHealth(skipped, now.toISOString(), 'the record was outdated');
  return skipped;
}

/** Drops the repair and any operation that would replace the cluster, because they have chosen an outdated source. */
function withoutOutdatedWork(record: TenantRecord): TenantRecord {
  const { operation, ...withoutOperation } = withoutRepair(withoutHandover(record));
  if (operation === undefined) return withoutOperation;
  const replacesCluster = ['restore', 'hibernate', 'wake'].includes(operation.kind);
  if (replacesCluster) return withoutOperation;

  const withOperation = { ...withoutOperation, operation };
  // Only a restore brings the cluster back, so an operation that can be resumed later waits for that.
  return resumable.includes(operation.kind) ? deferCurrent(withOperation) : withOperation;
}
