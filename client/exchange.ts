import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../contracts/lib/errors.ts';
import { exponentialMs } from '../contracts/lib/exponential.ts';
import type { Reply } from '../lambdas/api-client/client.ts';
import { forbiddenAdvice, unreachableAdvice } from '../lambdas/api-client/network-advice.ts';
import { readRefusal } from '../lambdas/api-client/refusal.ts';
import { type ApiRequest, withQuery } from '../lambdas/api-client/request.ts';
import { isTransient } from '../lambdas/api-client/retry.ts';
import { type Authorize, type Outcome, send } from '../lambdas/api-client/send.ts';
import { NannyError } from './nanny-error.ts';

export interface Target {
  /** Without a slash at the end. */
  readonly baseUrl: string;
  readonly authorize: Authorize;
}

export interface Limits {
  /** The deadline, on the clock of `performance.now()`. */
  readonly endsAt: number;
  readonly signal: AbortSignal | undefined;
  readonly maxAttempts: number;
  readonly idempotencyKey?: string | undefined;
}

type Failure = Exclude<Outcome, { kind: 'reply' }>;

/** A call so far, for its error. */
interface Progress {
  readonly baseUrl: string;
  attempts: number;
  idempotencyKey: string | undefined;
  failure?: Failure;
}

const attemptMs = 30_000;
const longestPauseMs = 20_000;
/** Node runs a timer with a longer delay at once (https://nodejs.org/api/timers.html#settimeoutcallback-delay-args). */
const longestTimerMs = 2 ** 31 - 1;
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

export const deadlineIn = (seconds: number): number => performance.now() + seconds * 1_000;

/**
 * Sends a request, and retries transient failures until its deadline. All attempts of a write have the same
 * Idempotency-Key, so the API makes the change once.
 * @throws NannyError
 */
export async function exchange(target: Target, request: ApiRequest, limits: Limits): Promise<Reply> {
  const idempotencyKey = request.method === 'GET' ? undefined : (limits.idempotencyKey ?? randomUUID());
  const progress: Progress = { baseUrl: target.baseUrl, attempts: 0, idempotencyKey };
  const what = `${request.method} ${target.baseUrl}${request.path}`;
  const late = new AbortController();
  const leftMs = limits.endsAt - performance.now();
  if (leftMs <= 0) late.abort();
  const timer = setTimeout(() => late.abort(), Math.max(0, Math.min(leftMs, longestTimerMs)));
  const stop = AbortSignal.any([late.signal, ...(limits.signal ? [limits.signal] : [])]);
  try {
    const outcome = await tryUntilBackedUp(target, request, limits, stop, progress);
    if (outcome.kind === 'reply') return outcome;
    throw errorOf(what, outcome, progress);
  } catch (error) {
    throw stop.aborted ? interrupted(what, limits, progress) : error;
  } finally {
    clearTimeout(timer);
  }
}

/** Repeats a request for a restore point while the backups fetch its writes. That is no failure, so it uses no attempt. */
async function tryUntilBackedUp(
  target: Target,
  request: ApiRequest,
  limits: Limits,
  stop: AbortSignal,
  progress: Progress,
): Promise<Outcome> {
  for (let repeated = request; ; ) {
    const maxAttempts = progress.attempts + limits.maxAttempts;
    const outcome = await tryRepeatedly(target, repeated, { ...limits, maxAttempts }, stop, progress);
    if (outcome.kind !== 'refusal') return outcome;
    const { asOf } = readRefusal(outcome.text);
    const pauseMs = pauseAfter(outcome, 1);
    if (asOf === undefined || performance.now() + pauseMs >= limits.endsAt) return outcome;
    repeated = withQuery(request, { asOf });
    await sleep(pauseMs, undefined, { signal: stop });
  }
}

async function tryRepeatedly(
  target: Target,
  request: ApiRequest,
  limits: Limits,
  stop: AbortSignal,
  progress: Progress,
): Promise<Outcome> {
  for (;;) {
    stop.throwIfAborted();
    progress.attempts++;
    const outcome = await tryOnce(target, request, progress.idempotencyKey, stop);
    if (outcome.kind === 'reply') return outcome;
    stop.throwIfAborted();
    progress.failure = outcome;
    // The API does not repeat a response with a private key. A new key gets a second certificate, which a caller who
    // has chosen the key does not want.
    const needsNewKey = limits.idempotencyKey === undefined && codeOf(outcome) === 'already-issued';
    const mayPass = isTransient(outcome, progress.attempts) || connectCodes.includes(codeOf(outcome) ?? '');
    if (progress.attempts >= limits.maxAttempts || !(needsNewKey || mayPass)) return outcome;
    const pauseMs = pauseAfter(outcome, progress.attempts);
    if (performance.now() + pauseMs >= limits.endsAt) return outcome;
    if (needsNewKey) progress.idempotencyKey = randomUUID();
    await sleep(Math.min(pauseMs, longestTimerMs), undefined, { signal: stop });
  }
}

