// Records what is to become of a member's EBS disk when the member goes. The disk of a *former member* is deleted once
// the cluster is healthy. A *kept* disk stays for seven days first, because it may hold writes that the cluster lacks.
// A *disposable* disk never held such writes, and is deleted in any state of the cluster. The sweep does the deleting.

import { memberNameSchema } from '../../../../contracts/spec/names.ts';
import type { Disk } from '../../../model/disk.ts';
import { hasNeverRun, membersIn, membersOf, nextMembers } from '../../../model/members.ts';
import { withDisks } from '../../../model/record/disks.ts';
import type { Member } from '../../../model/record/member.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { cleanupCandidates, hasLeftCluster, isFormerMember, isKept, leavesDisk } from './ownership.ts';

/** The limit for each list of names, because the record has a size limit. */
const maxNames = 100;

/** Long enough for an operator to notice that writes are missing, and to look for them on the disks. */
const keepDays = 7;

/**
 * An attempt to start is given up within minutes. A member that has been starting for longer may have served meanwhile
 * without the record knowing, because the table was restored to an earlier time.
 */
const longestStartMs = 60 * 60_000;

/** Asks the tenant's sweep to list its disks and to clean them up. */
export const withCleanupRequested = (tenant: TenantRecord, now: Date): TenantRecord =>
  withDisks(tenant, { leftSince: tenant.disks?.leftSince ?? now.toISOString() });

/** Records these members (default: all) as former members and requests a cleanup, if any of them leaves a disk. */
export function withFormerMembers(
  tenant: TenantRecord,
  now: Date,
  names: readonly string[] = Object.keys(tenant.members),
): TenantRecord {
  const leaveDisks = membersOf(tenant).some(
    (member) => names.includes(member.name) && leavesDisk(tenant, member),
  );
  if (!leaveDisks) return tenant;
  const formerMembers = [...(tenant.disks?.formerMembers ?? []), ...names].slice(-maxNames);
  return withDisks(withCleanupRequested(tenant, now), { formerMembers });
}

/** Keeps the disks of members that are removed because of their data, in case theirs was the right copy. */
export function withDisksOfMembersKept(
  tenant: TenantRecord,
  names: readonly string[],
  now: Date,
): TenantRecord {
  const withDisk = names.filter((name) => leavesDisk(tenant, tenant.members[name]));
  return withKept(tenant, withDisk, now);
}

/** Keeps the disks of unknown members that a recovery has found, whatever becomes of that recovery. */
export function withUnknownDisksKept(tenant: TenantRecord, now: Date): TenantRecord {
  const unknownMembers = (tenant.handover?.listing?.disks ?? [])
    .map(({ member }) => member)
    .filter((name) => !(name in tenant.members) && !hasLeftCluster(tenant, name));
  return withKept(tenant, unknownMembers, now);
}

/**
 * Keeps the disks of unknown members that a cleanup has listed, because the record may be outdated. Disks beyond the
 * limit of names stay too, and get their date when others have expired.
 */
export function withListedUnknownDisksKept(
  tenant: TenantRecord,
  disks: readonly Disk[],
  now: Date,
): TenantRecord {
  const unknownMembers = cleanupCandidates(tenant, disks, now)
    .map(({ memberName }) => memberName)
    .filter((name) => !isFormerMember(tenant, name) && memberNameSchema.safeParse(name).success);
  const room = Math.max(0, maxNames - stillKept(tenant, now).length);
  return withKept(tenant, unknownMembers.slice(0, room), now);
}

/** Keeps the disks of a cluster that is being replaced, because they may hold writes that the new cluster lacks. */
export function withClusterDisksKept(tenant: TenantRecord, now: Date): TenantRecord {
  const leavingNames = membersIn(tenant, 'leaving').map(({ name }) => name);
  let next = withFormerMembers(tenant, now, leavingNames);
  next = withUnknownDisksKept(next, now);
  next = withKept(next, possibleVotersWithDisks(tenant), now);

  const { kept, formerMembers = [] } = next.disks ?? {};
  if (kept === undefined) return next;
  // As disks of former members, they are only the last resort in a recovery of the next cluster.
  const allFormer = new Set([...formerMembers, ...Object.keys(kept)]);
  return withDisks(next, { formerMembers: [...allFormer].slice(-maxNames) });
}

/** The names of the members that may have voted in the current cluster, and whose disks outlive their tasks. */
function possibleVotersWithDisks(tenant: TenantRecord): string[] {
  // A member that is on record as starting may have become a voter, if the record was rewound.
  const votingOrStarting = membersIn(tenant, 'voting', 'learner', 'joined', 'launching');
  // A leaving member may still vote, until etcd has removed it.
  const notYetRemoved = membersIn(tenant, 'leaving').filter(({ etcdId }) => etcdId !== undefined);
  const ofNextCluster: readonly Member[] = nextMembers(tenant);
  return [...votingOrStarting, ...notYetRemoved]
    .filter((member) => leavesDisk(tenant, member) && !ofNextCluster.includes(member))
    .map(({ name }) => name);
}

/** Keeps the disks of these members for `keepDays` from now, and drops the entries that have expired. */
function withKept(tenant: TenantRecord, names: readonly string[], now: Date): TenantRecord {
  if (names.length === 0) return tenant;
  const until = new Date(now.getTime() + keepDays * 86_400_000).toISOString();
  const kept = Object.fromEntries([...stillKept(tenant, now), ...names.map((name) => [name, until])]);
  return withDisks(withCleanupRequested(tenant, now), { kept });
}

const stillKept = (tenant: TenantRecord, now: Date): [name: string, until: string][] =>
  Object.entries(tenant.disks?.kept ?? {}).filter(([name]) => isKept(tenant, name, now));

/** Of these members, which are about to leave the record, marks the disks of those that never served as disposable. */
export function withDisposableDisks(tenant: TenantRecord, now: Date, names: readonly string[]): TenantRecord {
  const disposable = names.filter((name) => {
    const member = tenant.members[name];
    return member !== undefined && leavesDisk(tenant, member) && hasNeverServed(tenant, member, now);
  });
  return withDisposable(tenant, disposable);
}

/** Whether the member never held data that the cluster or its source lacks. */
function hasNeverServed(tenant: TenantRecord, member: Member, now: Date): boolean {
  if (now.getTime() - Date.parse(member.requestedAt) > longestStartMs) return false;
  if (member.state !== 'leaving') return hasNeverRun(tenant, member);
  const clusterHasNotBooted = tenant.incarnation.state === 'gathering';
  // A member gets its address on record when it joins.
  const hasNeverJoined = member.ip === undefined;
  // Only a member that left between joining and becoming a learner has this field.
  const leftBeforeLearner = 'maybeAddedUntil' in member;
  return clusterHasNotBooted || hasNeverJoined || leftBeforeLearner;
}

/**
 * Marks the worker's disk as disposable, because it is only a copy of an EBS snapshot. ECS normally deletes it with the
 * task. The mark lets the sweep delete it if ECS has not.
 */
export const withWorkerDiskDisposable = (tenant: TenantRecord): TenantRecord =>
  withDisposable(tenant, tenant.work?.snapshotId === undefined ? [] : [tenant.work.name]);

function withDisposable(tenant: TenantRecord, names: readonly string[]): TenantRecord {
  if (names.length === 0) return tenant;
  return withDisks(tenant, { unused: [...(tenant.disks?.unused ?? []), ...names].slice(-maxNames) });
}
