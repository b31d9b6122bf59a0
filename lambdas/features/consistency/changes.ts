import { membersIn } from '../../model/members.ts';
import type { TenantRecord } from '../../model/tenant.ts';
import { statusOf } from '../../observe/nanny-status.ts';
import type { Observation } from '../../observe/observation.ts';
import { type Dispute, disputeOf, isSettled, withConsistency } from './state.ts';

/** All voters have just had the same hash. That ends any dispute. */
export function withAgreement(
  tenant: TenantRecord,
  members: readonly string[],
  observation: Observation,
  now: Date,
): TenantRecord {
  const voters = membersIn(tenant, 'voting').flatMap(({ name }) => (members.includes(name) ? name : []));
  const starts = voters.flatMap((name) => {
    const start = statusOf(name, tenant, observation)?.etcd.uncheckedStart;
    return start === undefined ? [] : [[name, start] as const];
  });
  const agreed = {
    incarnation: tenant.incarnation.number,
    at: now.toISOString(),
    members: voters,
    ...(starts.length > 0 && { starts: Object.fromEntries(starts) }),
  };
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
