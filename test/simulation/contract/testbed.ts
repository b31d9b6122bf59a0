import type { WorkProgress } from '../../../contracts/wire/work-order.ts';
import type { NannyClient, NannyTarget } from '../../../lambdas/engine/ports/nanny.ts';

export interface Member extends NannyTarget {
  readonly name: string;
  readonly peerUrl: string;
}

/** A snapshot in the bucket. */
export interface Saved {
  readonly key: string;
  readonly sha256: string;
  readonly bytes: number;
  readonly revision: number;
}

export interface Boot {
  readonly mode: 'new' | 'existing' | 'restore';
  /** etcd's initial cluster, including the member itself. */
  readonly peers: readonly Member[];
  readonly snapshot?: Saved;
}

export const bumpRevision = 1_000_000_000;
export const quotaMiB = 2;

/**
 * Nannies with their etcd, either simulated or real. The contract tests observe them only through the port that the
 * control plane uses. The other methods do what ECS, the join function, clients and faults do.
 */
export interface Testbed {
  readonly nannies: NannyClient;
  readonly bucket: string;
  now(): number;
  sleep(ms: number): Promise<void>;
  /** A new task. Its nanny waits for `boot`. */
  launch(): Promise<Member>;
  /** Gives the nanny its answer from the join function. */
  boot(member: Member, boot: Boot): void;
  /** The command line of the member's etcd in a cluster of its own. */
  argumentsOf(member: Member): string[];
  /** Kills the task. Its disk stays. */
  kill(member: Member): Promise<void>;
  /** Kills the nanny and its etcd, and starts them again on the same disk. */
  restart(member: Member): Promise<void>;
  /** A client puts a new key through this member. @returns whether the write was acknowledged */
  write(member: Member): Promise<boolean>;
  /** Overwrites one key until the member's database has reached its quota. */
  fill(member: Member): Promise<void>;
  /** Changes stored values in the database of the running member. */
  damage(member: Member): Promise<void>;
  /** Changes an entry in the middle of a killed member's write-ahead log. */
  damageLog(member: Member): void;
  /** Whether the member's own database has the values that were written. */
  isIntact(member: Member): Promise<boolean>;
  /** Runs a worker on a snapshot, or on a copy of a killed member's disk. @returns its last report */
  work(source: Saved | Member, outputKey?: string): Promise<WorkProgress>;
  /** Ends all tasks. */
  close(): Promise<void>;
}

export const peerUrlsOf = (peers: readonly Member[]): Record<string, string> =>
  Object.fromEntries(peers.map(({ name, peerUrl }) => [name, peerUrl]));