/** Exponential backoff, and at least the time that the server asks for. Jitter keeps throttled callers apart. */
function pauseAfter(failure: Failure, attempt: number): number {
  const backoffMs = exponentialMs(attempt, { firstMs: 250, maxMs: longestPauseMs });
  const askedMs = 1_000 * (retryAfterOf(failure) ?? 0);
  return Math.max(backoffMs / 2, askedMs) + (Math.random() * backoffMs) / 2;
}

/** The header has seconds or a date (RFC 9110, section 10.2.3). */
function retryAfterOf(failure: Failure): number | undefined {
  const text = (failure.kind === 'refusal' && failure.headers.get('retry-after')) || '';
  const seconds = /^[\d.]+$/.test(text) ? Number(text) : Math.ceil((Date.parse(text) - Date.now()) / 1_000);
  return Number.isNaN(seconds) ? undefined : Math.max(0, seconds);
}

/** The code of the API, or of the network error. */
const codeOf = (failure: Failure): string | undefined =>
  failure.kind === 'refusal'
    ? readRefusal(failure.text).code
    : (failure.cause as { cause?: { code?: string } }).cause?.code;

async function tryOnce(
  { baseUrl, authorize }: Target,
  request: ApiRequest,
  idempotencyKey: string | undefined,
  stop: AbortSignal,
): Promise<Outcome> {
  const slow = new AbortController();
  const giveUp = () => slow.abort(new DOMException(`${attemptMs / 1_000} s have passed`, 'TimeoutError'));
  let timer: NodeJS.Timeout | undefined;
  const connection = {
    baseUrl,
    authorize: interruptible(authorize, stop),
    timeoutMs: attemptMs,
    signal: AbortSignal.any([stop, slow.signal]),
    // The attempt's time begins after signing, because obtaining credentials may involve a person.
    fetch(url: URL, init: RequestInit) {
      timer = setTimeout(giveUp, attemptMs);
      return fetch(url, init);
    },
  };
  return send(connection, request, idempotencyKey).finally(() => clearTimeout(timer));
}

/** A provider of credentials takes no signal, so the call ends without waiting for it. */
const interruptible =
  (authorize: Authorize, stop: AbortSignal): Authorize =>
  (unsigned) =>
    new Promise((resolve, reject) => {
      const abort = () => reject(stop.reason);
      const refuse = (cause: unknown) =>
        reject(
          new NannyError('no-credentials', `The request cannot be signed: ${messageOf(cause)}`, { cause }),
        );
      stop.addEventListener('abort', abort);
      authorize(unsigned)
        .then(resolve, refuse)
        .finally(() => stop.removeEventListener('abort', abort));
    });

/** That of the API, then those of an HTTP API and a REST API, which are also set if API Gateway itself refuses. */
const requestIdHeaders = ['x-request-id', 'apigw-requestid', 'x-amzn-requestid'];

function errorOf(
  what: string,
  failure: Failure,
  { baseUrl, attempts, idempotencyKey }: Progress,
): NannyError {
  if (failure.kind === 'no-response') {
    const { cause } = failure;
    const reason = messageOf((cause as Error).cause ?? cause) || codeOf(failure);
    const advice = unreachableAdvice(baseUrl, cause);
    return new NannyError('unreachable', `${what} had no response: ${reason}${advice && `.${advice}`}`, {
      attempts,
      idempotencyKey,
      cause,
    });
  }
  const { status, text, headers } = failure;
  const { code, detail, ...refusal } = readRefusal(text);
  const requestId =
    refusal.requestId ?? requestIdHeaders.map((name) => headers.get(name)).find(Boolean) ?? undefined;
  const retryAfterSeconds = retryAfterOf(failure);
  const details = { ...refusal, status, requestId, retryAfterSeconds, attempts, idempotencyKey };
  if (code !== undefined) return new NannyError(code, detail, details);
  const gatewayCode = { 401: 'forbidden', 403: 'forbidden', 429: 'throttled' }[status];
  const advice = status === 403 ? forbiddenAdvice(baseUrl, headers) : '';
  const message = `${what} returned ${status}: ${detail}${advice && `.${advice}`}`;
  return new NannyError(gatewayCode ?? 'unexpected-answer', message, details);
}

function interrupted(what: string, { signal }: Limits, progress: Progress): NannyError {
  const { attempts, idempotencyKey, failure } = progress;
  const last = failure && errorOf(what, failure, progress);
  const details = { attempts, idempotencyKey, requestId: last?.requestId };
  const perhaps =
    idempotencyKey !== undefined && attempts > 0 ? ' The change may still have been accepted.' : '';
  if (signal?.aborted)
    return new NannyError('aborted', `${what} was aborted.${perhaps}`, { ...details, cause: signal.reason });
  return new NannyError('timeout', `${what} has not ended within its time limit.${perhaps}`, {
    ...details,
    cause: last,
  });
}
