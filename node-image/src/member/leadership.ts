import { messageOf } from '../../../contracts/lib/errors.ts';
import type { Log } from '../../../contracts/lib/log.ts';
import type { MemberSeen } from '../../../contracts/wire/admin.ts';
import type { EtcdClient } from '../etcd/client.ts';
import type { ClusterView, Observation } from '../observe/observer.ts';

/** MoveLeader takes about 110 ms. If it takes longer than this, etcd transfers leadership by itself when it stops. */
const moveTimeoutMs = 3_000;
const ownTimeoutMs = 1_000;
const noLeader = '0';

/** The voter that is furthest along, among those that answered; undefined when there is none. */
export function chooseSuccessor(view: ClusterView, selfId: string): MemberSeen | undefined {
  return view.members
    .filter((member) => member.etcdId !== selfId && !member.isLearner && member.reachable && member.status)
    .sort((a, b) => b.status!.raftAppliedIndex - a.status!.raftAppliedIndex)[0];
}

/**
 * Transfers leadership before a stop. This is best effort: without a successor, etcd is still stopped.
 *
 * @returns false if the cluster has no leader, in which case pending client requests will not be answered
 */
export async function transferLeadership(
  observe: () => Promise<Observation>,
  etcd: () => Pick<EtcdClient, 'status' | 'call'>,
  log: Log,
): Promise<boolean> {
  try {
    // Only the leader checks the other members, because a lost member costs a second of waiting.
    const { leader, etcdId } = await etcd().status(ownTimeoutMs);
    if (leader !== etcdId) return leader !== noLeader;
    const { view } = await observe();
    const successor = view && chooseSuccessor(view, etcdId);
    if (successor === undefined) {
      log.warn('This member is the leader, and there is no healthy voter to transfer leadership to');
      return true;
    }
    await etcd().call('moveLeader', { targetId: successor.etcdId }, moveTimeoutMs);
    log.info('Leadership transferred', { to: successor.name, etcdId: successor.etcdId });
  } catch (error) {
    log.warn(`Leadership could not be transferred: ${messageOf(error)}`);
  }
  return true;
}
