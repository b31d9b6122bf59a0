// How the CLI and the typed client follow an operation to its end. Each has its own errors and messages.

import { isTransientStatus } from './api/refusal.ts';
import type { Timer } from './retry.ts';

/** The part of a failed call's error that tells whether the API will be back. */
export interface Outage extends Error {
  readonly code: string;
  readonly status?: number | undefined;
  readonly retryAfterSeconds?: number | undefined;
}

export interface Following<Operation> {
  readonly read: () => Promise<Operation>;
  /** Gets each answer, including the last. */
  readonly onProgress: (operation: Operation) => unknown;
  readonly endsAt: number;
  /** The pauses between reads double from 250 ms up to this. */
  readonly longestPauseMs: number;
  /** How long the API may be unavailable. @default until `endsAt` */
  readonly longestOutageMs?: number;
}

export interface Followed<Operation, Failure> {
  /** The last answer. If it has not ended, time has run out. */
  readonly operation: Operation | undefined;
  /** Why there has been no answer since. */
  readonly outage: Failure | undefined;
}

export const hasEnded = (operation: { readonly state: string } | undefined): boolean =>
  operation?.state === 'succeeded' || operation?.state === 'failed';

const isOutage = ({ code, status }: Outage): boolean =>
  code === 'unreachable' || code === 'timeout' || isTransientStatus(status);

/** Reads an operation until it has ended or time has run out, also through an outage of the API. */
export async function follow<Operation extends { readonly state: string }, Failure extends Outage>(
  { read, onProgress, endsAt, longestPauseMs, longestOutageMs = Infinity }: Following<Operation>,
  timer: Timer,
): Promise<Followed<Operation, Failure>> {
  let operation: Operation | undefined;
  let outage: Failure | undefined;
  let answeredAt = timer.now();
  for (let pauseMs = 250; ; pauseMs = Math.min(2 * pauseMs, longestPauseMs)) {
    const seen = await read().catch((error: Failure) => {
      if (!isOutage(error)) throw error;
      // After an answer, a request that the deadline cuts off is no sign of an outage.
      if (error.code !== 'timeout' || operation === undefined) outage = error;
      return undefined;
    });
    if (seen !== undefined) {
      [operation, outage, answeredAt] = [seen, undefined, timer.now()];
      await onProgress(seen);
      if (hasEnded(seen)) return { operation, outage };
    }
    const waitMs = Math.max(pauseMs, 1_000 * (outage?.retryAfterSeconds ?? 0));
    const leftMs = Math.min(endsAt, answeredAt + longestOutageMs) - timer.now();
    await timer.sleep(Math.max(0, Math.min(waitMs, leftMs)));
    if (waitMs >= leftMs) return { operation, outage };
  }
}
