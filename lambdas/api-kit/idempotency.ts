import { createHash } from 'node:crypto';
import type { IdempotentRecord } from '../engine/ports/tenant-store.ts';
import type { ApiDeps } from './deps.ts';
import { ApiError, httpStatusOf } from './problem.ts';

export interface Answer {
  readonly status: 200 | 202;
  readonly body: unknown;
  /** The body contains a private key, credentials or tenant data, so it is never stored. */
  readonly isSecret?: boolean;
  /** Sent as plain text instead of the JSON of `body`. */
  readonly text?: string;
}

/** Requests without a tenant are stored under a name that no tenant can have. */
export const noTenant = '*';

export interface IdentifiedRequest {
  readonly tenantId: string;
  readonly key: string | undefined;
  readonly method: string;
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
  readonly body: string;
}

const hashOf = ({ method, path, query, body }: IdentifiedRequest): string =>
  createHash('sha256')
    .update(JSON.stringify([method, path, body, ...Object.entries(query).sort()]))
    .digest('hex');

/** The ways in which a route answers a request. */
export interface RouteHandlers {
  /** @param requestKey undefined without an Idempotency-Key */
  run(requestKey?: string): Promise<Answer>;
  resume(requestKey: string): Promise<Answer | undefined>;
  readonly issuesSecretOnce: boolean;
}

/** @returns undefined if the request has to run again, because its response was not stored */
function replay(
  found: IdempotentRecord,
  hash: string,
  { issuesSecretOnce }: RouteHandlers,
): Answer | undefined {
  if (found.requestHash !== hash) {
    throw new ApiError(
      'idempotency-mismatch',
      'This Idempotency-Key was used for another request within the last 24 hours. Use a new key for a new request.',
    );
  }
  if (found.body !== '') return { status: found.status as Answer['status'], body: JSON.parse(found.body) };
  if (!issuesSecretOnce) return undefined;
  throw new ApiError(
    'already-issued',
    'The response to this request contained a private key, which is returned once and never stored. ' +
      'Send the request again with a new Idempotency-Key to get a new one.',
  );
}

/** An earlier attempt may start the work at any time, also while this one runs. */
async function runOrResume({ run, resume }: RouteHandlers, requestKey: string): Promise<Answer> {
  try {
    return (await resume(requestKey)) ?? (await run(requestKey));
  } catch (error) {
    const resumed = httpStatusOf(error) === 409 ? await resume(requestKey) : undefined;
    if (resumed === undefined) throw error;
    return resumed;
  }
}

/**
 * Whether a stored response belongs to a deleted tenant whose name has been reused, or is being reused by this
 * request. The new owner may well choose the same key, such as `create-acme`.
 */
async function belongsToDeletedTenant(
  { store }: Pick<ApiDeps, 'store'>,
  { tenantId, method }: IdentifiedRequest,
  { id }: IdempotentRecord,
): Promise<boolean> {
  if (id === undefined) return false;
  const tenant = await store.get(tenantId);
  return tenant === undefined ? method === 'put' : tenant.id !== id;
}

/**
 * For 24 hours, the same key and request get the same response. Only successes are stored, so a rejected request runs
 * again. Two concurrent attempts may both run: every write is safe to run twice, or its route can `resume`.
 */
export async function once(
  deps: Pick<ApiDeps, 'store'>,
  request: IdentifiedRequest,
  handlers: RouteHandlers,
): Promise<Answer> {
  if (request.key === undefined) return handlers.run();
  const hash = hashOf(request);
  const found = await deps.store.getIdempotent(request.tenantId, request.key);
  const isKnown = found !== undefined && !(await belongsToDeletedTenant(deps, request, found));
  const replayed = isKnown ? replay(found, hash, handlers) : undefined;
  if (replayed !== undefined) return replayed;
  const answer = await runOrResume(handlers, `${hash} ${request.key}`);
  const tenant = await deps.store.get(request.tenantId);
  await deps.store.putIdempotent(request.tenantId, request.key, {
    requestHash: hash,
    status: answer.status,
    body: answer.isSecret ? '' : JSON.stringify(answer.body),
    ...(tenant && { id: tenant.id }),
  });
  return answer;
}
