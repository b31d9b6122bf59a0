import { bumpFor, highestAfter } from '../../../../contracts/etcd/revisions.ts';
import { detailsOf } from '../../../engine/activity-of.ts';
import { awaitsNextCluster, withPhaseOf, withPhaseOfHealth } from '../../../engine/phase.ts';
import { nextMembers, withMembers } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/tenant.ts';
import { withoutHandover } from '../../handover/changes.ts';
import { deferCurrent, resumable } from '../../operations/deferred.ts';
import { withoutRepair } from '../../repair/changes.ts';
import type { RestoreSource } from '../../restore-source/state.ts';

/**
 * Moves an outdated record past the incarnations that the bucket shows, so that the next one reuses neither their
 * numbers nor their revisions. Work that would replace the cluster is dropped, because it chose an outdated source.
 */
export function pastIncarnation(record: TenantRecord, number: number, now: Date): TenantRecord {
  const { incarnation } = record;
  const highestRevision = highestAfter(record.highestRevision, number - incarnation.number);
  const raised = (source: RestoreSource): RestoreSource => ({
    ...source,
    bumpRevision: bumpFor({ highestRevision }, source.revision),
  });
  if (incarnation.state !== 'formed') {
    const restore = incarnation.restore && { restore: raised(incarnation.restore) };
    return { ...record, highestRevision, incarnation: { ...incarnation, number, ...restore } };
  }
  // They do not leave, because they may be the members of a skipped incarnation that only failed to answer.
  const next = nextMembers(record).map((member) => ({ ...member, forIncarnation: number + 1 }));
  const { operation, ...rest } = withoutRepair(withoutHandover(withMembers(record, next)));
  const continues = operation && !['restore', 'hibernate', 'wake'].includes(operation.kind);
  const kept = { ...rest, ...(continues && { operation }) };
  const past = {
    // Only a restore brings the cluster back, so a change of its members has to wait for that.
    ...(continues && resumable.includes(operation.kind) ? deferCurrent(kept) : kept),
    highestRevision,
    incarnation: { ...incarnation, number },
  };
  const hibernation = detailsOf(record, 'hibernated');
  if (hibernation !== undefined)
    return withPhaseOf(past, 'hibernated', { since: hibernation.since, source: raised(hibernation.source) });
  if (!awaitsNextCluster(record)) return past;
  return withPhaseOfHealth(past, now.toISOString(), 'the record was outdated');
}
