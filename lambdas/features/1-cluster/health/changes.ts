import type { Observation } from '../../../engine/observe/observation.ts';
import { membersIn } from '../../../model/members.ts';
import { unlessEmpty } from '../../../model/part.ts';
import { asHealthy, asUnhealthy, withHealthState } from '../../../model/record/health.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { isOutOfService } from '../quorum/avoided.ts';
import { hasFailed } from '../quorum/member-health.ts';
import { stalledVoters } from '../quorum/stall.ts';

/**
 * Updates whether the tenant counts as unhealthy in its cell. If too many tenants do (a storm), safety rule S8 suspends
 * repairs. A tenant counts until its repair is over, not only until the failed member is removed. Otherwise a faulty
 * health check that condemns one tenant after the other would never add up to a storm.
 */
export function withTenantUnhealthySince(tenant: TenantRecord, now: Date): TenantRecord {
  const since = tenant.health?.unhealthySince;
  const unhealthy =
    tenant.remediation?.quorumLostSince !== undefined ||
    membersIn(tenant, 'voting').some(
      (member) => hasFailed(member.seen) || isOutOfService(tenant, member.name),
    );
  const isStillUnderRepair = since !== undefined && tenant.remediation !== undefined;
  return unhealthy || isStillUnderRepair
    ? asUnhealthy(tenant, since ?? now.toISOString())
    : asHealthy(tenant);
}

/** The time that a member has to come back counts only from the end of its stall. */
export function withStallsSeen(tenant: TenantRecord, observation: Observation, now: Date): TenantRecord {
  const stalled = stalledVoters(tenant, observation);
  const times = membersIn(tenant, 'voting').flatMap(({ name, seen }) => {
    if (stalled.includes(name)) return [[name, now.toISOString()]];
    const earlier = tenant.health?.stalledAt?.[name];
    return earlier !== undefined && hasFailed(seen) ? [[name, earlier]] : [];
  });
  return withHealthState(tenant, { stalledAt: unlessEmpty(Object.fromEntries(times)) });
}

export const withSeenAt = (tenant: TenantRecord, seenAt: string): TenantRecord =>
  withHealthState(tenant, { seenAt });
