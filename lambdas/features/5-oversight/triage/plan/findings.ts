// The faults that a health check looks for. repairs.ts says which is reported first, and how each is repaired.

import { membersAre } from '../../../../../contracts/api/amounts.ts';
import { statusOf } from '../../../../engine/observe/nanny-status.ts';
import { membersIn } from '../../../../model/members.ts';
import { disputeOf } from '../../../../model/record/consistency.ts';
import { isLeftFenced } from '../../../1-cluster/consistency/observe.ts';
import {
  describeQuorumLoss,
  healthProblemOf,
  isDead,
  quorumLoss,
} from '../../../1-cluster/quorum/health-problem.ts';
import {
  disarmShare,
  isNospaceRepairDue,
  nospaceReason,
  spaceAgainMs,
} from '../../../1-cluster/space/observe.ts';
import type { Finding } from '../../../3-maintenance/repair/finding.ts';
import { isShortOfSpace, mayDefragment, spaceOf } from '../../../3-maintenance/repair/plan/space.ts';
import { leftSealed } from '../../../4-lifecycle/handover/plan/seal.ts';

import type { Cluster } from './cluster.ts';

/** A task that no member owns is stopped after this time. A new launch looks the same until it is on the record. */
export const unownedMs = 10 * 60_000;

/** A handover, which replaces a whole cluster, seals members by stopping their etcd. Without one, they have to start again. */
export function findSealed({ tenant, observation, now }: Cluster): Finding | undefined {
  const sealed = leftSealed(tenant, observation, now).map(({ member }) => member);
  if (sealed.length === 0 || tenant.handover !== undefined) return undefined;
  return { reason: `${sealed.join(', ')} are sealed, but no handover is in progress`, urgency: 'urgent' };
}

export function findLostQuorum({ tenant, observation, now }: Cluster): Finding | undefined {
  const loss = quorumLoss(tenant, observation, now);
  return (
    loss && { reason: `quorum is lost: ${describeQuorumLoss(loss)}`, urgency: 'urgent', quorumLost: true }
  );
}

/** A member counts as failed only if two sources agree (`healthProblemOf`). */
export function findFailedMember({ tenant, observation, now }: Cluster): Finding | undefined {
  for (const voter of membersIn(tenant, 'voting')) {
    const health = healthProblemOf(tenant, voter, observation, now);
    if (health.verdict === 'unhealthy' && isDead(health, now))
      return { reason: `${voter.name}: ${health.problem}` };
  }
  return undefined;
}

/** The only finding that begins a repair during a pause, which then does no more than keep clients from suspect data. */
export function findDispute({
  tenant,
  observation,
}: Pick<Cluster, 'tenant' | 'observation'>): Finding | undefined {
  const dispute = disputeOf(tenant);
  if (dispute !== undefined) return { reason: dispute.reason, urgency: 'urgent' };
  const left = membersIn(tenant, 'voting').find(
    ({ name }) => statusOf(name, tenant, observation)?.quarantined,
  );
  return left && { reason: `${left.name} is still in quarantine`, urgency: 'urgent' };
}

/** A move to another cell stops writes with the alarm CORRUPT (its fence), and this move has been rolled back. */
export const findLeftFence = ({ tenant, observation }: Cluster): Finding | undefined =>
  isLeftFenced(tenant, observation)
    ? { reason: 'the fence of a move is still raised', urgency: 'urgent' }
    : undefined;

/** A database that is full, nearly full, or fragmented. */
export function findShortSpace({ tenant, observation, now }: Cluster): Finding | undefined {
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
export function findMiscount({ tenant }: Cluster): Finding | undefined {
  const voters = membersIn(tenant, 'voting').length;
  return tenant.operation === undefined && voters !== tenant.spec.members
    ? { reason: `${membersAre(voters, tenant.spec.members)} present` }
    : undefined;
}

export function findUnownedTasks({ tenant, observation, now }: Cluster): Finding | undefined {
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
