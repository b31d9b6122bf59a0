import { memberNameSchema } from '../../../contracts/spec/names.ts';
import type { Member } from '../../model/member.ts';
import { membersIn, membersOf, nextMembers } from '../../model/members.ts';
import type { TenantRecord } from '../../model/tenant.ts';
import { idOf } from '../../model/tenant-identity.ts';
import type { Disk } from './disk.ts';
import { withDisks } from './state.ts';

/** Whether the member's disk outlives its task. */
export const leavesDisk = ({ spec }: Pick<TenantRecord, 'spec'>, member: Member | undefined): boolean =>
  (member?.made?.volume ?? spec.volume) === 'ebs';

const formerMembersKept = 100;

/** Records that these members (default: all) leave their disks behind, so that the next reconcile lists them. */
export function withLeftDisks(
  tenant: TenantRecord,
  now: Date,
  names: readonly string[] = Object.keys(tenant.members),
): TenantRecord {
  if (!membersOf(tenant).some((member) => names.includes(member.name) && leavesDisk(tenant, member)))
    return tenant;
  const formerMembers = [...(tenant.disks?.formerMembers ?? []), ...names].slice(-formerMembersKept);
  return withDisks(withDisksToList(tenant, now), { formerMembers });
}

/** Has the tenant's sweep list its disks. */
export const withDisksToList = (tenant: TenantRecord, now: Date): TenantRecord =>
  withDisks(tenant, { leftSince: tenant.disks?.leftSince ?? now.toISOString() });

/** Long enough for an operator to notice that writes are missing, and to look for them on the disks. */
const keepDisksDays = 7;
const mostKept = 100;

function keeping(tenant: TenantRecord, names: readonly string[], now: Date): TenantRecord {
  if (names.length === 0) return tenant;
  const until = new Date(now.getTime() + keepDisksDays * 86_400_000).toISOString();
  const before = Object.entries(tenant.disks?.kept ?? {}).filter(([name]) => isKept(tenant, name, now));
  const kept = Object.fromEntries([...before, ...names.map((name) => [name, until])]);
  return withDisks(withDisksToList(tenant, now), { kept });
}

/** Keeps the disks of members that are removed because of their data, in case theirs was the right copy. */
export const withDisksOfMembersKept = (
  tenant: TenantRecord,
  names: readonly string[],
  now: Date,
): TenantRecord =>
  keeping(
    tenant,
    names.filter((name) => leavesDisk(tenant, tenant.members[name])),
    now,
  );

/** Keeps the disks that a recovery has found and the record does not know, whatever becomes of that recovery. */
export function withUnknownDisksKept(tenant: TenantRecord, now: Date): TenantRecord {
  const unknown = (tenant.handover?.listing?.disks ?? []).flatMap(({ member }) =>
    member in tenant.members || hasLeftCluster(tenant, member) ? [] : member,
  );
  return keeping(tenant, unknown, now);
}

/** For a record whose cluster is replaced: the disks of its members may hold writes that the new cluster lacks. */
export function withDisksKept(tenant: TenantRecord, now: Date): TenantRecord {
  // A member that is on record as starting may have become a voter, if the record was rewound.
  const next: readonly Member[] = nextMembers(tenant);
  // One that is leaving may still vote, until etcd has removed it.
  const unremoved = membersIn(tenant, 'leaving').filter(({ etcdId }) => etcdId !== undefined);
  const names = [...membersIn(tenant, 'voting', 'learner', 'joined', 'launching'), ...unremoved]
    .filter((member) => leavesDisk(tenant, member) && !next.includes(member))
    .map(({ name }) => name);
  const left = withLeftDisks(
    tenant,
    now,
    membersIn(tenant, 'leaving').map(({ name }) => name),
  );
  const updated = keeping(withUnknownDisksKept(left, now), names, now);
  const { kept, formerMembers = [] } = updated.disks ?? {};
  if (kept === undefined) return updated;
  // A recovery of the next cluster uses them only as its last resort.
  const former = new Set([...formerMembers, ...Object.keys(kept)]);
  return withDisks(updated, { formerMembers: [...former].slice(-formerMembersKept) });
}

export const isKept = ({ disks }: TenantRecord, memberName: string, now: Date): boolean =>
  now.getTime() < Date.parse(disks?.kept?.[memberName] ?? '');

/** Whether the disk belongs to a member on record or to the tenant's worker. */
export const isOwned = ({ members, work }: TenantRecord, { memberName }: Disk): boolean =>
  members[memberName] !== undefined || work?.name === memberName;

/** Whether the disk carries the id of another tenant with the same name. */
export const isOfAnotherTenant = (tenant: TenantRecord, { ownerId }: Disk): boolean =>
  ownerId !== undefined && ownerId !== idOf(tenant);

/** The tenant's disks that no task uses and that the record neither owns nor keeps. The safety rules decide whether one may be deleted. */
export const ownerless = (tenant: TenantRecord, disks: readonly Disk[], now: Date): Disk[] =>
  disks.filter(
    (disk) =>
      !isOfAnotherTenant(tenant, disk) &&
      !isOwned(tenant, disk) &&
      !isKept(tenant, disk.memberName, now) &&
      disk.state !== 'attached',
  );

/** Whether the member has run and is no part of the cluster any more. */
export function hasLeftCluster({ members, disks }: TenantRecord, name: string): boolean {
  const member = members[name];
  if (member === undefined) return disks?.formerMembers?.includes(name) === true;
  return member.state === 'leaving' && member.ip !== undefined;
}

/** Whether the record says that the member has left. Only then may its disk be deleted (guarantee 1). */
export function hasLeft({ disks }: TenantRecord, memberName: string): boolean {
  const { formerMembers = [], unused = [], kept = {} } = disks ?? {};
  return formerMembers.includes(memberName) || unused.includes(memberName) || memberName in kept;
}

/**
 * Keeps ownerless disks for days if the record does not say that their members have left: the record may be outdated.
 * The number of entries is limited. Further disks stay too, and get their date when others have expired.
 */
export function withOwnerlessKept(tenant: TenantRecord, disks: readonly Disk[], now: Date): TenantRecord {
  const kept = Object.keys(tenant.disks?.kept ?? {}).filter((name) => isKept(tenant, name, now));
  const unknown = ownerless(tenant, disks, now)
    .map(({ memberName }) => memberName)
    .filter((name) => !hasLeft(tenant, name) && memberNameSchema.safeParse(name).success);
  return keeping(tenant, unknown.slice(0, Math.max(0, mostKept - kept.length)), now);
}
