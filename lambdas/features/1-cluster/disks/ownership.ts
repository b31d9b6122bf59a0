// Decides whose an EBS disk is, which determines whether it may be deleted. A disk outlives its task, and may hold the
// only copy of the last writes. It belongs to one of these:
//
// - A member on record, or the tenant's worker. The disk stays.
// - A *former member*: the record says that it has left. The disk is deleted once the cluster is healthy.
// - An *unknown member*: the record does not mention it, perhaps because the record is outdated. The disk stays.
// - Another tenant of the same name, or a tenant without a record. Only a tombstone permits the deletion.
//
// Two marks change when a former member's disk goes. A *kept* disk stays until a date, because it may hold writes that
// the cluster lacks. A *disposable* disk never held such writes, so it need not wait for a healthy cluster.

import type { Disk } from '../../../model/disk.ts';
import type { Member } from '../../../model/record/member.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/** Whether the member's disk outlives its task. */
export const leavesDisk = ({ spec }: Pick<TenantRecord, 'spec'>, member: Member | undefined): boolean =>
  (member?.made?.volume ?? spec.volume) === 'ebs';

export const isOfMemberOrWorker = ({ members, work }: TenantRecord, { memberName }: Disk): boolean =>
  members[memberName] !== undefined || work?.name === memberName;

/** Whether the disk carries the ID of another tenant with the same name. */
export const isOfAnotherTenant = (tenant: TenantRecord, { ownerId }: Disk): boolean =>
  ownerId !== undefined && ownerId !== tenant.id;

/**
 * Whether the record lists the member or worker as gone, with or without a mark on its disk. Only then may the disk be
 * deleted: that a name is missing from the record proves nothing. An unknown member counts once its disk has a date.
 */
export function isFormerMember({ disks }: TenantRecord, memberName: string): boolean {
  const { formerMembers = [], unused: disposable = [], kept = {} } = disks ?? {};
  return formerMembers.includes(memberName) || disposable.includes(memberName) || memberName in kept;
}

/**
 * Whether the member has run and is no part of the cluster any more, which a recovery asks when it ranks disks. Unlike
 * `isFormerMember`, this includes a leaving member that is still on record, and ignores the marks on disks.
 */
export function hasLeftCluster({ members, disks }: TenantRecord, name: string): boolean {
  const member = members[name];
  if (member === undefined) return disks?.formerMembers?.includes(name) === true;
  return member.state === 'leaving' && member.ip !== undefined;
}

/** Whether the member's disk is kept until a date that has not yet come. */
export function isKept({ disks }: TenantRecord, memberName: string, now: Date): boolean {
  const until = disks?.kept?.[memberName];
  return until !== undefined && now.getTime() < Date.parse(until);
}

/** Whether the disk is this tenant's, is not kept, and belongs to a former or an unknown member. */
const isUnclaimed = (tenant: TenantRecord, disk: Disk, now: Date): boolean =>
  !isOfAnotherTenant(tenant, disk) &&
  !isOfMemberOrWorker(tenant, disk) &&
  !isKept(tenant, disk.memberName, now);

/** Whether the disk is marked as disposable, and nothing else in the record claims it. */
export const isDisposable = (tenant: TenantRecord, disk: Disk, now: Date): boolean =>
  tenant.disks?.unused?.includes(disk.memberName) === true && isUnclaimed(tenant, disk, now);

/** The detached disks of former and unknown members that are not kept. Rule S6 decides whether one may be deleted. */
export const cleanupCandidates = (tenant: TenantRecord, disks: readonly Disk[], now: Date): Disk[] =>
  disks.filter((disk) => isUnclaimed(tenant, disk, now) && disk.state !== 'attached');
