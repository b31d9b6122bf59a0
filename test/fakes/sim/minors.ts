import type { Disk } from './disk.ts';
import type { Raft } from './raft.ts';
import type { Snapshot } from './sim-bucket.ts';
import { minorZero, type SimMember } from './sim-member.ts';

/** Why an etcd of this version exits when it opens the data; undefined if it does not. */
export const cannotOpen = ({ storage }: Snapshot, version: string): string | undefined =>
  storage !== undefined && minorZero(version) < storage
    ? `etcd ${version} cannot open data of storage version ${storage}`
    : undefined;

/** etcd's cluster version and storage version, as they follow from the minor versions of the members. */
export class Minors {
  readonly #ofDisk: (disk: Disk) => SimMember | undefined;
  readonly #now: () => number;

  constructor(ofDisk: (disk: Disk) => SimMember | undefined, now: () => number) {
    this.#ofDisk = ofDisk;
    this.#now = now;
  }

  /** The minor of the oldest voter, or the target of a downgrade that was enabled more than 1.5 s ago. */
  storageVersion(raft: Raft): string {
    const settled = raft.downgradeTo !== undefined && this.#now() - raft.downgradeSince > 1_500;
    if (settled) return raft.downgradeTo!;
    let lowest: string | undefined;
    for (const zero of this.#ofVoters(raft)) if (lowest === undefined || zero < lowest) lowest = zero;
    return raft.storageVersion.at(lowest ?? '3.6.0', this.#now());
  }

  /** The storage version of a member's own data. */
  storageOf({ raft, boot }: SimMember): string {
    const [own, shared] = [minorZero(boot!.version), this.storageVersion(raft!)];
    return [own, shared].sort()[0]!;
  }

  /** Why the cluster refuses a new member of this version; undefined if it does not. */
  refuses(raft: Raft, version: string): string | undefined {
    if (raft.downgradeTo !== undefined) return 'a downgrade is enabled';
    return minorZero(version) < this.storageVersion(raft)
      ? 'incompatible with current running cluster'
      : undefined;
  }

  /** @throws when its etcd would not start with the other version */
  checkSwap(raft: Raft, from: string, to: string): void {
    if (minorZero(to) >= minorZero(from)) return;
    if (this.storageVersion(raft) !== minorZero(to))
      throw new Error(`a member is swapped to ${to} before the storage is`);
    // If all voters run a newer minor and no downgrade is enabled, the cluster version may rise above `to` at any time.
    const allAbove = [...this.#ofVoters(raft)].every((minor) => minor > minorZero(to));
    if (raft.downgradeTo === undefined && allAbove)
      throw new Error(`a member is swapped to ${to} though no downgrade is enabled`);
  }

  *#ofVoters(raft: Raft): Generator<string> {
    for (const { etcdId, isLearner } of raft.newest().values()) {
      const disk = raft.disks.get(etcdId);
      const version = disk && !isLearner ? this.#ofDisk(disk)?.boot?.version : undefined;
      if (version !== undefined) yield minorZero(version);
    }
  }
}
