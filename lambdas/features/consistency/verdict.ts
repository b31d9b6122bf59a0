import type { HashKvAnswer } from '../../../contracts/wire/admin.ts';
import type { TenantRecord } from '../../model/tenant.ts';
import { isIndependent } from './lineage.ts';
import { type Dispute, disputeOf } from './state.ts';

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

/**
 * The members that have the right data, or undefined if nothing shows it. A copy is not a second opinion, so only
 * independent members count: at least two have to agree, and more than for any other hash.
 */
export function verdictOf(tenant: TenantRecord, hashes: Hashes): Dispute['trusted'] {
  const { trusted, rejected = [] } = disputeOf(tenant) ?? {};
  const groups = groupsOf(hashes).map((group) => group.filter((name) => !rejected.includes(name)));
  const kept = groups.filter((group) => group.some((name) => trusted?.members.includes(name)));
  // If the trusted members no longer agree, one of them has been damaged since, and the verdict does not say which.
  if (trusted !== undefined && kept.length <= 1)
    return kept[0] && { members: kept[0], because: trusted.because };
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
