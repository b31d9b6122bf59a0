import { membersIn } from '../../model/members.ts';
import type { TenantRecord } from '../../model/tenant.ts';
import { type Dispute, disputeOf, isSettled, withConsistency } from './state.ts';

/** All voters have just had the same hash. That ends any dispute. */
export function withAgreement(tenant: TenantRecord, members: readonly string[], now: Date): TenantRecord {
  const voters = membersIn(tenant, 'voting').flatMap(({ name }) => (members.includes(name) ? name : []));
  const agreed = { incarnation: tenant.incarnation.number, at: now.toISOString(), members: voters };
  return withConsistency(tenant, { agreed, comparing: undefined, retryAt: undefined, dispute: undefined });
}

export function withNewDispute(
  tenant: TenantRecord,
  reason: string,
  revision: number,
  now: Date,
): TenantRecord {
  const incarnation = tenant.incarnation.state === 'formed' ? tenant.incarnation.number : 0;
  const dispute = { since: now.toISOString(), reason, incarnation, ...(revision > 0 && { revision }) };
  return withConsistency(tenant, { dispute: disputeOf(tenant) ?? dispute, comparing: undefined });
}

/** A recovery starts from this member or backup. The verdict holds for the new cluster only if it has cleared that data. */
export function withSourceOfRecovery(tenant: TenantRecord, from: string): TenantRecord {
  if (disputeOf(tenant) === undefined || isSettled(tenant)) return tenant;
  const { trusted, cannotBlockWrites: _ofOldNannies, ...dispute } = disputeOf(tenant)!;
  const verdict = trusted?.members.includes(from) && {
    trusted: { ...trusted, carriedFrom: tenant.handover!.incarnation },
  };
  return withConsistency(tenant, { dispute: { ...dispute, ...verdict } });
}

/** Changes the open dispute. Nothing is saved without one. */
export function withDispute(tenant: TenantRecord, change: Partial<Dispute>): TenantRecord | undefined {
  const dispute = disputeOf(tenant);
  return dispute && withConsistency(tenant, { dispute: { ...dispute, ...change } });
}
