import { StillRunningError } from '../../../contracts/lib/errors.ts';

/** Calls that take etcd minutes: callers get a StillRunningError until the work is done. */
export class LongCalls {
  /** How many callers get that error before each call is done. */
  times = 0;
  readonly #asked = new Map<string, number>();

  /** @throws StillRunningError */
  ask(what: string): void {
    const asked = (this.#asked.get(what) ?? 0) + 1;
    this.#asked.set(what, asked > this.times ? 0 : asked);
    if (asked <= this.times) throw new StillRunningError(`etcd is still busy with the ${what}`);
  }
}
