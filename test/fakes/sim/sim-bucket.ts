import { type FinalSnapshot, finalReceiptKey } from '../../../contracts/backup/final-snapshot.ts';
import { deltaName, incarnationOfKey, type StoredObject } from '../../../contracts/backup/keys.ts';
import { backupIdOfKey, type Receipt, receiptKey } from '../../../contracts/backup/receipt.ts';
import { revisionAfterBump } from '../../../contracts/etcd/revisions.ts';
import type { WorkOrder, WorkProgress, WorkResult } from '../../../contracts/wire/work-order.ts';
import type { BackupObjects } from '../../../lambdas/engine/ports/buckets.ts';
import type { Inherited } from './disk.ts';

/** The data of an etcd. */
export interface Snapshot extends Inherited {
  /** Writes, by their numbers. */
  readonly content: readonly number[];
  readonly revision: number;
  /** The storage version, such as `3.6.0`. An etcd of a lower minor cannot open the data. @default any etcd can */
  readonly storage?: string;
  /** Only for the content of a disk. */
  readonly log?: NonNullable<WorkResult['log']>;
  readonly voters?: number;
  /** See `Disk.startsAlone`. @default true */
  readonly startsAlone?: boolean;
  readonly isLogDamaged?: boolean;
  readonly isEmpty?: boolean;
  /** Only for a disk: the entries that its database has applied, and the size of that file. */
  readonly database?: Pick<Snapshot, 'content' | 'revision'> & { readonly bytes: number };
}

/** For tests that need only the revision. */
export const upTo = (revision: number): Snapshot => ({ content: [1, 2, 3], revision });

const snapshotBytes = 3_000_000;

/** A nanny's report of a snapshot that it has uploaded. */
export const uploaded = ({ revision }: Snapshot) => ({
  bytes: snapshotBytes,
  sha256: 'f'.repeat(64),
  revision,
});

export const s3Unavailable = 'S3 answered 503 Service Unavailable';

/** The backup bucket. */
export class SimBucket implements BackupObjects {
  /** Failures that the next workers report instead of a result. */
  readonly failures: Extract<WorkProgress, { state: 'failed' }>[] = [];
  /** The key of the snapshot from which each incarnation has started. */
  readonly restoredFrom = new Map<number, string>();
  /** Workers keep the lease IDs, whatever their order says. */
  ignoresReissue = false;
  /** Nannies and workers can neither upload nor download. */
  down = false;
  /** Called after objects were deleted, with the states that could be restored before. */
  onRemoved: (before: readonly Snapshot[]) => void = () => undefined;
  /** The size that workers report for the snapshots that they publish. */
  outputBytes = 2_000_000;
  readonly #now: () => number;
  #stalledAt: number | undefined;
  readonly #snapshots = new Map<string, { readonly snapshot: Snapshot; readonly doneAt: number }>();
  /** The last state that was shipped below each prefix. `first`: first revision of the deltas. */
  readonly #segments = new Map<string, Snapshot & { readonly first: number }>();

  readonly #receipts = new Set<string>();
  /** Snapshots whose bytes were altered, each with the time at which a download first showed that. */
  readonly #damaged = new Map<string, number>();

  constructor(now = () => 0) {
    this.#now = now;
  }

  /** The snapshot under the key, also while it is still being uploaded. */
  at(key: string): { readonly snapshot: Snapshot; readonly doneAt: number } | undefined {
    return this.#snapshots.get(key);
  }

  /** Uploads in progress do not finish until `stall(false)` is called. */
  stall(stalls = true): void {
    this.#stalledAt = stalls ? this.#now() : undefined;
  }

