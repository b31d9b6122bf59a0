// Decides during a health check whether a tenant needs a repair, and how urgently. An `urgent` repair starts at once. One
// without an urgency waits for its turn, and `planned` work starts only while no repair waits.

import { membersAre } from '../../../lib/amounts.ts';
import { membersIn } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/tenant.ts';
import { statusOf } from '../../../observe/nanny-status.ts';
import type { Observation } from '../../../observe/observation.ts';
import { isLeftFenced } from '../../consistency/observe.ts';
import { disputeOf } from '../../consistency/state.ts';
import { whyRecordsChange, whyUnresolved } from '../../dns/plan/repair.ts';
import { leftSealed } from '../../handover/plan/seal.ts';
import { quorumView } from '../../membership/plan/index.ts';
import { describeLoss, healthProblemOf, isDead, quorumLoss } from '../../quorum/health-problem.ts';
import type { Finding } from '../../repair/finding.ts';
import { plannedMove } from '../../repair/plan/planned.ts';
import { whyMitigate } from '../../repair/plan/slow.ts';
import { isShortOfSpace, mayDefragment, spaceOf } from '../../repair/plan/space.ts';
import { disarmShare, isNospaceRepairDue, nospaceReason, spaceAgainMs } from '../../space/observe.ts';

/** A task that no member owns is stopped after this time. A new launch looks the same until it is on the record. */
export const unownedMs = 10 * 60_000;

/**
 * Finds the most urgent problem of a formed cluster that needs a repair. A member counts as failed only if two sources
 * agree (`healthProblemOf`).
 */
export function detect(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  zones: readonly string[],
): Finding | undefined {
  if (tenant.incarnation.state !== 'formed') return undefined;
  const voters = membersIn(tenant, 'voting');
  // A handover, which replaces a whole cluster, seals members by stopping their etcd. Without one, they have to be
  // started again.
  const sealed = leftSealed(tenant, observation, now).map(({ member }) => member);
  if (sealed.length > 0 && tenant.handover === undefined)
    return { reason: `${sealed.join(', ')} are sealed, but no handover is in progress`, urgency: 'urgent' };
  const loss = quorumLoss(tenant, observation, now);
  if (loss) return { reason: `quorum is lost: ${describeLoss(loss)}`, urgency: 'urgent', quorumLost: true };
  const alarm = alarms(tenant, observation, now);
  // A problem of the members is reported before one of the database, but inherits its urgency.
  const urgent = alarm?.urgency === 'urgent' && { urgency: alarm.urgency };
  for (const voter of voters) {
    const healthProblem = healthProblemOf(tenant, voter, observation, now);
    if (healthProblem.verdict === 'unhealthy' && isDead(healthProblem, now)) {
      return { reason: `${voter.name}: ${healthProblem.problem}`, ...urgent };
    }
  }
  const view = quorumView(tenant, observation, now);
  // Clients cannot find the cluster by its DNS name.
  const unresolved = whyUnresolved(tenant, now);
  if (unresolved !== undefined) return { reason: unresolved, urgency: 'urgent' };
  // A client has changed the member list, a member is slow, or DNS records have to change.
  const reason =
    view.changed ??
    whyMitigate(tenant, observation, now, view) ??
    whyRecordsChange(tenant, observation, now, view);
  if (reason !== undefined) return { reason, ...urgent };
  return (
    // A database problem comes first among the rest, unless it is only a planned defragmentation, which comes last.
    (alarm?.urgency === 'planned' ? undefined : alarm) ??
    miscounted(tenant) ??
    unowned(tenant, observation, now) ??
    plannedMove(tenant, observation, now, view, zones) ??
    alarm
  );
}

/** The only finding that begins a repair during a pause, which then does no more than keep clients from suspect data. */
export function detectDispute(tenant: TenantRecord, observation: Observation): Finding | undefined {
  const dispute = disputeOf(tenant);
  if (dispute !== undefined) return { reason: dispute.reason, urgency: 'urgent' };
  const left = membersIn(tenant, 'voting').find(
    ({ name }) => statusOf(name, tenant, observation)?.quarantined,
  );
  return left && { reason: `${left.name} is still in quarantine`, urgency: 'urgent' };
}

/** Members' data that differs, an etcd alarm, a database that is nearly full, or a fragmented one. */
function alarms(tenant: TenantRecord, observation: Observation, now: Date): Finding | undefined {
  const dispute = detectDispute(tenant, observation);
  if (dispute !== undefined) return dispute;
  // A move to another cell stops writes with the alarm CORRUPT (its fence), and this move has been rolled back.
  if (isLeftFenced(tenant, observation))
    return { reason: 'the fence of a move is still raised', urgency: 'urgent' };
  // A shortage of space interrupts an operation only if the database refuses writes.
  if (tenant.operation !== undefined)
    return isNospaceRepairDue(tenant, observation, now)
      ? { reason: nospaceReason, urgency: 'urgent' }
      : undefined;
  const space = spaceOf(tenant, observation);
  // After reclaiming space has failed, the next attempt waits, unless there is room by now and NOSPACE only has to be
  // disarmed.
  const tried =
    isWithin(tenant.space?.triedAt, spaceAgainMs, now) && !(space.nospace && space.share <= disarmShare);
  if (tried) return undefined;
  if (space.nospace) return { reason: nospaceReason, urgency: 'urgent' };
  if (isShortOfSpace(space)) {
    return { reason: `the database uses ${Math.round(space.share * 100)} % of its quota` };
  }
  return mayDefragment(tenant, space, now)
    ? { reason: `the database of ${space.fragmented.join(', ')} is fragmented`, urgency: 'planned' }
    : undefined;
}

/** Fewer or more members than the spec says, and no operation that changes that: a repair was interrupted. */
function miscounted(tenant: TenantRecord): Finding | undefined {
  const voters = membersIn(tenant, 'voting').length;
  return tenant.operation === undefined && voters !== tenant.spec.members
    ? { reason: `${membersAre(voters, tenant.spec.members)} present` }
    : undefined;
}

function unowned(tenant: TenantRecord, observation: Observation, now: Date): Finding | undefined {
  const { length } = Object.entries(tenant.membership?.unownedTasks ?? {}).filter(
    ([taskArn, since]) => taskArn in observation.tasks && now.getTime() - Date.parse(since) >= unownedMs,
  );
  if (length === 0) return undefined;
  return {
    reason:
      length === 1 ? 'a running task belongs to no member' : `${length} running tasks belong to no member`,
  };
}

const isWithin = (at: string | undefined, ms: number, now: Date): boolean =>
  at !== undefined && now.getTime() - Date.parse(at) < ms;
