// etcd changes one vote at a time, so a planned change passes through an even number of voters. Two of four voters then
// share a zone, and its failure would cost the quorum. A storm or a pause prevents such a change from beginning, but
// never holds one that is half done.

import { membersIn } from '../../../model/members.ts';
import { withMembership } from '../../../model/record/membership.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/** A replacement usually waits 4 s for the new member's DNS record, and a scale-in 14 s for a removed one to expire. */
const drainLimitMs = 25_000;

const votersOf = (tenant: TenantRecord): number => membersIn(tenant, 'voting').length;
const hasEvenVoters = (tenant: TenantRecord): boolean => votersOf(tenant) % 2 === 0;

/** Whether the removal of one voter completes a replacement, or a step of a scale-in. */
export const awaitsRemoval = (tenant: TenantRecord): boolean =>
  hasEvenVoters(tenant) && votersOf(tenant) > tenant.spec.members;

/**
 * Whether a planned change has left an even number of voters. An even number after the loss of a member does not count.
 */
export const isHalfDone = (tenant: TenantRecord): boolean =>
  awaitsRemoval(tenant) || (hasEvenVoters(tenant) && tenant.membership?.halfDoneSince !== undefined);

/** Whether the cluster has fewer voters than it should. A scale-out that has not added its first voter does not count. */
export const lacksVoter = (tenant: TenantRecord): boolean =>
  votersOf(tenant) < tenant.spec.members && (hasEvenVoters(tenant) || tenant.operation?.kind !== 'scale');

/** How much longer the surplus voter may wait for its clients: 0 if its removal is overdue, undefined without one. */
export function drainMsLeft(tenant: TenantRecord, now: Date): number | undefined {
  const since = tenant.membership?.halfDoneSince;
  if (since === undefined || !awaitsRemoval(tenant)) return undefined;
  return Math.max(0, Date.parse(since) + drainLimitMs - now.getTime());
}

/** Whether one more voter would have to be followed by a removal. */
export const nextVoterIsSurplus = (tenant: TenantRecord): boolean =>
  !hasEvenVoters(tenant) && votersOf(tenant) >= tenant.spec.members;

/**
 * `halfDoneSince` is set when a planned change makes the number of voters even, and cleared when the change is
 * complete.
 */
export const afterPromotion = (tenant: TenantRecord, now: Date): TenantRecord =>
  withMembership(tenant, { halfDoneSince: hasEvenVoters(tenant) ? now.toISOString() : undefined });

export const afterVoterRemoval = (tenant: TenantRecord, now: Date): TenantRecord =>
  withMembership(tenant, { halfDoneSince: awaitsRemoval(tenant) ? now.toISOString() : undefined });
