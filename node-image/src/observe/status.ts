import { release } from '../../../contracts/release.ts';
import type { NannyStatus } from '../../../contracts/wire/admin.ts';
import type { Observation } from './observer.ts';

/** The latest observation of etcd. */
export type StatusSeen = Observation &
  Pick<
    NannyStatus,
    | 'latency'
    | 'load'
    | 'authRevision'
    | 'isAuthEnabled'
    | 'compactRevision'
    | 'readProblem'
    | 'refusedClients'
    | 'largeLease'
  >;

export interface StatusParts {
  readonly tenantId: string;
  readonly memberName: string;
  readonly incarnation: () => number;
  readonly reseed: () => NannyStatus['reseed'];
  readonly sealed: () => NannyStatus['sealed'];
  readonly refusing: () => NannyStatus['refusing'];
  readonly service: (
    seen: StatusSeen,
  ) => Pick<NannyStatus, 'maintenance' | 'outOfService' | 'quarantined' | 'probes'>;
  readonly etcd: () => NannyStatus['etcd'];
  readonly observe: (viewMaxAgeMs: number) => Promise<StatusSeen>;
  readonly certificates: () => NonNullable<NannyStatus['certificates']>;
  readonly disk: () => Promise<NonNullable<NannyStatus['disk']>>;
  readonly databaseFile: () => Promise<NannyStatus['databaseFile']>;
  readonly backup: () => NannyStatus['backup'];
  readonly now: () => Date;
}

/** The members are queried at most about twice a second, regardless of the number of callers. */
const cacheMs = 500;
/** How often a follower checks the other members. The leader checks them every second. */
const followerViewMs = 5_000;
const noLeader = '0';

/** This nanny's status, assembled at most every half second. */
export class StatusSource {
  readonly #parts: StatusParts;
  #cached: { status: NannyStatus; at: number } | undefined;
  #last: { status: NannyStatus; number: number } | undefined;
  #assembling: Promise<NannyStatus> | undefined;
  /** Observations overlap, so they are numbered in the order in which they began. */
  #begun = 0;
  /** Observations up to this number began before the last change, and may not show it. */
  #begunBeforeChange = 0;

  constructor(parts: StatusParts) {
    this.#parts = parts;
  }

  /** For callers of the admin API: own status and view are at most about half a second old. */
  async current(): Promise<NannyStatus> {
    if (this.#cached && this.#parts.now().getTime() - this.#cached.at < cacheMs) return this.#cached.status;
    this.#assembling ??= this.#assemble(0);
    const assembling = this.#assembling;
    try {
      return await assembling;
    } finally {
      if (this.#assembling === assembling) this.#assembling = undefined;
    }
  }

  /**
   * For the watch loop. A follower checks the other members only every 5 s, because the leader does so every second.
   */
  async watched(): Promise<NannyStatus> {
    const last = this.#cached?.status.self;
    const isFollower = last !== undefined && last.leader !== noLeader && last.leader !== last.etcdId;
    const status = await this.#assemble(isFollower ? followerViewMs : 0);
    // After a change of the leader, an older view of the other members is outdated.
    if (isFollower && status.self?.leader !== last.leader) return await this.#assemble(0);
    return status;
  }

  /** The newest status that was assembled, however old. */
  get last(): NannyStatus | undefined {
    return this.#last?.status;
  }

  /** Called after a change through this nanny, so that later callers get a status that was observed after it. */
  forget(): void {
    this.#cached = undefined;
    this.#assembling = undefined;
    this.#begunBeforeChange = this.#begun;
  }

  async #assemble(viewMaxAgeMs: number): Promise<NannyStatus> {
    const { tenantId, memberName, incarnation, etcd, observe, certificates, disk, backup, now } = this.#parts;
    const number = ++this.#begun;
    const pidBefore = etcd().pid;
    const [answers, space, databaseFile] = await Promise.all([
      observe(viewMaxAgeMs),
      disk().catch(() => undefined),
      this.#parts.databaseFile(),
    ]);
    // The answers of an etcd that has exited since are discarded.
    const hasExited = pidBefore !== undefined && pidBefore !== etcd().pid;
    const seen = hasExited ? { alarms: [] } : answers;
    const at = now();
    const shipping = backup();
    const reseed = this.#parts.reseed();
    const sealed = this.#parts.sealed();
    const refusing = this.#parts.refusing();
    const status: NannyStatus = {
      release,
      at: at.toISOString(),
      tenantId,
      memberName,
      incarnation: incarnation(),
      etcd: etcd(),
      ...(reseed && { reseed }),
      ...(sealed && { sealed }),
      ...(refusing && { refusing }),
      ...this.#parts.service(seen),
      ...seen,
      certificates: certificates(),
      ...(space && { disk: space }),
      ...(databaseFile !== undefined && { databaseFile }),
      ...(shipping && { backup: shipping }),
    };
    if (this.#last && this.#last.number > number) return status;
    this.#last = { status, number };
    // `current` promises a fresh view of the other members, so a status with an older view is not cached.
    if (viewMaxAgeMs === 0 && number > this.#begunBeforeChange) this.#cached = { status, at: at.getTime() };
    return status;
  }
}

/** Reads the quota from etcd's arguments, because 3.5 does not report it. */
export function quotaIn(etcdArguments: readonly string[]): number | undefined {
  const flag = '--quota-backend-bytes=';
  const argument = etcdArguments.find((candidate) => candidate.startsWith(flag));
  return argument === undefined ? undefined : Number(argument.slice(flag.length));
}
