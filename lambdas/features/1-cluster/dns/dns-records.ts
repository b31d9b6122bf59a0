// Each voter has one DNS record under the tenant's DNS name. Cloud Map changes these records asynchronously, so the
// tenant's record tracks both the unfinished changes (`tenant.dns.changes`) and each voter's confirmed state
// (`member.dns`). These functions read and update the two.

import type { DnsChange, DnsResult } from '../../../model/dns-change.ts';
import { membersIn, withMembers } from '../../../model/members.ts';
import { unlessEmpty } from '../../../model/part.ts';
import { withDns } from '../../../model/record/dns.ts';
import type { MemberIn } from '../../../model/record/member.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/** Members whose DNS record has an unfinished change. */
export const changingNames = ({ dns }: TenantRecord): string[] => Object.keys(dns?.changes ?? {});

/** Whether Cloud Map is working on the member's DNS record. It refuses another change meanwhile. */
export const isInProgress = ({ dns }: TenantRecord, name: string): boolean =>
  dns?.changes?.[name]?.operation !== undefined;

/** Whether Cloud Map has confirmed the voter's DNS record, and no change has begun since. */
export const isRecordConfirmed = (tenant: TenantRecord, { name, dns }: MemberIn<'voting'>): boolean =>
  dns?.listed !== false && tenant.dns?.changes?.[name] === undefined;

/** Whether the tenant's DNS name resolves, and no change of its records is unfinished. */
export const isPublished = (tenant: TenantRecord): boolean =>
  changingNames(tenant).length === 0 &&
  membersIn(tenant, 'voting').some((voter) => isRecordConfirmed(tenant, voter));

/** @param change undefined removes the entry */
export function withDnsChange(
  tenant: TenantRecord,
  name: string,
  change: DnsChange | undefined,
): TenantRecord {
  const { [name]: _before, ...others } = tenant.dns?.changes ?? {};
  return withDns(tenant, {
    changes: unlessEmpty(change === undefined ? others : { ...others, [name]: change }),
  });
}

/** Notes that the member's DNS record has to change, unless a change is unfinished already. */
export const withDnsChangeNoted = (tenant: TenantRecord, name: string): TenantRecord =>
  withDnsChange(tenant, name, tenant.dns?.changes?.[name] ?? {});

/** @param now when the result was seen. The waits for clients and resolvers count from then. */
export function withDnsResult(
  tenant: TenantRecord,
  name: string,
  result: DnsResult,
  now: Date,
): TenantRecord {
  if (result.state === 'failed')
    return withDnsChange(tenant, name, { failure: result.problem.slice(0, 1_000) });
  const member = tenant.members[name];
  // The member has left while its DNS record was being added, so that record has to be removed again.
  if (member === undefined && result.state === 'registered') return withDnsChange(tenant, name, {});
  const finished = withDnsChange(tenant, name, undefined);
  if (member?.state !== 'voting') return finished;
  const { dns, joinedAt } = member;
  const listed = result.state === 'registered';
  // A voter without `dns` is taken to have been in the opposite state before this change.
  // `since` restarts even if the voter was listed already, because its DNS record may have been missing meanwhile.
  // `first` keeps the time of its first listing, because clients may have known the address since then.
  const wasListed = dns?.listed ?? !listed;
  const first = dns?.first ?? (wasListed ? (dns?.since ?? joinedAt) : undefined);
  const since = now.toISOString();
  return withMembers(finished, [
    { ...member, dns: { listed, since, ...(first !== undefined && { first }) } },
  ]);
}
