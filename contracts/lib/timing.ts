import { setTimeout as delay } from 'node:timers/promises';

/** The clock and the source of randomness, which tests replace. */
export interface Timing {
  now(): Date;
  /** False while `now` has not been compared with the control plane's clock. Absent: it needs no comparison. */
  isSynchronized?(): boolean;
  /** Ends early, without an error, when the signal is aborted. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
  /** 0 (inclusive) to 1 (exclusive). */
  random(): number;
}

export const realTiming: Timing = {
  now: () => new Date(),
  sleep: async (ms, signal) => {
    // `delay` rejects only when it is aborted, and the sleep then ends early.
    await delay(ms, undefined, { signal }).catch(() => undefined);
  },
  random: Math.random,
};

/** Exponential back-off with jitter: half of it fixed, half of it random. `attempt` counts from 0. */
export function backOffMs(
  attempt: number,
  timing: Pick<Timing, 'random'>,
  limits: { firstMs: number; maxMs: number },
): number {
  const full = Math.min(limits.maxMs, limits.firstMs * 2 ** Math.min(attempt, 20));
  return full / 2 + (full / 2) * timing.random();
}