  /** Whether the object is completely uploaded. */
  has(key: string): boolean {
    const stored = this.#snapshots.get(key);
    return stored !== undefined && stored.doneAt <= (this.#stalledAt ?? this.#now());
  }

  put(key: string, snapshot: Snapshot, doneAt = 0): void {
    this.#snapshots.set(key, { snapshot, doneAt });
  }

  /** Keys of the complete snapshots, newest first. */
  snapshotKeys(): string[] {
    return [...this.#snapshots.keys()].filter((key) => this.has(key)).reverse();
  }

  /** Alters the snapshot's bytes. It is still listed. */
  damage(key: string): void {
    if (!this.isDamaged(key)) this.#damaged.set(key, Number.POSITIVE_INFINITY);
  }

  get hasOnlyUnseenDamage(): boolean {
    return this.#damaged.size > 0 && ![...this.#damaged.values()].some(Number.isFinite);
  }

  isDamaged(key: string): boolean {
    return this.#damaged.has(key);
  }

  /** A nanny or a worker downloads the snapshot. @returns why its checksum is wrong; undefined if it is right */
  download(key: string): string | undefined {
    if (!this.isDamaged(key)) return undefined;
    this.#damaged.set(key, Math.min(this.#damaged.get(key)!, this.#now()));
    return `The snapshot ${key} has another SHA-256 than was ordered: it was altered, or is a different snapshot.`;
  }

  /** S3 creates an object only when the uploader completes it, so an upload does not outlive its task. */
  abort(keys: readonly string[]): void {
    for (const key of keys) if (!this.has(key)) this.#snapshots.delete(key);
  }

  /** The nanny writes the receipt of a full snapshot just before the snapshot is complete. */
  putReceipt(receipt: Receipt): void {
    if (backupIdOfKey(receipt.key) !== undefined) this.#receipts.add(receiptKey(receipt));
  }

  putFinalReceipt(snapshot: FinalSnapshot): void {
    this.#receipts.add(finalReceiptKey(snapshot));
  }

  /** Stores all deltas of a change stream up to this state. Does nothing if the bucket already has later deltas. */
  ship(prefix: string, first: number, state: Snapshot): void {
    const before = this.#segments.get(prefix);
    if (state.revision < first || (before && before.revision >= state.revision)) return;
    this.#segments.set(prefix, { ...state, first: before?.first ?? first });
  }

  /** Last revision of the deltas below a prefix. */
  shipped(prefix: string): number {
    return this.#segments.get(prefix)?.revision ?? 0;
  }

  /** A full snapshot, restored; undefined: there is none under this key. */
  full(key: string, bump = 0): Snapshot | undefined {
    const stored = this.#snapshots.get(key);
    if (stored === undefined || !this.has(key)) return undefined;
    const { log: _log, voters: _voters, ...snapshot } = stored.snapshot;
    return { ...snapshot, revision: revisionAfterBump(snapshot.revision, bump) };
  }

  /** A full snapshot with the subsequent deltas applied, up to a revision. Undefined if a required delta is missing. */
  replay(
    begin: Snapshot,
    { prefix, except = [] }: NonNullable<WorkOrder['deltas']>,
    until = Number.POSITIVE_INFINITY,
  ): Snapshot | undefined {
    const shipped = this.#segments.get(prefix);
    if (shipped === undefined || shipped.revision <= begin.revision || until <= begin.revision) return begin;
    if (except.includes(this.deltaBelow(prefix))) return begin;
    if (shipped.first > begin.revision + 1) return undefined;
    const revision = Math.min(until, shipped.revision);
    // Each revision is one write.
    const content = shipped.content.slice(
      0,
      Math.max(0, shipped.content.length - shipped.revision + revision),
    );
    // Deltas hold the values that clients wrote, so only the snapshot brings damage.
    return { revision, content, damage: begin.damage, leaseIds: begin.leaseIds };
  }

  /** Key of the only delta below the prefix. It changes whenever more is shipped. */
  deltaBelow(prefix: string): string {
    const { first, revision } = this.#segments.get(prefix) ?? { first: 1, revision: 0 };
    return `${prefix}${deltaName(first, revision, '0'.repeat(26))}`;
  }

  /**
   * Every state that can be restored: the complete snapshots, and the deltas that continue one of them. Deltas continue
   * only a backup of their own incarnation, or the snapshot that it was restored from.
   * @param knownAt counts a damaged snapshot as intact unless a download had shown the damage by this time, ms
   */
  states(knownAt?: number): Snapshot[] {
    const isIntact = (key: string): boolean =>
      !this.isDamaged(key) || (knownAt !== undefined && this.#damaged.get(key)! > knownAt);
    const fulls = [...this.#snapshots].flatMap(([key, { snapshot }]) =>
      this.has(key) && isIntact(key) ? [{ key, snapshot }] : [],
    );
    const continued = [...this.#segments].filter(([prefix, { content, revision, first }]) => {
      const incarnation = incarnationOfKey(this.deltaBelow(prefix))!;
      // Each revision is one write.
      const before = content.length - (revision - first + 1);
      return fulls.some(
        ({ key, snapshot: full }) =>
          ((backupIdOfKey(key) !== undefined && incarnationOfKey(key) === incarnation) ||
            this.restoredFrom.get(incarnation) === key) &&
          full.content.length >= before &&
          full.content.at(-1) === content[full.content.length - 1],
      );
    });
    return [...fulls.map(({ snapshot }) => snapshot), ...continued.map(([, state]) => state)];
  }

  /** When the newest complete snapshot was uploaded, ms; 0 if there is none. */
  newestAt(): number {
    return Math.max(0, ...[...this.#snapshots].map(([key, { doneAt }]) => (this.has(key) ? doneAt : 0)));
  }

  /** Keys of all complete objects. */
  keys(): string[] {
    const fulls = [...this.#snapshots.keys()].filter((key) => this.has(key));
    const receipts = [...this.#receipts].filter((key) => this.has(key.replace(/(\.snap)\..*/, '$1')));
    return [...fulls, ...receipts, ...[...this.#segments.keys()].map((prefix) => this.deltaBelow(prefix))];
  }

  async list(
    prefix: string,
    options: { readonly after?: string; readonly limit?: number } = {},
  ): Promise<StoredObject[]> {
    return this.keys()
      .filter((key) => key.startsWith(prefix) && (options.after === undefined || key > options.after))
      .sort()
      .slice(0, options.limit)
      .map((key) => ({ key, bytes: backupIdOfKey(key) === undefined ? 1_000 : snapshotBytes }));
  }

  async exists(key: string): Promise<boolean> {
    return this.has(key);
  }

  async remove(keys: readonly string[]): Promise<void> {
    const before = this.states();
    for (const key of keys) {
      this.#snapshots.delete(key);
      this.#damaged.delete(key);
      this.#receipts.delete(key);
      for (const prefix of this.#segments.keys())
        if (this.deltaBelow(prefix) === key) this.#segments.delete(prefix);
    }
    this.onRemoved(before);
  }
}
