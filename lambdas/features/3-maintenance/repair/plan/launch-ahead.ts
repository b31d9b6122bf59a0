import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { RepairStep } from '../../../../engine/step-sets.ts';
import { leaving, membersIn, withMembers } from '../../../../model/members.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import {
  type HealthProblem,
  healthProblemOf,
  isDead,
  quorumLoss,
} from '../../../1-cluster/quorum/health-problem.ts';
import type { QuorumView } from '../../membership/plan/index.ts';
import { newMemberZone } from './zones.ts';

/**
 * A voter whose task has stopped never comes back. Starting the replacement's task takes longest, so it is launched
 * immediately, while etcd elects a leader and removes the dead voter. This is not a membership change (S2): the new
 * member is added only after the dead one is removed. It applies only while the others are a majority; otherwise a
 * recovery takes over.
 *
 * @returns undefined also after a failed launch, so that the removal does not wait for the next attempt
 */
export function launchAhead(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  zones: readonly string[],
): Decision<RepairStep> | undefined {
  const voters = membersIn(tenant, 'voting');
  if (voters.length !== tenant.spec.members || tenant.schedule.backoff !== undefined) return undefined;
  if (tenant.remediation?.quorumLostSince !== undefined || tenant.handover !== undefined) return undefined;
  const lost = view.unhealthy.find((voter) =>
    isStopped(healthProblemOf(tenant, voter, observation, now), now),
  );
  if (lost === undefined || quorumLoss(tenant, observation, now) !== undefined) return undefined;
  const [newMember, ...others] = membersIn(tenant, 'requested', 'launching', 'joined', 'learner');
  if (newMember === undefined) {
    // The zone that the new member would get if the dead voter were out already.
    const without = withMembers(tenant, [leaving(lost, 'its task has stopped', now.toISOString())]);
    const { zone, zoneOut } = newMemberZone(without, now, zones);
    const place = { zones: [zone], insteadOf: lost.name, ...(zoneOut && { zoneOut }) };
    return step({ kind: 'request-members', ...place });
  }
  return newMember.state === 'requested' && others.length === 0
    ? step({ kind: 'launch-members', members: [newMember.name] })
    : undefined;
}

const isStopped = (healthProblem: HealthProblem, now: Date): boolean =>
  healthProblem.verdict === 'unhealthy' && healthProblem.certain && isDead(healthProblem, now);
