import { mostRevisionsOfDelta } from '../../../contracts/backup/keys.ts';
import { ByteWriter } from '../../../contracts/delta/bytes.ts';
import { writeChange } from '../../../contracts/delta/changes.ts';
import type { EncodedRecords, RevisionRecord } from '../../../contracts/delta/delta.ts';
import type { Change } from '../../../contracts/etcd/change.ts';
import { ControlPlaneError } from '../../../contracts/lib/errors.ts';
import type { UsedLeases } from './leases.ts';

/** The memory that a revision uses in addition to its encoded record. */
const recordOverheadBytes = 128;

/** One revision has more changes than the nanny keeps in memory, so the change stream ends before it. */
class LargeRevisionError extends ControlPlaneError {
  constructor(revision: number, changes: number, mostBytes: number) {
    super(
      'large-revision',
      `revision ${revision} changes more than ${changes} keys at once, which is more than the ${mostBytes >> 20} MiB ` +
        'that a nanny ships for one revision',
    );
  }
}

export type Arrival = Pick<RevisionRecord, 'revision' | 'seenAtMs'>;

interface Entry extends Arrival {
  /** Size of the encoded record. */
  bytes: number;
  changes: number;
  leases: Set<string> | undefined;
}

interface Batch extends EncodedRecords {
  /** The leases that its puts use. */
  readonly leases: UsedLeases;
}

export interface Limits {
  /** A delta is closed when this many bytes are pending, */
  readonly deltaBytes: number;
  /** or when the oldest pending change has waited this long. */
  readonly deltaMs: number;
  /** The watch is not read while this many bytes are pending. etcd keeps the remaining changes. */
  readonly mostBytes: number;
  /** A revision that is larger than this ends the change stream. */
  readonly revisionBytes: number;
}

/**
 * Changes that have been received but are not in a delta yet, oldest first. They are encoded into one reused buffer
 * as they arrive, because garbage collection of a buffer per revision costs more than all other work.
 *
 * One producer adds each revision with `begin`, `add` and `commit`. One consumer waits for `due`, chooses the end of a
 * delta among the revisions of `peek`, gets their content with `upTo`, and then calls `remove`.
 */
export class Pending {
  readonly #limits: Limits;
  /** The complete records, followed by the open one. */
  readonly #writer: ByteWriter;
  readonly #records: Entry[] = [];
  #completeBytes = 0;
  /** The revision whose changes are still arriving. */
  #open: Entry | undefined;
  /** Offset within the open record where the number of changes belongs. */
  #countAt = 0;
  #draining = false;
  #changed = Promise.withResolvers<void>();

  constructor(limits: Limits) {
    this.#limits = limits;
    this.#writer = new ByteWriter(2 * limits.mostBytes);
  }

  get isFull(): boolean {
    return this.#bytes >= this.#limits.mostBytes;
  }

  /** Whether more than one delta is waiting. */
  get isBusy(): boolean {
    return this.#bytes >= 2 * this.#limits.deltaBytes;
  }

  get openRevision(): number | undefined {
    return this.#open?.revision;
  }

  get #bytes(): number {
    return this.#completeBytes + this.#records.length * recordOverheadBytes;
  }

  /** Starts a revision. It is not shipped until `commit` is called. */
  begin(revision: number, seenAtMs: number): void {
    this.#open = { revision, seenAtMs, bytes: 0, changes: 0, leases: undefined };
    this.#writer.number(revision);
    this.#writer.number(seenAtMs);
    this.#countAt = this.#writer.length - this.#completeBytes;
  }

  /** @throws LargeRevisionError */
  add(change: Change): void {
    const open = this.#open!;
    writeChange(this.#writer, change);
    open.changes += 1;
    if (change.kind === 'put' && change.lease !== '0')
      open.leases = (open.leases ?? new Set<string>()).add(change.lease);
    const { revisionBytes } = this.#limits;
    if (this.#writer.length - this.#completeBytes > revisionBytes) {
      throw new LargeRevisionError(open.revision, open.changes, revisionBytes);
    }
  }

  commit(): void {
    const open = this.#open!;
    this.#open = undefined;
    this.#writer.insertNumber(this.#completeBytes + this.#countAt, open.changes);
    open.bytes = this.#writer.length - this.#completeBytes;
    this.#completeBytes += open.bytes;
    this.#records.push(open);
    // Waking the consumer for every change would cost a timer and several promises each time.
    if (this.#records.length === 1 || this.#bytes >= this.#limits.deltaBytes) this.#notify();
  }

  /** Discards the open revision, if there is one. */
  rollBack(): void {
    this.#open = undefined;
    this.#writer.remove(this.#completeBytes, this.#writer.length);
  }

  /** Makes all pending changes due at once: after this, `due` does not wait for more. */
  drain(): void {
    this.#draining = true;
    this.#notify();
  }

  /** Resolves when there is space for more changes, or after `drain`. */
  async waitForSpace(): Promise<void> {
    while (this.isFull && !this.#draining) await this.#changed.promise;
  }

  /** Resolves with true when a delta is due, and with false when nothing is left after `drain`. */
  async due(nowMs: () => number): Promise<boolean> {
    for (;;) {
      const oldest = this.#records[0];
      if (this.#draining) return oldest !== undefined;
      if (oldest === undefined) {
        await this.#changed.promise;
        continue;
      }
      const waitMs = oldest.seenAtMs + this.#limits.deltaMs - nowMs();
      // A clock that was set back must not stop the shipping.
      const isTime = waitMs <= 0 || waitMs > this.#limits.deltaMs;
      if (this.#bytes >= this.#limits.deltaBytes || isTime) return true;
      let timer: NodeJS.Timeout | undefined;
      const later = new Promise<void>((resolve) => {
        timer = setTimeout(resolve, waitMs);
      });
      await Promise.race([later, this.#changed.promise]);
      clearTimeout(timer);
    }
  }

  /**
   * The records of the next delta: whole revisions, the oldest first, and at least one. What has arrived during a slow
   * upload goes into one delta, so the rate of the stream does not depend on the latency of S3 alone.
   */
  peek(): Arrival[] {
    let count = 0;
    const most = Math.min(this.#records.length, mostRevisionsOfDelta);
    for (let bytes = 0; count < most && bytes < this.#limits.mostBytes; count += 1) {
      bytes += recordOverheadBytes + this.#records[count]!.bytes;
    }
    return this.#records.slice(0, count);
  }

  /** The records up to this revision. The content is valid until the batch is removed. */
  upTo(revision: number): Batch {
    const records = this.#records.slice(0, revision - this.#records[0]!.revision + 1);
    const leases = new Map<string, number>();
    let bytes = 0;
    for (const record of records) {
      bytes += record.bytes;
      if (record.leases) for (const lease of record.leases) leases.set(lease, record.revision);
    }
    return { count: records.length, content: this.#writer.view(bytes), leases };
  }

  remove({ count, content }: Batch): void {
    this.#records.splice(0, count);
    this.#writer.remove(0, content.length);
    this.#completeBytes -= content.length;
    this.#notify();
  }

  #notify(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }
}
