import { type TimeMark, withoutTimesIn } from '../../../contracts/backup/time-marks.ts';
import type { Timing } from '../../../contracts/lib/timing.ts';
import type { EtcdClient } from '../etcd/client.ts';

/** Half of the tolerance of a restore. The other half is left for the latency of the read. */
const pollMs = 500;
const timeoutMs = 2_000;
/** A little over two hours of uninterrupted writes. Beyond that, the oldest marks are dropped. */
const capacity = 16_384;
const droppedAtOnce = capacity / 8;

/**
 * Records which revision the cluster had at which time, because etcd does not. It makes a linearizable read twice a
 * second. A read that runs from 12:00:00.0 to 12:00:00.2 and finds revision 7 gives this `TimeMark`:
 *
 * - `currentAt` 12:00:00.0: no write after revision 7 had been acknowledged when the read began.
 * - `reachedAt` 12:00:00.2: all writes up to revision 7 had begun when the read ended.
 *
 * Every nanny keeps marks, so that it can take over shipping or fill a hole in the marks of the shipping member.
 */
export class TimeLog {
  readonly #timing: Timing;
  /** One array for each field of the marks, in ascending order of revision. Pages that were never written take no memory. */
  readonly #revisions = new Float64Array(capacity);
  readonly #reachedAt = new Float64Array(capacity);
  readonly #currentAt = new Float64Array(capacity);
  #count = 0;

  constructor(timing: Timing) {
    this.#timing = timing;
  }

  async run(etcd: () => Pick<EtcdClient, 'call'>, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const nextPollAt = performance.now() + pollMs;
      await this.#takeMark(etcd);
      await this.#timing.sleep(Math.max(0, nextPollAt - performance.now()), signal);
    }
  }

  /** The marks from revision `from` to `to`, and the nearest one on each side. */
  between(from: number, to: number): TimeMark[] {
    const first = Math.max(0, this.#countUpTo(from) - 1);
    const end = Math.min(this.#count, this.#countUpTo(to) + 1);
    const marks: TimeMark[] = [];
    for (let n = first; n < end; n += 1) {
      marks.push({
        revision: this.#revisions[n]!,
        reachedAt: this.#reachedAt[n]!,
        currentAt: this.#currentAt[n]!,
      });
    }
    const wrongClockPeriods = this.#timing.checked?.corrections ?? [];
    return withoutTimesIn(wrongClockPeriods, marks);
  }

  /** Called for a new incarnation, whose revisions are unrelated to the existing marks. */
  clear(): void {
    this.#count = 0;
  }

  /** The mark has to be true even if the clock is uncertain, so its beginning errs early and its end errs late. */
  async #takeMark(etcd: () => Pick<EtcdClient, 'call'>): Promise<void> {
    const { now, checked } = this.#timing;
    const beganMs = checked ? checked.earliestMs() : now().getTime();
    try {
      const { header } = await etcd().call('range', { key: Buffer.from([0]), countOnly: true }, timeoutMs);
      // No mark is taken before the clock has been checked against the control plane's.
      if (beganMs === undefined) return;
      // The clock rounds down to whole milliseconds.
      const endedMs = now().getTime() + 1;
      this.#add({ revision: Number(header!.revision), reachedAt: endedMs, currentAt: Math.floor(beganMs) });
    } catch {
      // etcd is down, has no leader, or is a learner. The marks then have a hole.
    }
  }

  #add({ revision, reachedAt, currentAt }: TimeMark): void {
    const newest = this.#count - 1;
    // Without a new write, the newest mark has only stayed current for longer.
    if (newest >= 0 && revision <= this.#revisions[newest]!) {
      this.#currentAt[newest] = currentAt;
      return;
    }
    if (this.#count === capacity) this.#dropOldest();
    this.#revisions[this.#count] = revision;
    this.#reachedAt[this.#count] = reachedAt;
    this.#currentAt[this.#count] = currentAt;
    this.#count += 1;
  }

  #dropOldest(): void {
    for (const field of [this.#revisions, this.#reachedAt, this.#currentAt])
      field.copyWithin(0, droppedAtOnce);
    this.#count -= droppedAtOnce;
  }

  /** How many marks have at most this revision. A binary search. */
  #countUpTo(revision: number): number {
    let [low, high] = [0, this.#count];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#revisions[middle]! <= revision) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
