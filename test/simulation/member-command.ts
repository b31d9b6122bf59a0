import { ControlPlaneError } from '../../contracts/lib/errors.ts';
import type { SimMember } from '../fakes/sim/sim-member.ts';
import type { SimMembers } from '../fakes/sim/sim-members.ts';
import type { Fault } from './script.ts';

type Command = Extract<Fault, { kind: 'member-command' }>['command'];

/** An address without a member. */
const elsewhere = 'https://10.99.0.1:2380';

/** The changes that a client with root can make to etcd's member list. Changes that etcd refuses are skipped. */
export function memberCommand(nodes: SimMembers, command: Command, victim: SimMember | undefined): void {
  const raft = nodes.rafts.at(-1);
  const via = raft?.leader;
  const disk = victim?.disk;
  if (raft === undefined || via === undefined || disk === undefined || victim?.raft !== raft) return;
  try {
    switch (command) {
      case 'add-learner':
      case 'add-voter':
        raft.addByHand(via, elsewhere, command === 'add-learner');
        break;
      case 'update':
        raft.update(via, disk.etcdId, elsewhere);
        break;
      case 'update-all':
        for (const [index, etcdId] of [...via.config.keys()].entries()) {
          raft.update(raft.leader ?? via, etcdId, `https://10.99.0.${index + 2}:2380`);
        }
        break;
      case 'remove':
        raft.remove(via, disk.etcdId);
        break;
      case 'again':
        raft.remove(via, disk.etcdId);
        // The leader may be the one that is gone.
        if (raft.leader) raft.addByHand(raft.leader, disk.peerUrl, disk.isLearner);
    }
  } catch (error) {
    if (!(error instanceof ControlPlaneError)) throw error;
  }
}
