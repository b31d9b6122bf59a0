import type { Raft } from '../fakes/sim/raft.ts';
import type { SimMember } from '../fakes/sim/sim-member.ts';
import { type JudgeWorld, serves } from './judge-world.ts';

/** A period without a quorum. */
export interface Outage {
  readonly fromS: number;
  toS: number;
  /** The cluster never regained its quorum: a new one has taken its place. */
  endedByRecovery: boolean;
}

export const longestS = (outages: readonly Outage[]): number =>
  Math.max(0, ...outages.map(({ fromS, toS }) => toS - fromS));

/** What a tenant's clients have gone through, for the comparison of a history with its twin. */
export class Suffering {
  readonly outages: Outage[] = [];
  /** The time for which a client that connects to a random address of the tenant's name is slowed or gets no service. */
  impairedS = 0;
  /** The faults whose effect is not measured, because no service was promised when they began. */
  readonly missedFaults = new Set<number>();
  #open: { readonly outage: Outage; readonly raft: Raft } | undefined;
  #last = { atS: 0, hasQuorum: true, impaired: 0 };
  readonly #world: JudgeWorld;

  constructor(world: JudgeWorld) {
    this.#world = world;
  }

  faultBegins(id: number): void {
    if (this.#isUnmeasured()) this.missedFaults.add(id);
  }

  /** Call this after each step of the world. It takes a sample at most once a second. */
  note(raft: Raft | undefined, atS: number): void {
    const seconds = atS - this.#last.atS;
    if (seconds < 1) return;
    if (this.#open) Object.assign(this.#open.outage, { toS: atS, endedByRecovery: raft !== this.#open.raft });
    this.impairedS += seconds * this.#last.impaired;
    this.#last =
      raft === undefined || this.#isUnmeasured()
        ? { atS, hasQuorum: true, impaired: 0 }
        : { atS, hasQuorum: raft.leader !== undefined, impaired: this.#impairedShare(raft) };
    if (raft === undefined || this.#last.hasQuorum) this.#open = undefined;
    else if (this.#open === undefined) {
      this.#open = { outage: { fromS: atS, toS: atS, endedByRecovery: false }, raft };
      this.outages.push(this.#open.outage);
    }
  }

  /** No service is promised during a stop that the owner has asked for, or while the tenant's item is damaged. */
  #isUnmeasured(): boolean {
    const { orders, record, isItemDamaged } = this.#world;
    if (isItemDamaged()) return true;
    return orders.deleted || orders.open !== undefined || record()?.status.phase === 'hibernated';
  }

  /** A client passes over the addresses that refuse its connection. */
  #impairedShare({ leader }: Raft): number {
    const { nodes, addresses } = this.#world;
    const accepting = addresses()
      .flatMap((address) => nodes().atAddress(address) ?? [])
      .filter(({ disk }) => disk?.up && !disk.gated);
    if (leader === undefined || nodes().ofDisk(leader)?.slow || accepting.length === 0) return 1;
    const isImpaired = (node: SimMember): boolean => !serves(node) || node.slow !== undefined;
    return accepting.filter(isImpaired).length / accepting.length;
  }
}
