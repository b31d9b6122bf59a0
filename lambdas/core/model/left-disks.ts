import type { Disk } from './disk.ts';
import type { Member } from './member.ts';
import { membersOf } from './members.ts';
import type { TenantRecord } from './tenant.ts';

/** Whether the member's disk outlives its task. */
export const leavesDisk = ({ spec }: Pick<TenantRecord, 'spec'>, member: Member | undefined): boolean =>
  (member?.made?.volume ?? spec.volume) === 'ebs';

/** Notes that these members (default: all) leave their disks behind, so that the next pass looks for them. */
export function withLeftDisks(tenant: TenantRecord, now: Date, names?: readonly string[]): TenantRecord {
  const leave = membersOf(tenant).some(
    (member) => (names?.includes(member.name) ?? true) && leavesDisk(tenant, member),
  );
  return leave ? { ...tenant, leftDisks: tenant.leftDisks ?? now.toISOString() } : tenant;
}

/** Long enough for an operator to notice that writes are missing, and to look for them on the disks. */
export const keepDisksDays = 7;

/** For a record whose cluster is replaced: the disks of its members may hold writes that the new cluster lacks. */
export const withDisksKept = (tenant: TenantRecord, now: Date): TenantRecord => ({
  ...withLeftDisks(tenant, now),
  keepDisksUntil: new Date(now.getTime() + keepDisksDays * 86_400_000).toISOString(),
});

export const keepsDisks = ({ keepDisksUntil }: TenantRecord, now: Date): boolean =>
  keepDisksUntil !== undefined && now.getTime() < Date.parse(keepDisksUntil);

/** Whether the disk belongs to a member on record or to the tenant's worker. */
export const isOwned = ({ members, work }: TenantRecord, { memberName }: Disk): boolean =>
  members[memberName] !== undefined || work?.name === memberName;

/** Disks of no member or worker on record, which no task uses. The safety rules decide whether one may be deleted. */
export const ownerless = (tenant: TenantRecord, disks: readonly Disk[]): Disk[] =>
  disks.filter((disk) => !isOwned(tenant, disk) && disk.state !== 'attached');
