// `etcd-nanny/client`. Everything that this file exports is a promise: see docs/guides/typed-client.md.
import { defaultProvider } from '@aws-sdk/credential-provider-node';
import { type ApiClient, createClient } from './api/client.ts';
import { withQuery } from './api/request.ts';
import { type Authorize, withToken } from './api/send.ts';
import { withSignature } from './api/sign.ts';
import { callRules, checkOptions, clientRules, listRules, waitRules } from './check-options.ts';
import { checkedRequest, shapeOf } from './checked-request.ts';
import { deadlineIn, exchange, type Limits, type Target } from './exchange.ts';
import type { Calls, Lists, Schemas } from './generated/calls.ts';
import { NannyError, type UnreadableTenant } from './nanny-error.ts';
import type { CallOptions, ListOptions, NannyClientOptions, WaitOptions } from './options.ts';
import { inAnyRole } from './roles.ts';
import { asTeam } from './team-scope.ts';
import { pollOperation } from './wait.ts';

export { createKeyRequest, type KeyRequest } from './key-request.ts';
export type {
  CallOptions,
  Calls,
  ListOptions,
  Lists,
  NannyClientOptions,
  Schemas,
  UnreadableTenant,
  WaitOptions,
};
export { NannyError };

type Arguments<Name extends keyof Calls, Options> =
  Record<never, never> extends Calls[Name]['input']
    ? [input?: Calls[Name]['input'], options?: Options]
    : [input: Calls[Name]['input'], options?: Options];
type ConnectionInput = Calls['getConnection']['input'];
type TextFormat = Exclude<NonNullable<ConnectionInput['query']>['format'], 'json' | undefined>;
type Operation = Schemas['Operation'];
type Page = Record<string, unknown> & { cursor?: string; unreadable?: UnreadableTenant[] };

/** Every method throws a TypeError for input that it cannot send as written, and otherwise a NannyError. */
export class NannyClient {
  private readonly target: Target;
  private readonly team: string | undefined;
  private readonly defaults: { readonly timeoutSeconds: number; readonly maxAttempts: number };

  constructor(options: NannyClientOptions) {
    checkOptions('NannyClient', options, clientRules);
    const baseUrl = String(options.url).trim().replace(/\/+$/, '');
    if (!/^https?:/.test(baseUrl) || !URL.canParse(baseUrl))
      throw new TypeError(`The url must be the output ApiUrl of the control-plane stack, not "${baseUrl}".`);
    this.target = { baseUrl, authorize: authorizerOf(options) };
    this.team = options.team?.trim() || undefined;
    this.defaults = { timeoutSeconds: options.timeoutSeconds ?? 120, maxAttempts: options.maxAttempts ?? 4 };
  }

  /** Gets the configuration of a client, as text in that client's format. */
  call(
    name: 'getConnection',
    input: ConnectionInput & { query: { format: TextFormat } },
    options?: CallOptions,
  ): Promise<string>;
  /** Calls a route by its `operationId`, and retries transient failures. */
  call<Name extends keyof Calls>(
    name: Name,
    ...rest: Arguments<Name, CallOptions>
  ): Promise<Calls[Name]['output']>;
  async call(name: keyof Calls, input?: unknown, options: CallOptions = {}): Promise<unknown> {
    const request = checkedRequest(name, input);
    checkOptions('call', options, callRules);
    return this.within(this.limitsOf(options)).call(request);
  }

  /** Yields the items of all pages of a list. If tenants are unreadable, it throws after the last item. */
  async *list<Name extends keyof Lists>(
    name: Name,
    ...[input, options = {}]: Arguments<Name, ListOptions>
  ): AsyncGenerator<Lists[Name]> {
    const { items } = shapeOf(name);
    if (items === undefined) throw new TypeError(`${name} returns no list. Use call('${name}').`);
    const request = checkedRequest(name, input);
    checkOptions('list', options, listRules);
    const ofWholeList = options.timeoutSeconds === undefined ? undefined : this.limitsOf(options);
    const unreadable: UnreadableTenant[] = [];
    const { onUnreadable = (tenant) => unreadable.push(tenant) } = options;
    let cursor = request.query?.cursor;
    do {
      const limits = ofWholeList ?? this.limitsOf(options);
      const page = (await this.within(limits).call(withQuery(request, { cursor }))) as Page;
      for (const tenant of page.unreadable ?? []) await onUnreadable(tenant);
      yield* page[items] as Lists[Name][];
      cursor = page.cursor;
    } while (cursor);
    if (unreadable.length > 0) throw incomplete(name, unreadable);
  }

  /** Waits until an operation has succeeded, also through an outage of the API. It continues after a timeout. */
  async waitFor(operation: Operation, options: WaitOptions = {}): Promise<Operation> {
    checkOptions('waitFor', options, waitRules);
    // A request without a change may return one that is not stored.
    if (operation?.state === 'succeeded') return operation;
    if (!operation?.operationId) throw new TypeError('waitFor needs the field `operation` of a response.');
    const { tenantId, operationId } = operation;
    const read = (limits: CallOptions) => this.call('getOperation', { tenantId, operationId }, limits);
    return pollOperation(read, operation, options);
  }

  private within(limits: Limits): ApiClient {
    const inRole = inAnyRole((request) => exchange(this.target, request, limits));
    return createClient(asTeam(this.team, inRole));
  }

  private limitsOf({ signal, idempotencyKey, timeoutSeconds, maxAttempts }: CallOptions): Limits {
    return {
      signal,
      idempotencyKey,
      endsAt: deadlineIn(timeoutSeconds ?? this.defaults.timeoutSeconds),
      maxAttempts: maxAttempts ?? this.defaults.maxAttempts,
    };
  }
}

function incomplete(name: string, unreadable: readonly UnreadableTenant[]): NannyError {
  const names = unreadable.map(({ tenantId }) => tenantId).join(', ');
  return new NannyError(
    'unreadable-tenants',
    `${name} lacks tenants that exist but cannot be read: ${names}. To handle them, set the option onUnreadable.`,
    { unreadable },
  );
}

function authorizerOf({
  url,
  token,
  credentials,
  region = /\.execute-api\.([a-z0-9-]+)\./.exec(url)?.[1],
}: NannyClientOptions): Authorize {
  if (token !== undefined)
    return async (request) => withToken(typeof token === 'string' ? token : await token())(request);
  if (!region) throw new TypeError(`The AWS Region does not follow from ${url}. Set the option region.`);
  return withSignature(region, credentials ?? defaultProvider(), () => new Date());
}
