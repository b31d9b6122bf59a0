import { peerUrl } from '../../../../contracts/etcd/addresses.ts';
import type { MemberSeen } from '../../../../contracts/wire/admin.ts';
import { viewOf } from '../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import { membersIn, membersOf } from '../../../model/members.ts';
import type { Member, MemberIn } from '../../../model/record/member.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/**
 * Compares etcd's own member list with the record. Every client with root can change the list (`etcdctl member add`,
 * `remove`, `update`), so the two may differ although no machine has failed.
 */

type Entry = Pick<MemberSeen, 'etcdId' | 'peerUrls'>;

/** The recorded member for an entry of etcd's list, matched by id, or by address if the id was not saved. */
export function ownerOf(
  tenant: TenantRecord,
  entry: Entry,
  listed: readonly Entry[] = [entry],
): Member | undefined {
  const members = membersOf(tenant);
  return (
    members.find((member) => isEntry(member, entry)) ??
    // A member whose id is in the list is that entry, even if a client has added another entry with the member's
    // address.
    members.find((member) => isAddressed(member, entry) && !listed.some((other) => isEntry(member, other)))
  );
}

const isEntry = (member: Member, entry: Entry): boolean =>
  'etcdId' in member && member.etcdId === entry.etcdId;

const isAddressed = (member: Member, entry: Entry): boolean =>
  'ip' in member && member.ip !== undefined && entry.peerUrls.includes(peerUrl(member.ip));

/** Entries of etcd's list that are not on record: a client has added them. */
export const unknownMembersIn = (tenant: TenantRecord, listed: readonly MemberSeen[] = []): MemberSeen[] =>
  listed.filter((entry) => ownerOf(tenant, entry, listed) === undefined);

/**
 * The most recent member list: from a member that has read it with a quorum, otherwise from the one that has applied
 * the most entries. When quorum is lost, this list is the only way to learn why.
 */
export function newestList(tenant: TenantRecord, { nannies }: Observation): readonly MemberSeen[] {
  // Members of another incarnation (generation) of the cluster have an unrelated list.
  const reported = Object.values(nannies).flatMap((nanny) => {
    if (!nanny.reachable || nanny.status.incarnation !== tenant.incarnation.number) return [];
    const view = viewOf(nanny.status);
    return view ? [{ ...view, applied: nanny.status.self?.raftAppliedIndex ?? 0 }] : [];
  });
  const [newest] = reported.sort(
    (a, b) => Number(b.linearizable) - Number(a.linearizable) || b.applied - a.applied,
  );
  return newest?.members ?? [];
}

/** Members that a client has added, as far as can be seen now. */
export const unknownMembersSeen = (tenant: TenantRecord, observation: Observation): MemberSeen[] =>
  unknownMembersIn(tenant, newestList(tenant, observation));

/**
 * Entries whose vote etcd counts although the record does not: a client has added them, possibly with the address of a
 * member that is leaving.
 */
export function votesNotOnRecord(tenant: TenantRecord, observation: Observation): MemberSeen[] {
  const listed = newestList(tenant, observation);
  return listed.filter((entry) => {
    const owner = ownerOf(tenant, entry, listed);
    return !entry.isLearner && (owner === undefined || owner.state === 'leaving');
  });
}

export interface Moved {
  readonly member: MemberIn<'voting'>;
  readonly entry: MemberSeen;
}

/**
 * Voters whose peer URL a client has changed. Connections that are open stay; but no member can join, because it is started
 * with the URLs of all others and etcd compares them with its list (`ValidateClusterAndAssignIDs`).
 */
export const movedIn = (tenant: TenantRecord, listed: readonly MemberSeen[] = []): Moved[] =>
  membersIn(tenant, 'voting').flatMap((member) => {
    const entry = listed.find((each) => isEntry(member, each));
    const own = peerUrl(member.ip);
    return entry?.peerUrls.some((url) => url !== own) ? [{ member, entry }] : [];
  });

/** Describes the changes that a client has made to etcd's list; undefined if there are none. */
export function describeChanges(
  tenant: TenantRecord,
  listed: readonly MemberSeen[] = [],
): string | undefined {
  const added = unknownMembersIn(tenant, listed).map(describeEntry);
  const moved = movedIn(tenant, listed).map(
    ({ member, entry }) => `the peer URL of ${member.name} to ${entry.peerUrls.join(' ')}`,
  );
  const reported = [
    ...(added.length > 0 ? [`a client has added ${added.join(' and ')}`] : []),
    ...(moved.length > 0 ? [`a client has changed ${moved.join(' and ')}`] : []),
  ];
  return reported.length > 0 ? reported.join('; ') : undefined;
}

/** Describes an entry of etcd's list. `member add` gives no name: etcd learns it when the member starts. */
export function describeEntry({ name, etcdId, isLearner, peerUrls }: MemberSeen): string {
  const what = isLearner ? 'learner' : 'voting member';
  return `${name || `a ${what} that never started`} (${name ? `${what} ` : ''}${etcdId}, ${peerUrls.join(' ')})`;
}
