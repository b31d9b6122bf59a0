import { type ApiClient, createClient, type Reply } from '../client/api/client.ts';
import type { ApiRequest } from '../client/api/request.ts';
import { send, withToken } from '../client/api/send.ts';
import { parseJson } from '../contracts/lib/parse-json.ts';
import { splitToken } from './model/route.ts';
import type { ErrorBody } from './model/wire.ts';

/** An error response, with a message for the user. */
export class ApiError extends Error {
  readonly code: string;
  readonly problems: NonNullable<ErrorBody['problems']>;
  readonly isUncertain: boolean;
  readonly isMoved: boolean;

  constructor({ code, message, problems = [], isUncertain = false, isMoved = false }: ErrorBody) {
    super(message);
    this.code = code;
    this.problems = problems;
    this.isUncertain = isUncertain;
    this.isMoved = isMoved;
  }
}

const storageKey = 'nanny-token';
const timeoutMs = 40_000;

/** Moves the token from the URL to local storage, so that it is not shown or copied. */
export function storeTokenFromUrl(): void {
  const found = splitToken(location.hash);
  if (found === undefined) return;
  localStorage.setItem(storageKey, found.token);
  history.replaceState(null, '', found.hash);
}

type Listener = (lostSince: number | undefined) => void;
const listeners = new Set<Listener>();
let lostSince: number | undefined;

/** Calls the listener when the console server or the deployment stops responding, and when it responds again. */
export function onConnection(listener: Listener): () => void {
  listeners.add(listener);
  listener(lostSince);
  return () => void listeners.delete(listener);
}

function setDisconnected(isLost: boolean): void {
  const now = isLost ? (lostSince ?? Date.now()) : undefined;
  if (now === lostSince) return;
  lostSince = now;
  for (const listener of listeners) listener(now);
}

export const isConnectionError = (error: unknown): boolean =>
  !(error instanceof ApiError) || error.code === 'unreachable' || error.code === 'unexpected-answer';

const noResponse: ErrorBody = {
  code: 'unreachable',
  message: 'The console did not respond. Check that "nanny console" is still running.',
  isUncertain: true,
};

/**
 * @param signal replaces the time limit
 * @param key lets the server recognize a repetition of the request
 * @throws ApiError
 */
export async function exchange(request: ApiRequest, signal?: AbortSignal, key?: string): Promise<Reply> {
  const baseUrl = `${location.origin}/api`;
  const authorize = withToken(localStorage.getItem(storageKey) ?? '');
  const outcome = await send({ baseUrl, fetch, authorize, timeoutMs, signal }, request, key);
  if (outcome.kind === 'reply') {
    setDisconnected(false);
    return outcome;
  }
  const body = outcome.kind === 'refusal' ? (parseJson(outcome.text) as ErrorBody | undefined) : undefined;
  const error = new ApiError(body ?? noResponse);
  // Long work reports its own errors: members that an undo cannot reach are no lost connection to the API.
  if (signal === undefined) setDisconnected(isConnectionError(error));
  throw error;
}

export const api = createClient(exchange);

/** For work that may take minutes: its requests end with the signal, and have no time limit. */
export const apiUntil = (signal: AbortSignal): ApiClient =>
  createClient((request) => exchange(request, signal));
