import { membersIn, quorumOf } from '../../model/members.ts';
import type { TenantRecord } from '../../model/tenant.ts';
import { statusOf } from '../../observe/nanny-status.ts';
import type { Observation } from '../../observe/observation.ts';
import { handoverOf } from '../handover/state.ts';

/**
 * The fewest voters that the cluster may have. A removal by a client takes effect in etcd before it is on record, so the
 * member lists of etcd count too, and so do those on the disks that a handover has read or a final seal describes.
 */
export function fewestVoters(tenant: TenantRecord, observation: Observation): number {
  const statuses = membersIn(tenant, 'voting').map(({ name }) => statusOf(name, tenant, observation));
  const listed = statuses.flatMap(
    (status) => status?.view?.members.filter(({ isLearner }) => !isLearner).length || [],
  );
  const recorded = statuses.filter((status) => status?.etcd.state !== 'removed').length;
  const last = membersIn(tenant, 'voting', 'learner').flatMap(({ finalSeal }) => finalSeal?.voters ?? []);
  return Math.min(recorded, ...listed, ...last, handoverOf(tenant)?.voters ?? recorded);
}

/** The fewest members that can commit a write. A surplus voter may have been removed without anyone seeing it. */
export function smallestQuorum(tenant: TenantRecord, observation: Observation): number {
  const voters = fewestVoters(tenant, observation);
  return quorumOf(voters > tenant.spec.members ? voters - 1 : voters);
}
