import { type TimeMark, withoutTimesIn } from '../../../contracts/backup/time-marks.ts';
import type { Timing } from '../../../contracts/lib/timing.ts';
import type { EtcdClient } from '../etcd/client.ts';

/** Half of the tolerance of a restore. The other half is left for the latency of the read. */
const pollMs = 500;
const timeoutMs = 2_000;
/** A little over two hours of uninterrupted writes. Beyond that, the oldest marks are dropped. */
const capacity = 16_384;
const [revisionAt, reachedAt, currentAt, width] = [0, 1, 2, 3];

/**
 * The time marks of this member. Every nanny keeps them, so that it can take over shipping or fill a hole in the marks
 * of the shipping member. A mark gets its times when it is taken.
 */
export class TimeLog {
  readonly #timing: Timing;
  /** Pages that were never written take no memory. */
  readonly #cells = new Float64Array(capacity * width);
  #count = 0;

  constructor(timing: Timing) {
    this.#timing = timing;
  }

  async run(etcd: () => Pick<EtcdClient, 'call'>, signal: AbortSignal): Promise<void> {
    const { now, checked } = this.#timing;
    while (!signal.aborted) {
      const began = performance.now();
      const beganMs = checked ? checked.earliestMs() : now().getTime();
      try {
        const { header } = await etcd().call('range', { key: Buffer.from([0]), countOnly: true }, timeoutMs);
        if (beganMs !== undefined)
          this.#add(Number(header!.revision), Math.floor(beganMs), now().getTime() + 1);
      } catch {
        // etcd is down, has no leader, or is a learner. The marks then have a hole.
      }
      await this.#timing.sleep(Math.max(0, began + pollMs - performance.now()), signal);
    }
  }

  /** The marks from revision `from` to `to`, and the nearest one on each side. */
  between(from: number, to: number): TimeMark[] {
    const marks: TimeMark[] = [];
    const end = Math.min(this.#count, this.#countUpTo(to) + 1);
    for (let n = Math.max(0, this.#countUpTo(from) - 1); n < end; n += 1) {
      marks.push({
        revision: this.#cells[n * width + revisionAt]!,
        reachedAt: this.#cells[n * width + reachedAt]!,
        currentAt: this.#cells[n * width + currentAt]!,
      });
    }
    return withoutTimesIn(this.#timing.checked?.corrections ?? [], marks);
  }

  /** When the last successful read began. */
  get currentAt(): Date | undefined {
    const newest = this.between(Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY).at(-1);
    return newest && new Date(newest.currentAt);
  }

  /** Called for a new incarnation, whose revisions are unrelated to the existing marks. */
  clear(): void {
    this.#count = 0;
  }

  #add(revision: number, began: number, ended: number): void {
    const last = (this.#count - 1) * width;
    if (this.#count > 0 && revision <= this.#cells[last + revisionAt]!) {
      this.#cells[last + currentAt] = began;
      return;
    }
    if (this.#count === capacity) {
      this.#cells.copyWithin(0, (capacity / 8) * width);
      this.#count -= capacity / 8;
    }
    this.#cells.set([revision, ended, began], this.#count * width);
    this.#count += 1;
  }

  #countUpTo(revision: number): number {
    let [low, high] = [0, this.#count];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#cells[middle * width + revisionAt]! <= revision) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
