import { lateMs, since } from '../../../engine/age.ts';
import type { Member } from '../../../model/record/member.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { withQuorumLost } from './changes.ts';

/**
 * Restarts the waiting periods of a tenant's faults if its health check is more than `lateMs` late. A member that was
 * unhealthy at 10:00 and is unhealthy at 10:10 may have been healthy in between, so its time counts from 10:10. This
 * does not delay faults that one observation proves (a stopped task, lost data), because they have no waiting period.
 */
export function withoutGap(tenant: TenantRecord, now: Date): TenantRecord {
  if (since(tenant.schedule.nextCheckAt, now) <= lateMs) return tenant;
  const at = now.toISOString();
  const members = Object.entries(tenant.members).map(([name, member]): [string, Member] => {
    if (!('seen' in member) || member.seen?.unhealthySince === undefined) return [name, member];
    return [name, { ...member, seen: { ...member.seen, unhealthySince: at } }];
  });
  const next = { ...tenant, members: Object.fromEntries(members) };
  // `withQuorumLost` keeps a recorded time, so the time is cleared first and then set anew.
  return tenant.remediation?.quorumLostSince === undefined
    ? next
    : withQuorumLost(withQuorumLost(next, undefined), now);
}
