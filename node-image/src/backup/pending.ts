import { mostRevisionsOfDelta } from '../../../lambdas/core/model/backup.ts';
import type { RevisionRecord } from './segment.ts';

/** What a revision takes in memory beside its changes. */
const recordBytes = 512;

const sizeOf = ({ changes }: RevisionRecord): number => recordBytes + changes.bytes;

export interface Limits {
  /** A segment is closed when so many bytes are pending, */
  readonly segmentBytes: number;
  /** or when the oldest pending change has waited so long. */
  readonly segmentMs: number;
  /** While so many bytes are pending, nothing more is read from the watch: etcd keeps the rest. */
  readonly mostBytes: number;
  /** One revision with more changes than this ends the chain. */
  readonly revisionBytes: number;
}

/** Changes that were seen and are in no segment yet, oldest first. One reader, one writer. */
export class Pending {
  readonly #limits: Limits;
  #records: RevisionRecord[] = [];
  #bytes = 0;
  #draining = false;
  #changed = Promise.withResolvers<void>();

  constructor(limits: Limits) {
    this.#limits = limits;
  }

  get count(): number {
    return this.#records.length;
  }

  get isFull(): boolean {
    return this.#bytes >= this.#limits.mostBytes;
  }

  add(record: RevisionRecord): void {
    this.#records.push(record);
    this.#bytes += sizeOf(record);
    // Waking the writer for every change would cost a timer and several promises each time.
    if (this.#records.length === 1 || this.#bytes >= this.#limits.segmentBytes) this.#tell();
  }

  /** Makes all pending changes due at once: after this, `due` does not wait for more. */
  drain(): void {
    this.#draining = true;
    this.#tell();
  }

  /** Resolves when there is room for more changes, or after `drain`. */
  async room(): Promise<void> {
    while (this.isFull && !this.#draining) await this.#changed.promise;
  }

  /** Resolves with true when a segment is to be closed; with false after `drain`, when nothing is left. */
  async due(nowMs: () => number): Promise<boolean> {
    for (;;) {
      const oldest = this.#records[0];
      if (this.#draining) return oldest !== undefined;
      if (oldest === undefined) {
        await this.#changed.promise;
        continue;
      }
      const waitMs = oldest.seenAtMs + this.#limits.segmentMs - nowMs();
      if (this.#bytes >= this.#limits.segmentBytes || waitMs <= 0) return true;
      let timer: NodeJS.Timeout | undefined;
      const later = new Promise<void>((resolve) => {
        // A clock that was set back must not stop the shipping.
        timer = setTimeout(resolve, Math.min(waitMs, this.#limits.segmentMs));
      });
      await Promise.race([later, this.#changed.promise]);
      clearTimeout(timer);
    }
  }

  /** The records of the next segment: whole revisions, the oldest first, and at least one. */
  peek(): RevisionRecord[] {
    let count = 0;
    const most = Math.min(this.#records.length, mostRevisionsOfDelta);
    for (let bytes = 0; count < most && bytes < this.#limits.segmentBytes; count += 1) {
      bytes += sizeOf(this.#records[count]!);
    }
    return this.#records.slice(0, count);
  }

  /** Removes the records up to this revision. `bytes` is the size of their changes. */
  take(revision: number): { records: RevisionRecord[]; bytes: number } {
    const records = this.#records.splice(0, revision - this.#records[0]!.revision + 1);
    const bytes = records.reduce((sum, { changes }) => sum + changes.bytes, 0);
    this.#bytes -= bytes + records.length * recordBytes;
    this.#tell();
    return { records, bytes };
  }

  #tell(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }
}
