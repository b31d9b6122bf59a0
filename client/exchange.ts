import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../contracts/lib/errors.ts';
import type { Reply } from './api/client.ts';
import { forbiddenAdvice, unreachableAdvice } from './api/network-advice.ts';
import { gatewayCodeOf, readRefusal } from './api/refusal.ts';
import { type ApiRequest, withQuery } from './api/request.ts';
import { type Authorize, type Outcome, send } from './api/send.ts';
import { NannyError } from './nanny-error.ts';
import { codeOf, type Failure, pauseAfter, retryAfterOf, type Timer, withRetries } from './retry.ts';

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

/** A call so far, for its error. */
interface Progress {
  readonly baseUrl: string;
  attempts: number;
  idempotencyKey: string | undefined;
  failure?: Failure;
}

const attemptMs = 30_000;
/** Node runs a timer with a longer delay at once (https://nodejs.org/api/timers.html#settimeoutcallback-delay-args). */
const longestTimerMs = 2 ** 31 - 1;

export const deadlineIn = (seconds: number): number => performance.now() + seconds * 1_000;

/** Its `sleep` throws when the signal aborts. */
export const timerUntil = (signal: AbortSignal | undefined): Timer => ({
  now: () => performance.now(),
  sleep: (ms) => sleep(Math.min(ms, longestTimerMs), undefined, { signal }),
});

/**
 * Sends a request, and retries transient failures until its deadline.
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
    const outcome = await tryRepeatedly(target, repeated, limits, stop, progress);
    if (outcome.kind !== 'refusal') return outcome;
    const { asOf } = readRefusal(outcome.text);
    const pauseMs = pauseAfter(outcome, 1, randomUUID());
    if (asOf === undefined || performance.now() + pauseMs >= limits.endsAt) return outcome;
    repeated = withQuery(request, { asOf });
    await sleep(pauseMs, undefined, { signal: stop });
  }
}

function tryRepeatedly(
  target: Target,
  request: ApiRequest,
  { maxAttempts, endsAt, idempotencyKey }: Limits,
  stop: AbortSignal,
  progress: Progress,
): Promise<Outcome> {
  const attempt = async (key: string): Promise<Outcome> => {
    stop.throwIfAborted();
    progress.attempts++;
    if (request.method !== 'GET') progress.idempotencyKey = key;
    const outcome = await tryOnce(target, request, progress.idempotencyKey, stop);
    if (outcome.kind === 'reply') return outcome;
    stop.throwIfAborted();
    progress.failure = outcome;
    return outcome;
  };
  const key = progress.idempotencyKey ?? randomUUID();
  const newKey = idempotencyKey === undefined ? randomUUID : undefined;
  return withRetries(attempt, { maxAttempts, endsAt, key, newKey, awaitsConnection: true }, timerUntil(stop));
}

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
  const advice = status === 403 ? forbiddenAdvice(baseUrl, headers) : '';
  const message = `${what} returned ${status}: ${detail}${advice && `.${advice}`}`;
  return new NannyError(gatewayCodeOf(status), message, details);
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
