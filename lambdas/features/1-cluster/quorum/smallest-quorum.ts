// A lower bound for the size of a quorum. A recovery uses it to decide whether members that it cannot see may have
// accepted writes by themselves, so a bound that is too low is safe and one that is too high is not.

import { statusOf } from '../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import { membersIn, quorumOf } from '../../../model/members.ts';
import { handoverOf } from '../../../model/record/handover.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/**
 * The fewest voters that the cluster may have. A removal by a client takes effect in etcd before it is on record, so
 * this is the minimum of four counts: by the record, by each running etcd's member list, by the last report of each
 * stopped member (`finalSeal`), and by the disks that a recovery has read (`handover`).
 */
export function fewestVoters(tenant: TenantRecord, observation: Observation): number {
  const statuses = membersIn(tenant, 'voting').map(({ name }) => statusOf(name, tenant, observation));
  const listed = statuses.flatMap(
    // A member without a list, or with no voter in it, adds no count.
    (status) => status?.view?.members.filter(({ isLearner }) => !isLearner).length || [],
  );
  const recorded = statuses.filter((status) => status?.etcd.state !== 'removed').length;
  const atLastStop = membersIn(tenant, 'voting', 'learner').flatMap(
    ({ finalSeal }) => finalSeal?.voters ?? [],
  );
  return Math.min(recorded, ...listed, ...atLastStop, handoverOf(tenant)?.voters ?? recorded);
}

/**
 * The fewest members that can commit a write. During a replacement there is one voter more than the spec says, and it
 * may have been removed without anyone seeing it. So 4 voters of a three-member tenant give a quorum of 2, not 3.
 */
export function smallestQuorum(tenant: TenantRecord, observation: Observation): number {
  const voters = fewestVoters(tenant, observation);
  return quorumOf(voters > tenant.spec.members ? voters - 1 : voters);
}
