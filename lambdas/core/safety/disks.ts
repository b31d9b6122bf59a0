import type { Disk } from '../model/disk.ts';
import { isOwned } from '../model/left-disks.ts';
import type { TenantRecord } from '../model/tenant.ts';
import { quorumView } from '../observe/quorum-view.ts';
import {
  bestDisk,
  describeFindings,
  diskIsBest,
  isLookedAt,
  leftDisks,
} from '../plan/remediation/kept-disks.ts';
import type { Rule, SafetyContext } from './rule.ts';

/** S6: the disks that lost members have left are looked at, every one, before anything is taken; the furthest wins. */
export const disksFirst: Rule = (context) => {
  const { step, tenant, observation, now } = context;
  const { recovery } = tenant.remediation ?? {};
  switch (step.kind) {
    case 'choose-disk': {
      const unseen = recovery && unlooked(recovery);
      if (recovery === undefined || unseen !== undefined) return unseen ?? 'no recovery was decided';
      const best = diskIsBest(recovery);
      return best === step.member
        ? undefined
        : `the disk of ${step.member} does not reach furthest (${describeFindings(recovery)}; backup: ${recovery.pin?.expectedRevision ?? 'none'})`;
    }
    case 'order-work':
      // Only a worker that restores a backup has to wait: one that opens a disk is how disks are looked at.
      return step.order.source.kind === 'full' && step.operationId === tenant.remediation?.operationId
        ? recovery && unlooked(recovery)
        : undefined;
    case 'begin-remediation': {
      const wanted = step.recovery;
      if (wanted?.pin === undefined || wanted.disks !== undefined) return undefined;
      if (recovery?.disks !== undefined && recovery.incarnation === tenant.incarnation.number) {
        const further = bestDisk(recovery.disks)?.found.revision ?? -1;
        const worse = `a disk reaches revision ${further}, the backup ${wanted.pin.expectedRevision}`;
        return unlooked(recovery) ?? (further >= wanted.pin.expectedRevision ? worse : undefined);
      }
      if (observation.disks === undefined) return 'the disks of the lost members have not been looked for';
      const left = leftDisks(tenant, observation, now);
      if (left.kind === 'coming') return left.reason;
      return left.disks.length > 0
        ? `the disks of ${left.disks.map(({ member }) => member).join(', ')} are there and were not looked at`
        : undefined;
    }
    default:
      return undefined;
  }
};

function unlooked(recovery: Parameters<typeof isLookedAt>[0]): string | undefined {
  if (isLookedAt(recovery)) return undefined;
  const names = recovery.disks?.filter(({ found }) => found === undefined).map(({ member }) => member);
  return `the disk of ${names?.join(', ')} has not been looked at`;
}

/** S6: a disk that may still be a source stays: one of a member, or any while the cluster is not well without it. */
export const disksStay: Rule = (context) => {
  const { step, tenant, observation } = context;
  if (step.kind !== 'remove-disks') return undefined;
  const { disks } = observation;
  if (disks === undefined) return 'the disks of the tenant have not been looked for: none is removed';
  for (const volumeId of step.volumeIds) {
    const disk = disks.find((each) => each.volumeId === volumeId);
    if (disk === undefined) return `${volumeId} is not a disk of ${tenant.tenantId}`;
    if (disk.state === 'attached') return `${volumeId} is in use`;
    if (tenant.status.phase !== 'deleting' && isOwned(tenant, disk)) {
      return `${volumeId} is the disk of ${disk.memberName}`;
    }
  }
  return stillNeeded(context);
};

/** Why former disks are still needed; undefined if other members or a snapshot hold everything. */
function stillNeeded({ tenant, observation, now }: SafetyContext): string | undefined {
  const { status, spec, paused } = tenant;
  if (paused !== undefined && status.phase !== 'deleting') return 'automation is paused';
  switch (status.phase) {
    // Asleep: all is in a snapshot. Failed: it has never held anything.
    case 'hibernated':
    case 'failed':
      return undefined;
    case 'deleting': {
      const alive = Object.values(observation.tasks).filter((task) => task.lastStatus !== 'STOPPED');
      return alive.length > 0 ? `${alive.length} tasks of the tenant are not confirmed STOPPED` : undefined;
    }
    case 'available': {
      if (tenant.remediation !== undefined) return 'the cluster is being repaired';
      const { healthy, ambiguous } = quorumView(tenant, observation, now);
      if (ambiguous !== undefined) return ambiguous;
      return healthy.length < spec.members
        ? `${healthy.length} of ${spec.members} members are healthy: former disks stay until all are`
        : undefined;
    }
    default:
      return `the cluster is ${status.phase}: former disks stay until it is well`;
  }
}

/** A deletion under way may still be taking its disks off; and a launch that is not on record yet may be under way. */
const orphanMs = 60 * 60_000;

/**
 * S6 for a disk of a tenant that has no record: whether it may be removed.
 * @returns why not
 */
export function whyOrphanStays(disk: Disk, owner: TenantRecord | undefined, now: Date): string | undefined {
  if (owner !== undefined) return `${disk.volumeId} is a disk of ${owner.tenantId}, which exists`;
  if (disk.state === 'attached') return `${disk.volumeId} is in use`;
  return now.getTime() - Date.parse(disk.createdAt) < orphanMs
    ? `${disk.volumeId} is not an hour old: its owner may be on the way`
    : undefined;
}
