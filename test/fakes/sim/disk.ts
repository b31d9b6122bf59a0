import type { NannyStatus } from '../../../contracts/wire/admin.ts';
import type { FakeAuthStore } from '../fake-auth-store.ts';

/** What a copy of a database has besides its writes. */
export interface Inherited {
  /** See `Disk.damage`. */
  readonly damage?: number | undefined;
  readonly alarms?: Readonly<NannyStatus['alarms']> | undefined;
  /** Names the set of IDs that its leases have. It changes when they are reissued. @default the IDs that clients were granted */
  readonly leaseIds?: string | undefined;
  /** @default none, as if the data were older than all users */
  readonly users?: FakeAuthStore | undefined;
}

export interface Listed {
  readonly etcdId: string;
  readonly peerUrl: string;
  readonly isLearner: boolean;
}

export type Change =
  | { readonly kind: 'add' | 'promote' | 'update'; readonly listed: Listed }
  | { readonly kind: 'remove'; readonly etcdId: string };

export interface Entry {
  readonly term: number;
  readonly write?: number;
  /** How many revisions the write represents. @default 1 */
  readonly revisions?: number;
  readonly change?: Change;
}

export type Config = ReadonlyMap<string, Listed>;

/** One member: its process, and the data it would still have after a restart. */
export class Disk {
  readonly etcdId: string;
  readonly peerUrl: string;
  log: Entry[] = [];
  commit = 0;
  config: Config;
  term = 1;
  /** Its process runs. */
  up = false;
  /** Since when it has been running and within reach of the others. */
  since = 0;
  /** It has had a quorum since it was started; before that etcd opens no client port. */
  opened = false;
  /** Why no process will run on this disk again; undefined while one can. */
  gone: 'fault' | 'control-plane' | undefined;
  /** The volume outlives the process and can still be read. */
  kept = false;
  /** A worker cannot read the write-ahead log on that volume, but it can read the database. */
  isLogDamaged = false;
  /** Until this time a learner has no entries. */
  syncedAt = 0;
  /** It gets its entries a little later than the others. */
  behind = false;
  /** Writes it has applied. */
  writes = 0;
  /** The revision up to which its database was compacted when its process last ended. */
  compactedAtStop = 0;
  /** Identifies the damage to its stored values; 0 if there is none. Copies of a database have the same number. */
  damage: number;
  /** Each of them replaces the database file. */
  defragmentations = 0;
  /** Since when it could serve linearizable reads without a break, and when its last earlier one began. */
  currentSince: number | undefined;
  lastReadAt = 0;
  /** Only its own nanny can connect to its client port (node-image/src/member/client-gate.ts). */
  gated = false;
  /** A defragmentation or etcd's own hash holds the database: the member votes, but answers no client. */
  blocked = false;
  dbSize = 20_480;
  readonly #initially: boolean;
  readonly #damageOfCluster: number;

  /** @param damage that of the data from which its cluster began */
  constructor(etcdId: string, peerUrl: string, config: Config, damage = 0) {
    this.etcdId = etcdId;
    this.peerUrl = peerUrl;
    this.config = config;
    this.#initially = config.has(etcdId);
    this.damage = damage;
    this.#damageOfCluster = damage;
  }

  /** Whether its values are worse than those from which its cluster began. */
  get corrupt(): boolean {
    return this.damage !== this.#damageOfCluster;
  }

  /**
   * Whether etcd can start alone on the whole log. `--force-new-cluster` removes all other members, so Raft panics if
   * the log has removed this one (`CreateConfigChangeEnts` in etcd's server/storage/util.go). A learner is promoted
   * first, if its database lists it (node-image/src/disk/start-alone.ts).
   */
  get startsAlone(): boolean {
    let votes = this.config.has(this.etcdId);
    for (const { change } of this.log.slice(this.commit)) {
      if (change?.kind === 'remove') votes &&= change.etcdId !== this.etcdId;
      else if (change?.listed.etcdId === this.etcdId) votes ||= !change.listed.isLearner;
    }
    return votes;
  }

  /** A new member that has received neither entries nor a database from the leader. */
  get isEmpty(): boolean {
    return this.log.length === 0 && this.isLearner;
  }

  get isLearner(): boolean {
    return this.config.get(this.etcdId)?.isLearner ?? !this.#initially;
  }

  /** Whether it answers on its client port. */
  get answers(): boolean {
    return this.up && this.opened && !this.blocked;
  }

  /** When its nanny, which reads twice a second, last began a linearizable read that succeeded. */
  readAt(now: number): number {
    const last = now - (now % 500);
    return this.currentSince !== undefined && last >= this.currentSince ? last : this.lastReadAt;
  }

  get lastTerm(): number {
    return this.log.at(-1)?.term ?? 0;
  }
}
