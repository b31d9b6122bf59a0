// Keeps a healthy member serving until its clients can do without it. Clients remember addresses in two ways: they keep
// a list of members, which they refresh every `clientRefreshSeconds`, and their resolvers cache the tenant's DNS name.

import { waitLong } from '../../../../engine/decide.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import type { Decision } from '../../../../engine/step.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { hasRecord } from '../../../1-cluster/dns/plan/records.ts';
import type { QuorumView, Voter } from '../../../1-cluster/quorum/quorum-view.ts';
import { mayHaveClients } from '../../../2-records/certificates/ca.ts';

/**
 * Seconds that resolvers may keep an address of the tenant's DNS name.
 * New names have a TTL of 2 s, but those from release 0.3 or earlier still have this one.
 */
export const dnsTtlSeconds = 10;
/** The JVM and gRPC keep the addresses of a name this long. */
const enoughForDnsSeconds = 30;
/** The longest time between two reconciles while a member waits for its clients. */
const longestWaitSeconds = 60;

/** How long clients may use a member list before they refresh it, as configured by the operator. 0: do not wait. */
const refreshSeconds = (tenant: TenantRecord, now: Date): number =>
  tenant.operation?.fast || !mayHaveClients(tenant, now) ? 0 : tenant.spec.clientRefreshSeconds;

/** Clients may know this member since its first entry in DNS, even if it was taken out and put back since. */
const firstListedAt = (voter: Voter): number =>
  voter.dns?.first === undefined ? continuouslyListedSince(voter) : Date.parse(voter.dns.first);

/** From then on a client that looks for members finds this one, in etcd's member list and in DNS. */
const continuouslyListedSince = ({ dns, joinedAt }: Voter): number => Date.parse(dns?.since ?? joinedAt);

const isFounder = ({ incarnation }: TenantRecord, { joinedAt }: Voter): boolean =>
  incarnation.state === 'formed' && Date.parse(joinedAt) <= Date.parse(incarnation.formedAt);

/**
 * A serving member stays until every client that knows it also knows a member that is staying. That is a member that
 * was listed no later than the leaving one, or has been listed for `clientRefreshSeconds`. A client whose list is no
 * older than that therefore always has a working address. For example, if A was listed at 10:00, the only staying member
 * B at 10:05, and clients refresh every 60 s, then A stays until 10:06.
 *
 * Without this wait, all members could be replaced faster than clients refresh their endpoints. An old member cannot
 * redirect its clients instead, because its address ends with its task.
 *
 * @returns undefined when the member may leave, and while no other member has a DNS record
 */
export function waitForClients(
  tenant: TenantRecord,
  observation: Observation,
  view: QuorumView,
  now: Date,
  leavingMember: Voter,
): Decision<never> | undefined {
  const staying = view.healthy.filter(
    (voter) => voter.name !== leavingMember.name && hasRecord(tenant, observation, voter),
  );
  const seconds = refreshSeconds(tenant, now);
  if (staying.length === 0 || seconds === 0) return undefined;

  const stayingListedAt = Math.min(...staying.map(continuouslyListedSince));
  const leavingListedAt = firstListedAt(leavingMember);
  // Only the founding members are registered together. For others, equal times show only that one reconcile saw both.
  const wereListedTogether = stayingListedAt === leavingListedAt && isFounder(tenant, leavingMember);
  if (stayingListedAt < leavingListedAt || wereListedTogether) return undefined;
  const reason = `${leavingMember.name} is the last member that every client knows: clients such as Patroni refresh their member list every ${seconds} s (clientRefreshSeconds)`;
  const advice = `. If all clients use the DNS name, shorten this wait: nanny update ${tenant.tenantId} --client-refresh ${enoughForDnsSeconds}s`;
  return waitUntil(
    stayingListedAt + seconds * 1_000,
    now,
    reason,
    seconds > enoughForDnsSeconds ? advice : '',
  );
}

/**
 * The member keeps serving clients whose resolvers have cached its address. The TTL counts from when Cloud Map reported
 * the removal of its DNS record as finished.
 */
export function waitForResolvers(
  tenant: TenantRecord,
  now: Date,
  { name, dns }: Voter,
): Decision<never> | undefined {
  if (dns === undefined || dns.listed || refreshSeconds(tenant, now) === 0) return undefined;
  const reason = `resolvers may cache the address of ${name} for ${dnsTtlSeconds} s`;
  const removedAt = Date.parse(dns.since);
  return waitUntil(removedAt + dnsTtlSeconds * 1_000, now, reason);
}

function waitUntil(at: number, now: Date, why: string, advice = ''): Decision<never> | undefined {
  const left = Math.ceil((at - now.getTime()) / 1_000);
  if (left <= 0) return undefined;
  const reason = `${why}; it serves until ${new Date(at).toISOString()}${advice}`;
  return waitLong('wait-for-clients', reason, Math.min(left, longestWaitSeconds));
}
