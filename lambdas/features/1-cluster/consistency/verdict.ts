// Which copy is right when the members' data differs (a dispute), judged by their HashKV. The result is the verdict, which
// names the trusted members. A split says which members had equal hashes in one round: { a: 0, b: 0, c: 1 } means that c
// differed from a and b. For the rules, see docs/development/consistency.md.

import type { HashKvAnswer } from '../../../../contracts/wire/admin.ts';
import { membersIn } from '../../../model/members.ts';
import { type Dispute, disputeOf, type Split } from '../../../model/record/consistency.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { agreementOf, isIndependent } from './lineage.ts';

type Hashes = Readonly<Record<string, HashKvAnswer>>;

export const areComparable = (hashes: Hashes): boolean =>
  new Set(Object.values(hashes).map(({ compactRevision }) => compactRevision)).size <= 1;

/** The members by their data, largest group first. Hashes after different compactions count as different. */
export const groupsOf = (hashes: Hashes): string[][] =>
  [
    ...Map.groupBy(
      Object.keys(hashes).sort(),
      (name) => `${hashes[name]!.hash} ${hashes[name]!.compactRevision}`,
    ).values(),
  ].sort((a, b) => b.length - a.length);

export const splitOf = (hashes: Hashes): Split =>
  Object.fromEntries(groupsOf(hashes).flatMap((group, index) => group.map((name) => [name, index])));

/** Whether the hashes are equal, or divide the members as the ones computed before them did. One hash can be wrong. */
export function isConfirmed({ lastSplit = {} }: Dispute, hashes: Hashes): boolean {
  if (groupsOf(hashes).length <= 1) return true;
  const split = splitOf(hashes);
  const names = Object.keys(split);
  return names.every(
    (a) => a in lastSplit && names.every((b) => (split[a] === split[b]) === (lastSplit[a] === lastSplit[b])),
  );
}

/** Whether something besides the finding that opened the dispute has shown a difference: a round of hashes, or a backup. */
export const isSeenAgain = ({ lastSplit = {}, backup }: Dispute): boolean =>
  new Set(Object.values(lastSplit)).size > 1 || backup?.contradicts === true;

/** Whether the trusted members no longer have the same hash. The verdict does not say which of them has been damaged since. */
export const dividesTrusted = ({ trusted }: Dispute, split: Split): boolean =>
  new Set(trusted?.members.flatMap((name) => split[name] ?? [])).size > 1;

/** Whether the mismatch that opened the dispute has not repeated: each of its sides has a member among those that agree now. */
export function isWithdrawn({ firstSplit, rejected = [] }: Dispute, agreeing: readonly string[]): boolean {
  if (firstSplit === undefined || rejected.length > 0) return false;
  return Object.values(firstSplit).every((side) => agreeing.some((name) => firstSplit[name] === side));
}

/**
 * Whether these members, which agree, leave nothing to choose between. Copies do not confirm each other if the member that
 * differed is lost, if they were built from disputed data, or if a backup contradicts them or still may.
 */
function isUnanimous(tenant: TenantRecord, agreeing: readonly string[]): boolean {
  const dispute = disputeOf(tenant);
  if (dispute === undefined || agreementOf(tenant) === undefined) return false;
  const { backup, firstSplit, lastSplit = {} } = dispute;
  const isBackupStillChecked = backup !== undefined && backup.problem === undefined;
  if (isBackupStillChecked || backup?.contradicts) return false;
  if (firstSplit !== undefined) return isWithdrawn(dispute, agreeing);
  const parties = [...membersIn(tenant, 'voting').map(({ name }) => name), ...Object.keys(lastSplit)];
  return (
    agreeing.length >= Math.max(2, tenant.spec.members) && parties.every((name) => agreeing.includes(name))
  );
}

/**
 * The members that have the right data, or undefined if nothing shows it. A copy is not a second opinion, so only
 * independent members count: at least two have to agree, and more than for any other hash.
 */
export function verdictOf(tenant: TenantRecord, hashes: Hashes): Dispute['trusted'] {
  const { trusted, rejected = [] } = disputeOf(tenant) ?? {};
  const groups = groupsOf(hashes).map((group) => group.filter((name) => !rejected.includes(name)));
  // An earlier verdict stands, and extends to the members that have the same hash as the trusted ones.
  const trustedGroups = groups.filter((group) => group.some((name) => trusted?.members.includes(name)));
  // If the trusted members no longer agree, one of them has been damaged since, and the verdict does not say which.
  if (trusted !== undefined && trustedGroups.length <= 1)
    return trustedGroups[0] && { members: trustedGroups[0], because: trusted.because };
  if (groups.length === 1 && isUnanimous(tenant, groups[0]!))
    return { members: groups[0]!, because: 'their hashes are equal, so the mismatch has not repeated' };

  const [first, second] = groups
    .map((members) => ({ members, votes: members.filter((name) => isIndependent(tenant, name)) }))
    .sort((a, b) => b.votes.length - a.votes.length);
  if (first === undefined || first.votes.length < 2 || first.votes.length === second?.votes.length)
    return undefined;
  return {
    members: first.members,
    because: `${first.votes.join(' and ')} agree, and none is a copy of another`,
  };
}

/** Whether an operator has chosen another copy since a step was planned on the record `known`. */
export const hasOtherVerdict = (stored: TenantRecord, known: TenantRecord): boolean =>
  disputeOf(stored)?.trusted?.because !== disputeOf(known)?.trusted?.because;
