import type { Raft } from '../fakes/sim/raft.ts';
import type { Complain, JudgeWorld } from './judge-world.ts';

/**
 * A client holds a lock for as long as it can keep its lease alive. So a cluster that accepts the lease IDs of an earlier
 * one must have every write that the earlier one acknowledged. New IDs end every session, so they need a reason.
 */
export class LeaseIds {
  /** In the order in which the clusters first acknowledged a write. */
  readonly #acknowledged = new Map<Raft, number[]>();
  /** An operator may approve a hibernation whose snapshot lacks writes. */
  #wasHibernationLossless = true;
  readonly #world: JudgeWorld;
  readonly #complain: Complain;

  constructor(world: JudgeWorld, complain: Complain) {
    this.#world = world;
    this.#complain = complain;
  }

  acknowledge(write: number, raft: Raft): void {
    if (!this.#acknowledged.has(raft)) this.#acknowledged.set(raft, []);
    this.#acknowledged.get(raft)!.push(write);
  }

  /** Call this after each step of the world. */
  watch(): void {
    const handover = this.#world.record()?.handover;
    if (handover?.cause === 'hibernate')
      this.#wasHibernationLossless = handover.discarded?.extent === 'nothing';
  }

  /** @param previous the last cluster that has served */
  takeOver(raft: Raft, content: ReadonlySet<number>, previous: Raft | undefined): void {
    for (const [earlier, writes] of this.#acknowledged) {
      const lacking = writes.filter((write) => !content.has(write)).length;
      if (lacking === 0 || earlier.leaseIds !== raft.leaseIds) continue;
      this.#complain(
        `incarnation ${raft.incarnation} keeps the lease IDs of ${earlier.incarnation}, and lacks ${lacking} of its writes`,
      );
    }
    if (previous && previous.leaseIds !== raft.leaseIds && this.#isLossless(previous))
      this.#complain(`incarnation ${raft.incarnation} has new lease IDs, although no write is lost`);
  }

  /** A wake, or a recovery that tells its owner that nothing was discarded. */
  #isLossless(previous: Raft): boolean {
    const { handover, restore } = this.#world.record() ?? {};
    // A recovery may have taken over the snapshot of a restore that has failed.
    if (handover === undefined || restore?.incarnation === previous.incarnation) return false;
    if (handover.cause === 'wake')
      return this.#wasHibernationLossless && (handover.discarded?.extent ?? 'nothing') === 'nothing';
    return handover.cause === 'recover' && handover.discarded?.extent === 'nothing';
  }
}
