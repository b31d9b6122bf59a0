import { rm } from 'node:fs/promises';
import { ControlPlaneError, messageOf } from '../../../contracts/lib/errors.ts';
import type { Seal, SealOrder } from '../../../contracts/wire/recovery.ts';
import type { SavedSeal } from '../disk/member-disk.ts';
import { SealStore } from '../disk/seal-store.ts';
import { revisionOf } from '../disk/stopped-database.ts';
import type { Identity } from '../pki/store.ts';
import type { RunDirectory } from '../process/run-directory.ts';
import type { SnapshotSource } from '../snapshot/snapshots.ts';
import type { MemberBackups } from './backups.ts';
import { type RecoveryOptions, scratchOptions } from './recovery.ts';
import { snapshotOfDatabase } from './snapshot-of-database.ts';
import { snapshotOfLog } from './snapshot-of-log.ts';

export interface SealOptions extends RecoveryOptions {
  readonly runDirectory: RunDirectory;
}

export interface SealableMember extends Pick<MemberBackups, 'shipper' | 'snapshots' | 'etcd'> {
  readonly identity: () => Identity;
  readonly isCrashLooping: () => boolean;
  /** Starts etcd as nanny.json says, unless it must not run. */
  readonly startEtcd: () => void;
  /** Resolves when the process has exited. */
  readonly killEtcd: () => Promise<void>;
}

/** etcd exits when it cannot allocate its next log file (`SegmentSizeBytes` in etcd's server/storage/wal/wal.go). */
const fullBelowBytes = 64 * 1000 * 1000;

/** etcd commits its database this often (`defaultBatchInterval` in etcd's server/storage/backend/backend.go). */
const batchMs = 100;

/**
 * A *seal* keeps etcd stopped while its cluster is being replaced, so that the member's log cannot change while the
 * control plane chooses the data for the new cluster (contracts/wire/recovery.ts). It can be lifted until a *reseed* has
 * begun, which builds that cluster from this member's data.
 */
export class MemberSeal {
  readonly #options: SealOptions;
  readonly #member: SealableMember;
  readonly #store: SealStore;
  #isSealing = false;

  constructor(options: SealOptions, member: SealableMember) {
    this.#options = options;
    this.#member = member;
    this.#store = new SealStore(options.disk, options.runDirectory, options.log);
  }

  /** Whether etcd must not be started. */
  get holds(): boolean {
    return this.#isSealing || this.#store.current !== undefined;
  }

  get view(): Seal | undefined {
    const saved = this.#store.current;
    if (saved === undefined) return undefined;
    const { incarnation, ...seal } = saved;
    return seal;
  }

  /** etcd is stopped before the seal is saved, so a saved seal proves that it does not run. */
  async seal({ id }: SealOrder): Promise<void> {
    const before = this.#store.current;
    if (before?.id === id) return;
    // etcd is stopped already. The new ID replaces the old one, which can then no longer lift the seal.
    if (before !== undefined) return await this.#store.save({ ...before, id });
    this.#options.log.warn('Sealing this member: etcd is stopped until the seal is lifted', { id });
    this.#isSealing = true;
    try {
      await this.#store.save({ id, ...(await this.#stop()) });
    } finally {
      this.#isSealing = false;
      // If the seal could not be saved, the member returns to its cluster.
      if (!this.holds) this.#resume();
    }
  }

  async unseal({ id }: SealOrder): Promise<void> {
    const { disk, log } = this.#options;
    if (this.#store.current?.id !== id || disk.pendingReseed) return;
    await this.abortSnapshot();
    await this.#store.save(undefined);
    log.info('The seal is lifted', { id });
    this.#resume();
  }

  /**
   * What a snapshot is read from while the member is sealed or refuses to start.
   * @throws ControlPlaneError `etcd-down` while a reseed changes the data directory
   */
  snapshotSource(): SnapshotSource | undefined {
    const { disk } = this.#options;
    if (this.#store.current === undefined && !disk.isDisputed) return undefined;
    if (disk.pendingReseed?.progress.state === 'running') {
      throw new ControlPlaneError('etcd-down', 'A seed is being built from the data: try again.', {
        retryable: true,
      });
    }
    // etcd cannot apply a log that has the member's own removal, so the database is saved as it is.
    if (disk.saved?.ended?.state === 'removed') return (signal) => snapshotOfDatabase(disk, signal);
    return (signal) => snapshotOfLog(disk, scratchOptions(this.#options, this.#member.identity()), signal);
  }

  /** Ends a snapshot of the sealed data, and deletes the copy that it or an earlier nanny has made. */
  async abortSnapshot(): Promise<void> {
    const { disk, log } = this.#options;
    if (this.holds || disk.isDisputed)
      await this.#member.snapshots.abort('the data of the sealed member is needed again');
    await rm(disk.copyDirectory, { recursive: true, force: true }).catch((error) => {
      log.warn(`The copy of the data could not be deleted: ${messageOf(error)}`);
    });
  }

  /** Kills etcd, and returns the facts that are saved with the seal. */
  async #stop(): Promise<Omit<SavedSeal, 'id'>> {
    const { disk } = this.#options;
    const { isCrashLooping, killEtcd, shipper } = this.#member;
    const wasCrashLooping = isCrashLooping();
    const applied = await this.#appliedRevision();
    await killEtcd();
    const [{ freeBytes }] = await Promise.all([disk.space(), shipper.pause()]);
    // A reseed changes the database, and may add revisions that the cluster never had.
    const revision = disk.pendingReseed ? undefined : revisionOf(disk.database);
    return {
      incarnation: disk.saved!.incarnation,
      ...(revision !== undefined && { revision: Math.max(revision, applied) }),
      ...((wasCrashLooping || freeBytes < fullBelowBytes) && { failing: true }),
    };
  }

  /** The revision that the running etcd has applied, or 0 if it does not answer. The database file may lag behind it. */
  async #appliedRevision(): Promise<number> {
    const request = { key: Buffer.from([0]), countOnly: true, serializable: true };
    const answer = await this.#member
      .etcd()
      .call('range', request, batchMs)
      .catch(() => undefined);
    return Number(answer?.header?.revision ?? 0);
  }

  #resume(): void {
    this.#member.startEtcd();
    this.#member.shipper.resume();
  }
}
