// The retries of the CLI and of the typed client. They are safe, because all attempts of a write carry the same
// Idempotency-Key, so the API makes the change once.

import { exponentialMs } from '../contracts/lib/exponential.ts';
import { fnv1a } from '../contracts/lib/fnv1a.ts';
import { isTransientStatus, readRefusal } from './api/refusal.ts';
import type { Outcome } from './api/send.ts';

export type Failure = Exclude<Outcome, { kind: 'reply' }>;

/** Time as the caller sees it, in milliseconds. */
export interface Timer {
  now(): number;
  sleep(ms: number): Promise<void>;
}

export interface Retries {
  readonly maxAttempts: number;
  /** No pause reaches beyond this time. */
  readonly endsAt: number;
  readonly key: string;
  /** Makes another key. Absent if the caller has chosen the key. */
  readonly newKey?: (() => string) | undefined;
  /** Whether to retry if no connection can be opened. A person wants to know that at once. */
  readonly awaitsConnection: boolean;
}

const longestPauseMs = 20_000;
/** An open connection broke before the answer came. */
export const resetCodes = ['ECONNRESET', 'EPIPE', 'UND_ERR_SOCKET'];
/** No connection could be opened, so the API has not seen the request. */
const connectCodes = [
  'ECONNREFUSED',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'ENOTFOUND',
  'EAI_AGAIN',
  'ETIMEDOUT',
  'UND_ERR_CONNECT_TIMEOUT',
];

/** @param attempt sends the request once, with this key */
export async function withRetries(
  attempt: (key: string) => Promise<Outcome>,
  retries: Retries,
  timer: Timer,
): Promise<Outcome> {
  const { maxAttempts, endsAt, newKey } = retries;
  for (let [number, key] = [1, retries.key]; ; number++) {
    const outcome = await attempt(key);
    if (outcome.kind === 'reply' || number >= maxAttempts) return outcome;
    // The API does not repeat a response with a private key. A new key gets a second certificate, which a caller who
    // has chosen the key does not want.
    if (newKey !== undefined && codeOf(outcome) === 'already-issued') key = newKey();
    else if (!isTransient(outcome, number, retries)) return outcome;
    const pauseMs = pauseAfter(outcome, number, key);
    if (timer.now() + pauseMs >= endsAt) return outcome;
    await timer.sleep(pauseMs);
  }
}

function isTransient(failure: Failure, attempt: number, { awaitsConnection }: Retries): boolean {
  if (failure.kind === 'refusal') return isTransientStatus(failure.status);
  const code = codeOf(failure) ?? '';
  const isFirstTimeout = (failure.cause as Error).name === 'TimeoutError' && attempt === 1;
  return isFirstTimeout || resetCodes.includes(code) || (awaitsConnection && connectCodes.includes(code));
}

/**
 * Exponential backoff, and at least the time that the server asks for. Jitter keeps throttled callers apart. It follows
 * from the caller's key, which is random.
 */
export function pauseAfter(failure: Failure, attempt: number, key: string): number {
  const backoffMs = exponentialMs(attempt, { firstMs: 250, maxMs: longestPauseMs });
  const askedMs = 1_000 * (retryAfterOf(failure) ?? 0);
  const jitter = fnv1a(`${attempt} ${key}`) / 2 ** 32;
  return Math.ceil(Math.max(backoffMs / 2, askedMs) + (jitter * backoffMs) / 2);
}

/** The header has seconds or a date (RFC 9110, section 10.2.3). */
export function retryAfterOf(failure: Failure): number | undefined {
  const text = (failure.kind === 'refusal' && failure.headers.get('retry-after')) || '';
  const seconds = /^[\d.]+$/.test(text) ? Number(text) : Math.ceil((Date.parse(text) - Date.now()) / 1_000);
  return Number.isNaN(seconds) ? undefined : Math.max(0, seconds);
}

/** The code of the API, or of the network error. */
export const codeOf = (failure: Failure): string | undefined =>
  failure.kind === 'refusal'
    ? readRefusal(failure.text).code
    : (failure.cause as { cause?: { code?: string } }).cause?.code;
