// Tracks whose hash is a second opinion when the members' data differs. An *agreement* is a comparison in which all
// voters had the same hash. A member that has joined or been away since may have received the leader's database, with its
// damage.

import { statusOf } from '../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import { type Consistency, disputeOf } from '../../../model/record/consistency.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/** The last time that all voters had the same data. A cluster that was built from disputed data has none. */
export function agreementOf(tenant: TenantRecord): NonNullable<Consistency['agreed']> | undefined {
  const { incarnation, consistency } = tenant;
  const { number } = incarnation;
  if (incarnation.state !== 'formed' || (disputeOf(tenant)?.incarnation ?? number) !== number)
    return undefined;
  if (consistency?.agreed?.incarnation === number) return consistency.agreed;
  // Until the first comparison, the founding members count as agreeing, because they started from the same data.
  return { incarnation: number, at: incarnation.formedAt, members: Object.keys(incarnation.initialCluster) };
}

/**
 * Whether the member has kept its own database since the last agreement, so that it is no copy of another member.
 * @param at the time to ask about, by default now
 */
export function isIndependent(tenant: TenantRecord, name: string, at?: string): boolean {
  const agreed = agreementOf(tenant);
  const awayAt = agreed?.awayAt?.[name];
  return (
    agreed?.members.includes(name) === true && (awayAt === undefined || (at !== undefined && at < awayAt))
  );
}

/**
 * Whether the member's etcd has started without comparing its hash with its peers', which a large database skips
 * (`initialCheckBytes`), and has not been compared since.
 */
export function isUnchecked(tenant: TenantRecord, name: string, observation: Observation): boolean {
  const start = statusOf(name, tenant, observation)?.etcd.uncheckedStart;
  return start !== undefined && start !== agreementOf(tenant)?.starts?.[name];
}
