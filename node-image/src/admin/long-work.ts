import type { Timing } from '../../../contracts/lib/timing.ts';
import { AdminError } from './errors.ts';

interface Job {
  readonly result: Promise<object>;
  /** When it ended; undefined while it runs. */
  endedAt?: number;
}

/** The control plane waits 10 s for a response, so `still-running` must be sent before that. */
const answerWithinMs = 8_000;
/** How long a result is kept for a caller that asks again. */
const keptMs = 10 * 60_000;

/**
 * Runs calls whose duration grows with the database: defragmenting 8 GB takes minutes. Each call is started once. A
 * caller that repeats a request waits for the running call or gets its result.
 */
export class LongWork {
  readonly #jobs = new Map<string, Job>();
  readonly #timing: Pick<Timing, 'now' | 'sleep'>;

  constructor(timing: Pick<Timing, 'now' | 'sleep'>) {
    this.#timing = timing;
  }

  /** @throws AdminError `still-running`: the caller has to ask again; or the error that `begin` failed with */
  async run<T extends object>(name: string, begin: () => Promise<T>): Promise<T> {
    this.#forget();
    const job = this.#jobs.get(name) ?? this.#begin(name, begin);
    const waited = new AbortController();
    const late = this.#timing.sleep(answerWithinMs, waited.signal).then(() => undefined);
    const result = await Promise.race([job.result, late]).finally(() => waited.abort());
    if (result === undefined) {
      throw new AdminError(503, 'still-running', `etcd is still busy with the ${name}: try again`, {
        retryable: true,
      });
    }
    this.#jobs.delete(name);
    return result as T;
  }

  #begin(name: string, begin: () => Promise<object>): Job {
    const job: Job = { result: begin() };
    this.#jobs.set(name, job);
    job.result.then(
      () => {
        job.endedAt = this.#timing.now().getTime();
      },
      // Only waiting callers get the error. The next request starts the call again.
      () => this.#jobs.delete(name),
    );
    return job;
  }

  #forget(): void {
    const before = this.#timing.now().getTime() - keptMs;
    for (const [name, { endedAt }] of this.#jobs) {
      if (endedAt !== undefined && endedAt < before) this.#jobs.delete(name);
    }
  }
}
