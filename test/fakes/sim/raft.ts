import { ControlPlaneError, TransientError, UnhealthyClusterError } from '../../../contracts/lib/errors.ts';
import type { NannyStatus } from '../../../contracts/wire/admin.ts';
import type { UsersAnswer, UsersOrder } from '../../../contracts/wire/users.ts';
import { quorumOf } from '../../../lambdas/model/members.ts';
import { applyUsers } from '../../../node-image/src/admin/users.ts';
import type { FakeAuthStore } from '../fake-auth-store.ts';
import { copyOfUsers } from './copy-of-users.ts';
import { type Change, type Config, Disk, type Entry, type Inherited, type Listed } from './disk.ts';
import { namedAsCorrupt } from './hashes.ts';
import type { Random } from './random.ts';
import { StorageVersion } from './storage-version.ts';

export const hexId = (text: string): string => {
  let hash = 0xcbf29ce484222325n;
  for (const character of text) {
    hash = BigInt.asUintN(64, (hash ^ BigInt(character.charCodeAt(0))) * 0x100000001b3n);
  }
  return hash.toString(16);
};

/** etcd refuses changes until enough voters have been connected for this long (HealthInterval). */
const healthIntervalMs = 5_000;

export interface RaftWorld {
  readonly dataBytes?: number;
  readonly now: () => number;
  readonly after: (ms: number, what: () => void) => void;
  readonly linked: (a: Disk, b: Disk) => boolean;
  readonly quotaBytes: (disk: Disk) => number;
  readonly random: Random;
  /** How long an election takes, ms. */
  readonly electionMs: () => number;
  /** Called when the state of any member may have changed. */
  readonly settled: (raft: Raft) => void;
  /** Called when a member has found out that it was removed. */
  readonly removed: (disk: Disk) => void;
}

const votersOf = (config: Config): Listed[] => [...config.values()].filter((each) => !each.isLearner);

/** One cluster: replicated logs on disks, elections, membership changes that need a majority as any entry does. */
export class Raft {
  readonly token: string;
  readonly incarnation: number;
  readonly clusterId: string;
  readonly disks = new Map<string, Disk>();
  /** Writes that came with the snapshot it was restored from. */
  readonly base: readonly number[];
  readonly baseRevision: number;
  /** See `Inherited.leaseIds`. */
  readonly leaseIds: string | undefined;
  leader: Disk | undefined;
  alarms: Readonly<NannyStatus['alarms']>;
  /** How often the alarm CORRUPT has been raised. */
  corruptAlarms = 0;
  compactRevision = 0;
  inUse: number;
  /** What a compaction leaves. */
  readonly dataBytes: number;
  /** Whether a compaction frees space. */
  garbage = false;
  downgradeTo: string | undefined;
  downgradeSince = 0;
  readonly auth: FakeAuthStore;
  readonly storageVersion = new StorageVersion();
  /** Members that a client has added: they are never started. */
  readonly added = new Set<string>();
  readonly #removed = new Set<string>();
  readonly #initial: Config;
  readonly #baseDamage: number | undefined;
  readonly #world: RaftWorld;
  #electing = false;
  #term = 1;

