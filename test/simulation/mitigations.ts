import { quorumOf } from '../../lambdas/model/members.ts';
import type { Disk } from '../fakes/sim/disk.ts';
import type { Raft } from '../fakes/sim/raft.ts';
import type { SimMember } from '../fakes/sim/sim-member.ts';
import { type Complain, type JudgeWorld, serves } from './judge-world.ts';

/** A fault that is younger than this may have come after the control plane's observation, whose calls can be slow. */
const unseenMs = 20_000;
/** A member, its relapse, and another member with a fault of its own. */
const mostTakeOuts = 3;
const oscillationMs = 20 * 60_000;

/** Judges the steps against slow members: they must not cost the quorum, and must come to an end. */
export class Mitigations {
  readonly #world: JudgeWorld;
  readonly #complain: Complain;
  /** By cluster: a recovery starts new members in every zone, also in a slow one. */
  readonly #takenOutAt = new Map<Raft, number[]>();

  constructor(world: JudgeWorld, complain: Complain) {
    this.#world = world;
    this.#complain = complain;
  }

  changingService(node: SimMember, isOut: boolean): void {
    // A member that does not serve has no vote and no service to lose.
    if (!serves(node)) return;
    const [now, raft, { memberName }] = [this.#world.now().getTime(), node.raft!, node.task];
    const voters = [...raft.newest().values()].filter(({ isLearner }) => !isLearner);
    // The only voter serves no client until this restart has opened its client port.
    if (voters.length === 1 && node.disk!.gated && !isOut) return;
    const others = voters
      .flatMap(({ etcdId }) => raft.disks.get(etcdId) ?? [])
      .filter((disk) => disk !== node.disk);
    const voting = others.filter((disk) => raft.linearizable(disk) || now - disk.readAt(now) < unseenMs);
    if (voting.length < quorumOf(voters.length))
      this.#complain(`S1: the restart of the slow member ${memberName} costs the quorum`);
    if (!isOut) return;
    const inService = others.filter(({ gated }) => !gated);
    if (inService.length < quorumOf(voters.length))
      this.#complain(`${memberName} is taken out of service, which leaves the clients to a minority`);
    // The two members of a slow zone count as one.
    const isBesideIt = (disk: Disk) => this.#world.nodes().ofDisk(disk)?.task.zone === node.task.zone;
    if (others.some((disk) => disk.gated && isBesideIt(disk))) return;
    const times = [...(this.#takenOutAt.get(raft) ?? []).filter((at) => now - at < oscillationMs), now];
    this.#takenOutAt.set(raft, times);
    if (times.length > mostTakeOuts)
      this.#complain(`mitigation oscillates: ${times.length} members are taken out of service in 20 minutes`);
  }
}
