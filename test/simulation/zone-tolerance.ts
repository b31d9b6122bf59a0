import { quorumOf } from '../../lambdas/model/members.ts';
import { controlPlane } from '../fakes/sim/network.ts';
import type { Raft } from '../fakes/sim/raft.ts';
import type { SimMember } from '../fakes/sim/sim-member.ts';
import { type Complain, type JudgeWorld, serves } from './judge-world.ts';
import { zones } from './script.ts';

// The windows that docs/concepts/availability.md states. They are repeated here, so that the product cannot move them.
const windowMs = 40_000;
/** etcd accepts one learner at a time, so a scale-out has four voters while the fifth member starts. */
const scaleOutMs = 3 * 60_000;
/** After a crash, the lease has to expire and the sweep has to come round. */
const nextRunMs = 3 * 60_000;

/** One of our steps may have made the tenant depend on a zone. */
interface Exposure {
  readonly raft: Raft;
  readonly step: string;
  /** The time that etcd needs to start. */
  readonly extraMs: number;
  /** Since when nothing has kept the control plane from ending it. */
  since: number;
  /** A member has failed meanwhile, or no new one could start. */
  hasMetFault: boolean;
}

/** If one of our steps ends the tenant's ability to lose any one zone, that ability must be back within seconds. */
export class ZoneTolerance {
  readonly #world: JudgeWorld;
  readonly #complain: Complain;
  #exposure: Exposure | undefined;
  #grewAt = 0;

  constructor(world: JudgeWorld, complain: Complain) {
    this.#world = world;
    this.#complain = complain;
  }

  beforeStep(raft: Raft, step: string, extraMs = 0): void {
    if (criticalZone(this.#votersOf(raft)) !== undefined) return;
    this.#exposure = { raft, step, extraMs, since: this.#world.now().getTime(), hasMetFault: false };
  }

  /** Call this after each step of the world. */
  watch(current: Raft | undefined): void {
    const exposure = this.#exposure;
    if (exposure === undefined) return;
    const voters = this.#votersOf(exposure.raft);
    const zone = criticalZone(voters);
    const now = this.#world.now().getTime();
    if (!voters.every((voter) => this.#isIntact(voter)))
      Object.assign(exposure, { since: Math.max(exposure.since, now), hasMetFault: true });
    if (this.#world.isControlPlaneFaulty()) exposure.since = now + nextRunMs;
    exposure.hasMetFault ||= this.#world.areLaunchesHindered() || this.#world.closedZone() !== undefined;
    const tenant = this.#world.record();
    const wanted = tenant === undefined || tenant.status.phase === 'deleting' ? 0 : tenant.spec.members;
    // A surplus voter can always be removed. Anything else may need a new member in a zone that works.
    const isOursToEnd = voters.length > wanted || !exposure.hasMetFault;
    if (zone === undefined || exposure.raft !== current || wanted <= 1 || !isOursToEnd) {
      this.#exposure = undefined;
      return;
    }
    // If a scale-out is cancelled, the time for the removal counts from then.
    if (voters.length < wanted) this.#grewAt = now;
    const deadline =
      voters.length < wanted
        ? exposure.since + scaleOutMs
        : Math.max(exposure.since, this.#grewAt) + windowMs + exposure.extraMs;
    if (now > deadline)
      this.#complain(
        `after our ${exposure.step}, the quorum of ${voters.length} voters keeps depending on one zone`,
      );
  }

  #isIntact(voter: SimMember | undefined): boolean {
    if (voter === undefined || voter.lies !== undefined || voter.disk!.corrupt) return false;
    const works = (serves(voter) && voter.state !== 'not-ready') || voter.maintenance !== undefined;
    return works && voter.listens && this.#world.network.links(controlPlane, voter.task);
  }

  /** A voter that a client has added has no member. */
  #votersOf(raft: Raft): (SimMember | undefined)[] {
    return [...raft.newest().values()]
      .filter(({ isLearner }) => !isLearner)
      .map(({ etcdId }) => raft.disks.get(etcdId))
      .map((disk) => disk && this.#world.nodes().ofDisk(disk));
  }
}

/** A zone without which the voters that serve are no quorum. */
function criticalZone(voters: readonly (SimMember | undefined)[]): string | undefined {
  const serving = voters.filter((voter) => voter !== undefined && serves(voter));
  return zones.find(
    (zone) => serving.filter((voter) => voter!.task.zone !== zone).length < quorumOf(voters.length),
  );
}
