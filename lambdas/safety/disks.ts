// Safety rule S6 for the deletion of disks. The EBS volume of a member outlives its task, and a recovery may need it as
// the source of a new cluster. Each function returns the reason to keep a disk, or undefined.

import { membersAre } from '../../contracts/api/amounts.ts';
import {
  isDisposable,
  isFormerMember,
  isKept,
  isOfMemberOrWorker,
} from '../features/1-cluster/disks/ownership.ts';
import { quorumView } from '../features/1-cluster/quorum/quorum-view.ts';
import type { Disk } from '../model/disk.ts';
import type { Tombstone } from '../model/tombstone.ts';
import type { Rule, SafetyContext } from './rule.ts';

/** S6: a disk that may still be a source is kept: a member's disk, or any that has served while the cluster is unhealthy. */
export const disksStay: Rule = (context) => {
  const { step, tenant, observation } = context;
  if (step.kind !== 'remove-disks') return undefined;
  const { disks } = observation;
  if (disks === undefined) return "the tenant's disks have not been listed, so none is removed";
  for (const volumeId of step.volumeIds) {
    const disk = disks.find((each) => each.volumeId === volumeId);
    if (disk === undefined) return `${volumeId} is not a disk of ${tenant.tenantId}`;
    const reason = whyDiskStays(context, disk);
    if (reason !== undefined) return reason;
  }
  const removed = disks.filter(({ volumeId }) => step.volumeIds.includes(volumeId));
  // The disks of workers, and of members that never served, need not wait for a healthy cluster.
  const holdsNothing = removed.every((disk) => isDisposable(tenant, disk, context.now));
  return holdsNothing && tenant.paused === undefined ? undefined : whyStillNeeded(context);
};

function whyDiskStays({ tenant, now }: SafetyContext, disk: Disk): string | undefined {
  const { volumeId, memberName } = disk;
  const { status } = tenant;
  if (disk.state === 'attached') return `${volumeId} is in use`;
  if (status.phase === 'deleting') return undefined;
  if (isOfMemberOrWorker(tenant, disk)) return `${volumeId} is the disk of ${memberName}`;
  if (isKept(tenant, memberName, now)) {
    return `${volumeId} belongs to a replaced cluster and is kept until ${tenant.disks!.kept![memberName]}`;
  }
  if (!isFormerMember(tenant, memberName)) {
    return `${volumeId} is the disk of ${memberName}, and the record does not say that it has left`;
  }
  if ((status.phase === 'hibernated' || status.phase === 'failed') && disk.createdAt > status.since) {
    return `${volumeId} is newer than the record, which may be outdated`;
  }
  return undefined;
}

/** Why former disks are still needed; undefined if other members or a snapshot hold everything. */
function whyStillNeeded({ tenant, observation, now }: SafetyContext): string | undefined {
  const { status, spec, paused } = tenant;
  if (paused !== undefined && status.phase !== 'deleting') return 'automation is paused';
  switch (status.phase) {
    // A hibernated tenant's data is in a snapshot. A failed tenant never had any data.
    case 'hibernated':
    case 'failed':
      return undefined;
    case 'moved':
      return tenant.departure?.state === 'stopped' ? undefined : 'the move can still be rolled back';
    case 'deleting': {
      if (!observation.allTasks) return 'the tasks of the tenant have not been listed';
      const alive = Object.values(observation.tasks).filter((task) => task.lastStatus !== 'STOPPED');
      return alive.length > 0 ? `${alive.length} tasks of the tenant are not confirmed STOPPED` : undefined;
    }
    case 'available': {
      if (tenant.remediation !== undefined) return 'the cluster is being repaired';
      const { healthy, ambiguous } = quorumView(tenant, observation, now);
      if (ambiguous !== undefined) return ambiguous;
      return healthy.length < spec.members
        ? `${membersAre(healthy.length, spec.members)} healthy: former members' disks are kept until all are`
        : undefined;
    }
    default:
      return `the cluster is ${status.phase}: former members' disks are kept until it is healthy`;
  }
}

/**
 * S6 and S12 for a disk whose tenant has no record. Only its tombstone permits the removal; a missing record does not.
 * @returns why the disk is kept
 */
export function whyOrphanStays(disk: Disk, tombstones: readonly Tombstone[]): string | undefined {
  if (disk.state === 'attached') return `${disk.volumeId} is in use`;
  // A disk without an owner's id is attributed to a deleted tenant if it existed before the deletion.
  const isDeleted = tombstones.some(({ id, deletedAt }) =>
    disk.ownerId === undefined ? Date.parse(disk.createdAt) <= Date.parse(deletedAt) : disk.ownerId === id,
  );
  return isDeleted
    ? undefined
    : `the tenant of ${disk.volumeId} has no record, and no deletion is recorded for it`;
}