  constructor(
    world: RaftWorld,
    options: {
      token: string;
      incarnation: number;
      urls: readonly string[];
      base: readonly number[];
      baseRevision: number;
    } & Inherited,
  ) {
    const { token, urls } = options;
    this.#world = world;
    this.dataBytes = world.dataBytes ?? 16_384;
    this.inUse = this.dataBytes;
    this.token = token;
    this.incarnation = options.incarnation;
    this.base = options.base;
    this.baseRevision = options.baseRevision;
    this.leaseIds = options.leaseIds;
    this.auth = copyOfUsers(options.users);
    this.#baseDamage = options.damage;
    this.alarms = options.alarms ?? [];
    this.clusterId = hexId(`cluster ${token} ${[...urls].sort().join()}`);
    this.#initial = new Map(
      urls.map((peerUrl) => {
        const etcdId = hexId(`${token} ${peerUrl}`);
        return [etcdId, { etcdId, peerUrl, isLearner: false }];
      }),
    );
  }

  get nospace(): boolean {
    return this.alarms.some(({ alarm }) => alarm === 'NOSPACE');
  }

  /** For tests that raise the alarm without filling the databases. */
  set nospace(isRaised: boolean) {
    this.alarms = this.alarms.filter(({ alarm }) => alarm !== 'NOSPACE');
    if (isRaised) this.alarms = [{ etcdId: this.leader?.etcdId ?? '0', alarm: 'NOSPACE' }, ...this.alarms];
  }

  get corruptAlarm(): boolean {
    return this.alarms.some(({ alarm }) => alarm === 'CORRUPT');
  }

  /** Clients write until all databases have reached the quota. @param garbage whether a compaction frees space */
  fill(quotaBytes: number, garbage: boolean): void {
    this.garbage = garbage;
    this.inUse = Math.round(quotaBytes * 0.9);
    for (const disk of this.disks.values()) disk.dbSize = quotaBytes;
    this.nospace = true;
    this.settle();
  }

  /** The leader's check after a compaction. */
  compareHashes(): void {
    const { leader } = this;
    if (leader === undefined || this.corruptAlarm) return;
    const named = namedAsCorrupt([leader, ...this.peersOf(leader)], leader.config.size);
    if (named.length === 0) return;
    this.corruptAlarms += 1;
    this.alarms = [...this.alarms, ...named.map((etcdId) => ({ etcdId, alarm: 'CORRUPT' as const }))];
    this.settle();
  }

  applyUsers(via: Disk, order: UsersOrder): Promise<UsersAnswer> {
    this.#quorum(via);
    return applyUsers(this.auth, order);
  }

  raiseCorrupt(via: Disk): void {
    this.#quorum(via);
    if (!this.corruptAlarm) {
      this.corruptAlarms += 1;
      this.alarms = [...this.alarms, { etcdId: '0', alarm: 'CORRUPT' }];
    }
    this.settle();
  }

  /** The other members in the disk's own list that run, have data and are within its reach. */
  peersOf(disk: Disk): Disk[] {
    return [...disk.config.keys()]
      .flatMap((etcdId) => this.disks.get(etcdId) ?? [])
      .filter((peer) => peer !== disk && peer.up && peer.log.length > 0 && this.#world.linked(disk, peer));
  }

  /** An empty disk for the member with this address in the newest member list; undefined if there is no such member. */
  add(peerUrl: string): Disk | undefined {
    const listed = [...this.newest().values()].find((each) => each.peerUrl === peerUrl);
    if (listed === undefined || this.disks.has(listed.etcdId)) return undefined;
    const disk = new Disk(listed.etcdId, peerUrl, this.#initial, this.#baseDamage);
    disk.dbSize = this.inUse;
    this.disks.set(listed.etcdId, disk);
    return disk;
  }

  start(disk: Disk): void {
    disk.up = true;
    disk.opened = false;
    disk.since = this.#world.now();
    this.settle();
  }

  stop(disk: Disk): void {
    if (disk.up) disk.compactedAtStop = this.compactRevision;
    disk.up = false;
    disk.blocked = false;
    disk.gated = false;
    this.settle();
  }

  destroy(disk: Disk, by: 'fault' | 'control-plane'): void {
    disk.gone ??= by;
    this.stop(disk);
  }

  /** The member list of the remaining disk that has committed most. */
  newest(): Config {
    let [known, any]: (Disk | undefined)[] = [];
    for (const disk of this.disks.values()) {
      if (any === undefined || disk.commit > any.commit) any = disk;
      if (disk.gone === undefined && (known === undefined || disk.commit > known.commit)) known = disk;
    }
    return (known ?? any)?.config ?? this.#initial;
  }

  /** The last member list that any member has committed, even if only stale members are left. */
  committed(): Config {
    return [...this.disks.values()].toSorted((a, b) => b.commit - a.commit)[0]?.config ?? this.#initial;
  }

  /** Whether the member can serve linearizable reads. */
  linearizable(disk: Disk): boolean {
    const { leader } = this;
    // A member that was just added cannot serve before its log contains its addition.
    if (leader === undefined || !disk.up || !disk.config.has(disk.etcdId)) return false;
    return leader.config.has(disk.etcdId) && this.#linked(leader, disk);
  }

  /** All that this member has applied. */
  content(disk: Disk): number[] {
    const writes = disk.log.slice(0, disk.commit).flatMap(({ write }) => write ?? []);
    return [...this.base, ...writes];
  }

  /** @returns whether it was acknowledged */
  write(via: Disk, write: number, revisions = 1): boolean {
    if (this.alarms.length > 0 || !this.linearizable(via) || via.isLearner) return false;
    if (via.blocked || via.gated) return false;
    // `quotaAlarmer.check` in etcd's server/etcdserver/api/v3rpc/quota.go.
    if (via.dbSize >= this.#world.quotaBytes(via)) {
      this.alarms = [{ etcdId: via.etcdId, alarm: 'NOSPACE' }];
      this.settle();
      return false;
    }
    const { random } = this.#world;
    if (random.chance(0.1)) this.#lag();
    return this.#propose({ term: this.#term, write, ...(revisions > 1 && { revisions }) });
  }

  /** `etcdctl member add` by a client, as etcd takes it with --strict-reconfig-check. */
  addByHand(via: Disk, peerUrl: string, isLearner: boolean): string {
    const { config } = this.#quorum(via);
    const refused =
      [...config.values()].some((each) => each.peerUrl === peerUrl || (isLearner && each.isLearner)) ||
      !this.#mayAdd(via, config);
    if (refused) throw unhealthy();
    const etcdId = hexId(`${this.token} ${peerUrl} ${this.#world.now()} by hand`);
    this.added.add(etcdId);
    this.#change({ kind: 'add', listed: { etcdId, peerUrl, isLearner } });
    return etcdId;
  }

  addLearner(via: Disk, peerUrl: string): { etcdId: string } {
    const leader = this.#quorum(via);
    if (!this.#mayAdd(via, leader.config)) throw unhealthy();
    const there = [...leader.config.values()].find((each) => each.peerUrl === peerUrl);
    if (there?.isLearner) return { etcdId: there.etcdId };
    if (there) throw new ControlPlaneError('peer-url-exists', 'another member has this address');
    if ([...leader.config.values()].some((each) => each.isLearner)) {
      throw new ControlPlaneError('too-many-learners', 'too many learner members in cluster');
    }
    const etcdId = hexId(`${this.token} ${peerUrl} ${this.#world.now()}`);
    this.#change({ kind: 'add', listed: { etcdId, peerUrl, isLearner: true } });
    return { etcdId };
  }

  promote(via: Disk, etcdId: string): void {
    const leader = this.#quorum(via);
    const listed = leader.config.get(etcdId);
    if (listed === undefined) throw new ControlPlaneError('member-not-found', 'member not found');
    if (!listed.isLearner) return;
    const learner = this.disks.get(etcdId);
    const inSync = learner?.up && matched(learner, leader) >= leader.log.length * 0.9;
    if (!inSync) throw new TransientError('learner is not in sync with leader (learner-not-ready)');
    this.#change({ kind: 'promote', listed: { ...listed, isLearner: false } });
  }

  remove(via: Disk, etcdId: string): void {
    const leader = this.#quorum(via);
    const listed = leader.config.get(etcdId);
    if (listed === undefined) throw new ControlPlaneError('member-not-found', 'member not found');
    const disk = this.disks.get(etcdId);
    const active = disk?.up && this.#linked(via, disk);
    const voters = votersOf(leader.config).length;
    if (!listed.isLearner && active && this.#steady(via) - 1 < 1 + Math.floor((voters - 1) / 2)) {
      throw unhealthy();
    }
    if (!listed.isLearner && voters === 1) throw unhealthy();
    this.#change({ kind: 'remove', etcdId });
  }

  /**
   * etcd is started once with `--force-new-cluster`: it drops entries that this disk does not know to be committed, and
   * removes all other members.
   */
  forgetOthers(disk: Disk): void {
    const others = [...disk.config.keys()].filter((etcdId) => etcdId !== disk.etcdId);
    const ours = others.filter((etcdId) => !this.added.has(etcdId));
    if (ours.length > 0) throw new Error(`${disk.etcdId} is told to forget ${ours}, members of ours`);
    const removals = others.map((etcdId): Entry => ({ term: disk.term, change: { kind: 'remove', etcdId } }));
    disk.log = [...disk.log.slice(0, disk.commit), ...removals];
    this.#apply(disk, disk.log.length);
  }

  /** Changes a member's peer URL. Open connections are not closed. */
  update(via: Disk, etcdId: string, peerUrl: string): void {
    const { config } = this.#quorum(via);
    const listed = config.get(etcdId);
    if (listed === undefined) throw new ControlPlaneError('member-not-found', 'member not found');
    if ([...config.values()].some((each) => each.etcdId !== etcdId && each.peerUrl === peerUrl)) {
      throw new ControlPlaneError('peer-url-exists', 'another member has this address');
    }
    this.#change({ kind: 'update', listed: { ...listed, peerUrl } });
  }

  moveLeader(via: Disk, to: string): void {
    if (this.leader !== via) throw new TransientError('not leader (not-leader)');
    if (via.config.get(to)?.isLearner !== false) throw etcdRefused('bad leader transferee');
    const next = this.disks.get(to);
    if (next === undefined || next.isLearner || !this.linearizable(next) || next.behind) {
      throw new TransientError('request timed out, leader transfer took too long (timeout)');
    }
    this.#lead(next);
  }

  /** Computes leader, replicated entries and member lists from the members that run and reach each other. */
  settle(): void {
    for (let round = 0; round < 8; round++) {
      if (!this.#leads()) {
        this.leader = undefined;
        this.#callElection();
        break;
      }
      if (!this.#replicate(this.leader!)) break;
    }
    for (const disk of this.disks.values()) {
      if (this.linearizable(disk)) disk.opened = true;
      disk.lastReadAt = disk.readAt(this.#world.now());
      const isCurrent =
        this.linearizable(disk) && disk.commit === this.leader!.commit && !disk.isLearner && !disk.blocked;
      disk.currentSince = isCurrent ? (disk.currentSince ?? this.#world.now()) : undefined;
      if (disk.up && this.#removed.has(disk.etcdId) && this.#hears(disk)) {
        this.#world.after(50, () => this.#world.removed(disk));
      }
    }
    this.#world.settled(this);
  }

  #linked(a: Disk, b: Disk): boolean {
    return a === b || (a.up && b.up && this.#world.linked(a, b));
  }

  #hears(disk: Disk): boolean {
    return [...this.disks.values()].some(
      (other) => other !== disk && other.up && !other.config.has(disk.etcdId) && this.#linked(other, disk),
    );
  }

  #quorum(via: Disk): Disk {
    if (!this.linearizable(via)) throw new TransientError('request timed out (timeout)');
    return this.leader!;
  }

  /** `isConnectedToQuorumAfterAddingNewMemberSince` in etcd's server/etcdserver/util.go. */
  #mayAdd(via: Disk, config: Config): boolean {
    const voters = votersOf(config).length;
    return voters === 1 || this.#steady(via) >= quorumOf(voters + 1);
  }

  /** Voters that `via` has been connected to long enough, itself included. */
  #steady(via: Disk): number {
    const long = this.#world.now() - healthIntervalMs;
    if (via.since > long) return via.config.size === 1 ? 1 : 0;
    return votersOf(via.config).filter(({ etcdId }) => {
      const disk = this.disks.get(etcdId);
      return disk?.up && disk.since <= long && this.#linked(via, disk);
    }).length;
  }

  #change(change: Change): void {
    const { log, commit } = this.leader!;
    // raft takes no second change while one is not applied.
    if (log.slice(commit).some((entry) => entry.change))
      throw new TransientError('request timed out (timeout)');
    if (!this.#propose({ term: this.#term, change })) throw new TransientError('request timed out (timeout)');
  }

  #propose(entry: Entry): boolean {
    const leader = this.leader!;
    leader.log = [...leader.log, entry];
    const index = leader.log.length;
    this.settle();
    return leader.commit >= index && leader.log[index - 1] === entry;
  }

  /** Lets one random follower get its entries up to 2 s later. */
  #lag(): void {
    const followers = [...this.disks.values()].filter((disk) => disk.up && disk !== this.leader);
    if (followers.length === 0) return;
    const slow = this.#world.random.pick(followers);
    slow.behind = true;
    this.#world.after(this.#world.random.int(100, 2_000), () => {
      slow.behind = false;
      this.settle();
    });
  }

  #reachable(from: Disk): Disk[] {
    return votersOf(from.config).flatMap(({ etcdId }) => {
      const disk = this.disks.get(etcdId);
      return disk?.up && this.#linked(from, disk) ? [disk] : [];
    });
  }

  #leads(): boolean {
    const { leader } = this;
    if (!leader?.up || leader.config.get(leader.etcdId)?.isLearner !== false) return false;
    return this.#reachable(leader).length >= quorumOf(votersOf(leader.config).length);
  }

  #replicate(leader: Disk): boolean {
    const before = leader.commit;
    const receivers: Disk[] = [];
    for (const { etcdId } of leader.config.values()) {
      const disk = this.disks.get(etcdId);
      if (!disk?.up || disk === leader || !this.#linked(leader, disk)) continue;
      if (disk.syncedAt > this.#world.now() || disk.behind) continue;
      // A new member gets the leader's database file (`createMergedSnapshotMessage` in etcd's server/etcdserver).
      if (disk.log.length === 0 && disk.isLearner) disk.damage = leader.damage;
      disk.log = leader.log;
      disk.term = leader.term;
      receivers.push(disk);
    }
    const matches = votersOf(leader.config)
      .map(({ etcdId }) => {
        const disk = this.disks.get(etcdId);
        return disk === undefined || disk.gone !== undefined ? 0 : matched(disk, leader);
      })
      .sort((a, b) => b - a);
    const index = matches[quorumOf(matches.length) - 1] ?? 0;
    if (index > leader.commit && leader.log[index - 1]!.term === leader.term) this.#apply(leader, index);
    for (const disk of receivers) this.#apply(disk, leader.commit);
    return leader.commit > before;
  }

  #apply(disk: Disk, commit: number): void {
    if (commit <= disk.commit) return;
    let config: Map<string, Listed> | undefined;
    for (let index = disk.commit; index < commit; index++) {
      const { change, write, revisions = 1 } = disk.log[index]!;
      if (write !== undefined) disk.writes += revisions;
      if (change === undefined) continue;
      config ??= new Map(disk.config);
      if (change.kind === 'remove') {
        config.delete(change.etcdId);
        this.#removed.add(change.etcdId);
      } else config.set(change.listed.etcdId, change.listed);
    }
    disk.commit = commit;
    if (config !== undefined) disk.config = config;
  }

  #callElection(): void {
    if (this.#electing) return;
    this.#electing = true;
    this.#world.after(this.#world.electionMs(), () => {
      this.#electing = false;
      if (this.#leads()) return;
      const able = [...this.disks.values()].filter((disk) => this.#electable(disk));
      if (able.length > 0) this.#lead(this.#world.random.pick(able));
    });
  }

  #electable(disk: Disk): boolean {
    if (!disk.up || disk.config.get(disk.etcdId)?.isLearner !== false) return false;
    const votes = this.#reachable(disk).filter(
      (voter) =>
        voter.lastTerm < disk.lastTerm ||
        (voter.lastTerm === disk.lastTerm && voter.log.length <= disk.log.length),
    );
    return votes.length >= quorumOf(votersOf(disk.config).length);
  }

  #lead(disk: Disk): void {
    this.leader = disk;
    this.#term += 1;
    disk.term = this.#term;
    disk.log = [...disk.log, { term: this.#term }];
    this.settle();
  }
}

/** How much of the leader's log it has: two logs that have the same entry have the same before it. */
function matched(disk: Disk, leader: Disk): number {
  if (disk.log === leader.log) return leader.log.length;
  let at = Math.min(disk.log.length, leader.log.length);
  while (at > 0 && disk.log[at - 1] !== leader.log[at - 1]) at--;
  return at;
}

/** A refusal for which the nanny has no code of its own (node-image/src/etcd/errors.ts). */
export const etcdRefused = (why: string) => new ControlPlaneError('etcd-refused', `etcdserver: ${why}`);

const unhealthy = () => new UnhealthyClusterError('etcdserver: unhealthy cluster (unhealthy-cluster)');
