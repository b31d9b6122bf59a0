// Which member is removed next, once it is known which members have the right data (the trusted ones, see dispute.ts).

import { waitSoon } from '../../../../engine/decide.ts';
import { isCorrupt, statusOf } from '../../../../engine/observe/nanny-status.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { RepairStep } from '../../../../engine/step-sets.ts';
import { membersIn, namesOf } from '../../../../model/members.ts';
import type { Member } from '../../../../model/record/member.ts';
import { hasFailedInitialCheck } from '../../../1-cluster/consistency/observe.ts';
import { healthProblemOf, isDead } from '../../../1-cluster/quorum/health-problem.ts';
import type { Voter } from '../../../1-cluster/quorum/quorum-view.ts';
import { clearListed, clearVanished } from '../../membership/plan/clear-leaving.ts';
import type { DisputedCluster } from './dispute-comparison.ts';

/**
 * @param trusted at least one of these members is healthy
 * @returns undefined if no member is to be removed or waited for
 */
export function removeUntrusted(
  cluster: DisputedCluster,
  trusted: readonly string[],
): Decision<RepairStep> | undefined {
  const { tenant, observation, view } = cluster;
  // etcd's list has to match the record first, or the quorum would include a member that has left.
  const clearing = clearVanished(view) ?? clearListed(tenant, view);
  if (clearing) return clearing;
  const [learner] = membersIn(tenant, 'learner');
  if (learner) return remove(learner, 'it may have copied damaged data');

  // A member that has refused to start goes even if it is trusted, because a damaged leader could overwrite its database.
  const unwanted = view.voters.filter(
    ({ name }) => !trusted.includes(name) || hasFailedInitialCheck(statusOf(name, tenant, observation)),
  );
  if (unwanted.length === 0) return undefined;
  const misplaced = misplacedNewMember(cluster, unwanted);
  if (misplaced) return remove(misplaced, 'a damaged member in another zone has to be replaced first');
  return removeNextVoter(cluster, unwanted);
}

const remove = ({ name }: Member, reason: string): Decision<RepairStep> =>
  step({ kind: 'remove-member', member: name, reason });

/**
 * A new member that was requested before the dispute, and is starting in another zone than the voters that have to go.
 * It would take the free place, and give its zone a majority.
 */
function misplacedNewMember(
  { tenant, view, dispute }: DisputedCluster,
  unwanted: readonly Voter[],
): Member | undefined {
  if (!unwanted.some((voter) => view.serving.includes(voter))) return undefined;
  return membersIn(tenant, 'requested', 'launching', 'joined').find(
    ({ requestedAt, zone }) => requestedAt < dispute.since && unwanted.every((voter) => voter.zone !== zone),
  );
}

/**
 * Voters that are down go first, because those with the wrong data still vote and may be needed for the quorum. Only a
 * voter that counts as dead is removed. One whose data was rejected counts as dead at once (`healthProblemOf`).
 */
function removeNextVoter(
  { tenant, observation, now, view }: DisputedCluster,
  unwanted: readonly Voter[],
): Decision<RepairStep> | undefined {
  const down = view.voters.filter((voter) => !view.serving.includes(voter));
  const unwantedAndDown = unwanted.filter((voter) => down.includes(voter));
  const candidates = unwantedAndDown.length > 0 ? down : [...down, ...unwanted];
  for (const voter of candidates) {
    const health = healthProblemOf(tenant, voter, observation, now);
    if (health.verdict !== 'unhealthy' || !isDead(health, now)) continue;
    // Clients that can write should not have to wait for an election.
    return voter === view.leader && !isCorrupt(observation)
      ? step({ kind: 'move-leadership', from: voter.name, to: view.healthy[0]!.name })
      : remove(voter, health.problem);
  }
  if (unwantedAndDown.length === 0) return undefined;
  const reason = `${namesOf(unwantedAndDown)} cannot be compared, and is replaced unless it comes back`;
  return waitSoon('wait-for-member', reason, 5);
}
