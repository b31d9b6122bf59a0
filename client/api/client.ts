/**
 * The core of the typed client, which runs in Node and in browsers. `NannyClient`, the CLI, the console and the EtcdTenant
 * construct each supply an `Exchange`, built on `send`, that decides when to retry and what to tell their user.
 */
import type { Calls } from '../generated/calls.ts';
import {
  type ApiRequest,
  type Input,
  type InputArgument,
  type RequestFor,
  requestFor,
  withQuery,
} from './request.ts';

export interface Reply<T = unknown> {
  /** A request for a change is answered with 200 if there was nothing to change, and otherwise with 202. */
  readonly status: number;
  readonly body: T;
}

/** Sends a request, and throws unless it succeeds. */
export type Exchange = (request: ApiRequest) => Promise<Reply>;

interface Page<T = unknown> {
  readonly items: readonly T[];
  readonly cursor?: string | undefined;
}

/**
 * Responses have the types of this release and are not validated, so that a newer control plane may send
 * more fields. The response to a request that is written by hand is `unknown`.
 */
export interface ApiClient {
  /** Calls a route by its `operationId`. */
  call<Name extends keyof Calls>(
    name: Name,
    ...input: InputArgument<Input<Name>>
  ): Promise<Calls[Name]['output']>;
  call<T>(request: RequestFor<T>): Promise<T>;
  call(request: ApiRequest): Promise<unknown>;
  /** Like `call`, with the status. */
  exchange<T>(request: RequestFor<T>): Promise<Reply<T>>;
  exchange(request: ApiRequest): Promise<Reply>;
}

export function createClient(exchange: Exchange): ApiClient {
  const call = async (what: keyof Calls | ApiRequest, input?: Input<keyof Calls>) =>
    (await exchange(typeof what === 'string' ? requestFor(what, input) : what)).body;
  return { call, exchange } as ApiClient;
}

const largestPage = 100;

/** All pages of a list, or those with its first `limit` items. */
export async function allPages<P extends Page>(
  api: Pick<ApiClient, 'call'>,
  request: RequestFor<P>,
  limit = Number.POSITIVE_INFINITY,
  isLast: (page: P) => boolean = () => false,
): Promise<P[]> {
  const pages: P[] = [];
  let missing = limit;
  do {
    const query = { limit: String(Math.min(largestPage, missing)), cursor: pages.at(-1)?.cursor };
    const page = await api.call(withQuery(request, query));
    pages.push(page);
    missing -= page.items.length;
  } while (pages.at(-1)?.cursor !== undefined && missing > 0 && !isLast(pages.at(-1)!));
  return pages;
}

/** All items of a list, or the first `limit`. */
export const allItems = async <T>(
  api: Pick<ApiClient, 'call'>,
  request: RequestFor<Page<T>>,
  limit?: number,
): Promise<T[]> => (await allPages(api, request, limit)).flatMap(({ items }) => items);
