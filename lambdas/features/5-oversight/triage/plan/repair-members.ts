// The repair of failed members in a cluster that still has a quorum. A voter that is unhealthy gets some time to come back.
// When that has passed it counts as dead (quorum/health-problem.ts), and is removed and replaced.

import { waitLong, waitSoon } from '../../../../engine/decide.ts';
import { statusOf } from '../../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { RepairStep } from '../../../../engine/step-sets.ts';
import { membersIn } from '../../../../model/members.ts';
import { replaceRequestsOf } from '../../../../model/record/membership.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { failureOf } from '../../../1-cluster/quorum/failing.ts';
import { type HealthProblem, healthProblemOf, isDead } from '../../../1-cluster/quorum/health-problem.ts';
import { describeVoters, type QuorumView, type Voter } from '../../../1-cluster/quorum/quorum-view.ts';
import {
  chooseLeavingMember,
  chooseOutgoingVoter,
  type MembershipContext,
} from '../../../3-maintenance/membership/plan/choose.ts';
import { nameVoters, replaceDead } from '../../../3-maintenance/membership/plan/index.ts';
import { giveUpStuck, newMemberZone } from '../../../3-maintenance/repair/plan/zones.ts';

interface UnhealthyVoter {
  readonly member: Voter;
  readonly health: Extract<HealthProblem, { verdict: 'unhealthy' }>;
}

/** @returns undefined when no member is missing, and all are healthy */
export function repairMembers(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  context: MembershipContext,
): Decision<RepairStep> | undefined {
  if (view.ambiguous) return waitSoon('wait-for-clear-view', view.ambiguous, 5);
  const unhealthy = unhealthyVoters(tenant, observation, now, view);
  const dead = unhealthy.filter(({ health }) => isDead(health, now));
  // With one voter too many and none unhealthy, a planned replacement (a surge) is about to remove its old member.
  // As in `converge`, a learner is admitted before that.
  const isSurgeEnding =
    view.voters.length > tenant.spec.members &&
    unhealthy.length === 0 &&
    membersIn(tenant, 'learner').length === 0;
  return (
    recordNewFailures(unhealthy) ??
    waitOutZoneOutage(tenant, observation, now, view, unhealthy) ??
    giveUpStuck(tenant, now, context.zones) ??
    (isSurgeEnding
      ? publishStayingVoters(tenant, observation, now, view, context)
      : replaceNextDead(tenant, observation, now, view, context, dead)) ??
    waitUntilHealthy(now, view, unhealthy)
  );
}

function unhealthyVoters(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
): UnhealthyVoter[] {
  return membersIn(tenant, 'voting').flatMap((member) => {
    const health = healthProblemOf(tenant, member, observation, now);
    // A member that was promoted a moment ago may not have been ready for the first time yet.
    const isStarting = view.coming.some(({ name }) => name === member.name) && !isDead(health, now);
    return health.verdict === 'unhealthy' && !isStarting ? [{ member, health }] : [];
  });
}

/** Saves since when a member is unhealthy. Its time to come back counts from then. */
function recordNewFailures(unhealthy: readonly UnhealthyVoter[]): Decision<RepairStep> | undefined {
  const members = unhealthy
    .filter(({ member }) => member.seen?.unhealthySince === undefined)
    .map(({ member }) => member.name);
  return members.length > 0 ? step({ kind: 'note-sick', members }) : undefined;
}

/**
 * If several members cannot be reached, their zone may be out and they may come back. While the quorum has no margin, they
 * are kept for `zoneOutageHoldMinutes`. A single unreachable member does not indicate a zone outage.
 */
function waitOutZoneOutage(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  unhealthy: readonly UnhealthyVoter[],
): Decision<RepairStep> | undefined {
  if (unhealthy.length < 2 || view.healthy.length > view.quorum) return undefined;
  const dead = unhealthy.filter(({ health }) => isDead(health, now));
  // The removal of a member that will not come back costs nothing, so it is not delayed.
  if (dead.length === 0 || !dead.every((voter) => mayComeBack(tenant, observation, voter))) return undefined;
  const waitedMs = now.getTime() - Date.parse(tenant.remediation!.since);
  if (waitedMs >= tenant.spec.zoneOutageHoldMinutes * 60_000) return undefined;
  const why = 'several members cannot be reached and quorum has no margin; they may come back (S2, S4)';
  return waitLong('hold', `${describeVoters(view, view.unhealthy)}: ${why}`, 15);
}

function mayComeBack(
  tenant: TenantRecord,
  observation: Observation,
  { member, health }: UnhealthyVoter,
): boolean {
  const status = statusOf(member.name, tenant, observation);
  // The restart that takes a member out of service makes it look failed for a moment.
  const reportsFailingEtcd = status !== undefined && !status.outOfService && failureOf(status) !== undefined;
  const closed = tenant.zones?.closed;
  const isInEvacuatedZone = closed?.evacuate === true && closed.zone === member.zone;
  const isToBeReplaced = member.name in replaceRequestsOf(tenant);
  return !health.certain && !reportsFailingEtcd && !isInEvacuatedZone && !isToBeReplaced;
}

/** Adds missing DNS records, except that of the voter that is about to leave. */
function publishStayingVoters(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  context: MembershipContext,
): Decision<RepairStep> | undefined {
  const leaving = chooseLeavingMember(tenant, observation, now, view, context);
  return nameVoters(tenant, observation, view, leaving.name);
}

/** Removes one dead voter, preferably one that is certainly gone. Adds missing members, also if none is dead any more. */
function replaceNextDead(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  context: MembershipContext,
  dead: readonly UnhealthyVoter[],
): Decision<RepairStep> | undefined {
  const next = dead.find(({ health }) => health.certain) ?? dead[0];
  const toRemove = next && { name: next.member.name, reason: next.health.problem };
  const outgoing = chooseOutgoingVoter(tenant, observation, now, view, context);
  return replaceDead(tenant, observation, now, toRemove, newMemberZone(tenant, now, context.zones), outgoing);
}

function waitUntilHealthy(
  now: Date,
  view: QuorumView,
  unhealthy: readonly UnhealthyVoter[],
): Decision<RepairStep> | undefined {
  const [first] = unhealthy;
  if (first) {
    const { deadAt, problem } = first.health;
    const secondsLeft = Math.max(1, Math.ceil((deadAt.getTime() - now.getTime()) / 1000));
    return waitSoon(
      'wait-for-member',
      `${first.member.name}: ${problem}; it is replaced if it has not come back by ${deadAt.toISOString()}`,
      Math.min(secondsLeft, 15),
    );
  }
  const notHealthy = [...view.unsure, ...view.coming, ...view.unhealthy];
  if (notHealthy.length === 0) return undefined;
  return waitSoon(
    'wait-for-second-source',
    `the health of these members is unconfirmed: ${describeVoters(view, notHealthy)}`,
    5,
  );
}
