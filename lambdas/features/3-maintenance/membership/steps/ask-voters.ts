import { UnhealthyClusterError } from '../../../../../contracts/lib/errors.ts';
import type { NannyTarget } from '../../../../engine/ports/nanny.ts';
import type { StepContext } from '../../../../engine/step-handler.ts';
import { quorumView } from '../../../1-cluster/quorum/quorum-view.ts';

/**
 * The healthy voters, the leader first.
 * @param except a member that is about to be removed
 */
export function votersToAsk({ tenant, observation, now }: StepContext, except?: string): NannyTarget[] {
  const { leader, healthy } = quorumView(tenant, observation, now);
  return [...(leader ? [leader] : []), ...healthy.filter((voter) => voter !== leader)]
    .filter(({ name }) => name !== except)
    .map(({ ip }) => ({ tenant, ip }));
}

/**
 * Sends a change of the member list to one voter after the other while they refuse it as `unhealthy-cluster`. Another
 * voter may accept it, because each judges by its own connections (`mayAddMember` and `mayRemoveMember` in etcd's
 * server/etcdserver/server.go). For example, after a failed snapshot transfer the leader considers the receiver inactive
 * although their streams work (`deactivate` in server/etcdserver/api/rafthttp/snapshot_sender.go). In the soak test, that
 * has lasted for five minutes.
 */
export async function throughAny<T>(
  [voter, ...others]: readonly NannyTarget[],
  change: (voter: NannyTarget) => Promise<T>,
): Promise<T> {
  try {
    return await change(voter!);
  } catch (error) {
    if (others.length === 0 || !(error instanceof UnhealthyClusterError)) throw error;
    return throughAny(others, change);
  }
}
