import type { Observation } from '../../../engine/observe/observation.ts';
import { membersIn } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { healthProblemOf, quorumLoss } from '../quorum/health-problem.ts';

/**
 * Says when an unhealthy member will be replaced, as a sentence to append to its problem. Empty once that time has
 * passed. The time is the same in every reconcile, so that the message causes no additional writes.
 */
export function repairNote(tenant: TenantRecord, observation: Observation, now: Date): string {
  if (tenant.incarnation.state !== 'formed' || quorumLoss(tenant, observation, now)) return '';
  if (tenant.paused !== undefined) return '. Automation is paused, so no repair begins.';
  const deadlines = membersIn(tenant, 'voting').flatMap((member) => {
    const health = healthProblemOf(tenant, member, observation, now);
    return health.verdict === 'unhealthy' ? [health.deadAt.getTime()] : [];
  });
  const first = Math.min(...deadlines);
  if (deadlines.length === 0 || first <= now.getTime()) return '';
  return `. Unless it recovers, its replacement begins at ${new Date(first).toISOString().replace(/\.\d+Z$/, 'Z')}.`;
}
