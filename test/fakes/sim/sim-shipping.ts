import type { BackupOrder, NannyStatus } from '../../../contracts/wire/admin.ts';
import type { Disk } from './disk.ts';
import type { Network } from './network.ts';
import type { Raft } from './raft.ts';
import { type SimBucket, type Snapshot, s3Unavailable } from './sim-bucket.ts';
import type { SimMember } from './sim-member.ts';

/** All that a member has applied. */
export const stateOf = (raft: Raft, disk: Disk): Snapshot => ({
  content: raft.content(disk),
  revision: raft.baseRevision + disk.writes,
  damage: disk.damage,
  leaseIds: raft.leaseIds,
  alarms: raft.alarms,
});

/** Simulates the shipping of the change stream. Nannies ship everything, unless S3 is down or a test says otherwise. */
export class SimShipping {
  /** The last backup order that each nanny got. */
  readonly orders = new Map<string, BackupOrder>();
  /** Nannies that cannot ship, and why. */
  readonly stuck = new Map<string, string>();
  /** Change streams that cannot be continued. */
  readonly broken = new Set<string>();
  /** How far each nanny was when its etcd last answered. */
  readonly #progress = new Map<string, { revision: number; at: string }>();
  /** When each change stream was last known to be up to date. */
  readonly #upToDateAt = new Map<string, string>();
  readonly #bucket: SimBucket;
  readonly #network: Network;

  constructor(bucket: SimBucket, network: Network) {
    this.#network = network;
    this.#bucket = bucket;
  }

  order({ task: { memberName } }: SimMember, order: BackupOrder, now: Date): void {
    if (JSON.stringify(this.orders.get(memberName)) === JSON.stringify(order)) return;
    this.orders.set(memberName, order);
    const before = order.ship && this.stuck.has(memberName) && this.#upToDateAt.get(order.chain);
    const at = before || now.toISOString();
    this.#progress.set(memberName, { revision: order.ship ? order.afterRevision : 0, at });
  }

  /**
   * Everything that etcd has applied is in S3 a moment later. A member that stops may lose its open delta: up to
   * `open()` changes, but none that its nanny has reported as shipped.
   */
  ship({ task, raft, disk }: SimMember, open = (): number => 0): void {
    if (this.#network.isolated(task)) return;
    const { memberName } = task;
    const order = this.orders.get(memberName);
    if (!order?.ship || !raft || !disk?.answers || this.#holds(memberName, order.chain)) return;
    const { content, revision } = stateOf(raft, disk);
    const missing = Math.max(0, Math.min(revision - this.#progress.get(memberName)!.revision, open()));
    this.#bucket.ship(order.prefix, order.afterRevision + 1, {
      content: content.slice(0, content.length - missing),
      revision: revision - missing,
    });
  }

  statusOf({ task: { memberName }, raft, disk }: SimMember, now: Date): Pick<NannyStatus, 'backup'> {
    const order = this.orders.get(memberName);
    if (!order?.ship) return {};
    const { chain } = order;
    const progress = this.#progress.get(memberName)!;
    const [problem, held] = [
      this.#bucket.down ? s3Unavailable : this.stuck.get(memberName),
      this.#holds(memberName, chain),
    ];
    if (raft && disk?.answers && !held) {
      progress.revision = Math.max(progress.revision, raft.baseRevision + disk.writes);
      progress.at = now.toISOString();
      this.#upToDateAt.set(chain, progress.at);
    }
    return {
      backup: {
        chain,
        shippedRevision: progress.revision,
        upToDateAt: progress.at,
        pending: held ? 1 : 0,
        ...(problem !== undefined && { problem }),
        ...(this.broken.has(chain) && { broken: 'compacted' as const }),
      },
    };
  }

  #holds(memberName: string, chain: string): boolean {
    return this.#bucket.down || this.stuck.has(memberName) || this.broken.has(chain);
  }
}
