import { parseJson } from '../../contracts/lib/parse-json.ts';
import type { Reply } from './client.ts';
import { type ApiRequest, pathAndQuery } from './request.ts';
import { whyTooOld } from './too-old.ts';

export interface HttpRequest {
  readonly url: URL;
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | undefined;
}

/** Returns all headers to send: those of the request, and those that identify the caller. */
export type Authorize = (request: HttpRequest) => Promise<Record<string, string>>;

export const withToken =
  (token: string): Authorize =>
  async ({ headers }) => ({ ...headers, authorization: `Bearer ${token}` });

export interface Connection {
  /** Without a slash at the end. */
  readonly baseUrl: string;
  readonly fetch: (url: URL, init: RequestInit) => Promise<Response>;
  readonly authorize: Authorize;
  readonly timeoutMs: number;
  /** Replaces the time limit. */
  readonly signal?: AbortSignal | undefined;
}

export type Outcome =
  | ({ readonly kind: 'reply' } & Reply)
  | { readonly kind: 'refusal'; readonly status: number; readonly text: string; readonly headers: Headers }
  /** A write may have been accepted all the same. */
  | { readonly kind: 'no-response'; readonly cause: unknown };

/** Sends a request once. */
export async function send(
  { baseUrl, fetch, authorize, timeoutMs, signal }: Connection,
  request: ApiRequest,
  idempotencyKey?: string,
): Promise<Outcome> {
  const { method, accept } = request;
  const url = new URL(baseUrl + pathAndQuery(request));
  const body = request.body === undefined ? undefined : JSON.stringify(request.body);
  const headers = await authorize({
    url,
    method,
    body,
    headers: {
      accept: accept ?? 'application/json',
      ...(body !== undefined && { 'content-type': 'application/json' }),
      ...(idempotencyKey !== undefined && method !== 'GET' && { 'idempotency-key': idempotencyKey }),
    },
  });
  let response: Response;
  let text: string;
  try {
    response = await fetch(url, {
      method,
      headers,
      ...(body !== undefined && { body }),
      signal: signal ?? AbortSignal.timeout(timeoutMs),
    });
    // The connection can also break while the body arrives.
    text = await response.text();
  } catch (cause) {
    return { kind: 'no-response', cause };
  }
  const detail = whyTooOld(baseUrl, request, response);
  if (detail === undefined) return outcomeOf(response, text, accept);
  const problem = JSON.stringify({ code: 'deployment-too-old', detail });
  return { kind: 'refusal', status: response.status, text: problem, headers: response.headers };
}

function outcomeOf({ ok, status, headers }: Response, text: string, accept: ApiRequest['accept']): Outcome {
  if (ok && accept !== undefined && headers.get('content-type')?.startsWith(accept))
    return { kind: 'reply', status, body: text };
  // Every other success of the API has JSON, so another body is from another server.
  const body = ok ? parseJson(text) : undefined;
  return body === undefined ? { kind: 'refusal', status, text, headers } : { kind: 'reply', status, body };
}
