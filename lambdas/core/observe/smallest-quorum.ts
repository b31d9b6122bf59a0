import { membersIn, quorumOf } from '../model/members.ts';
import type { TenantRecord } from '../model/tenant.ts';
import { statusOf } from './nanny-status.ts';
import type { Observation } from './observation.ts';

/**
 * The fewest members that can commit a write. A removal may have taken effect in etcd before it is on record: that of a
 * surplus voter, or one by a client.
 */
export function smallestQuorum(tenant: TenantRecord, observation: Observation): number {
  const { length } = membersIn(tenant, 'voting').filter(
    ({ name }) => statusOf(name, tenant, observation)?.etcd.state !== 'removed',
  );
  return quorumOf(length > tenant.spec.members ? length - 1 : length);
}
