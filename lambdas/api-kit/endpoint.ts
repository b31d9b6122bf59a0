import * as z from 'zod';
import type { RouteAccess } from '../../contracts/api/access/route-access.ts';
import type { FieldProblem } from '../../contracts/lib/errors.ts';
import type { Caller } from './caller.ts';
import type { ApiDeps } from './deps.ts';
import type { Answer } from './idempotency.ts';
import { tenantParams } from './schemas.ts';

export interface Context {
  readonly deps: ApiDeps;
  readonly caller: Caller;
  /** The same for all attempts of a request with an Idempotency-Key. Absent without one. */
  readonly requestKey?: string;
}

export interface BodyReader<B> {
  /** For the OpenAPI document. */
  readonly schema: z.ZodType;
  /** Whether a request without body means `{}`. */
  readonly optional?: boolean;
  /** Finds all problems. `value` is used only when there are none. */
  readonly read: (raw: unknown, deps: ApiDeps) => { value: B; problems: readonly FieldProblem[] };
}

interface TeamRoute {
  readonly operationId: string;
  /** With a summary, the route is derived below `/v1/teams/{team}`. Without one, it has its own declaration. */
  readonly summary?: string;
}

/**
 * One route: its access, its input, its responses and its handler. The OpenAPI document is generated from these
 * definitions. `@hono/zod-openapi` is not used, because it inlines every schema and stops validating at the first invalid
 * part of a request.
 */
export interface Endpoint<P = unknown, Q = unknown, B = unknown> {
  readonly method: 'get' | 'put' | 'patch' | 'post' | 'delete';
  /** With parameters in braces, e.g. `/v1/tenants/{tenantId}`. */
  readonly path: string;
  readonly operationId: string;
  /** In the OpenAPI document and the typed client. @default the `operationId` with `Request` or `Response` */
  readonly schemaNames?: { readonly request?: string; readonly response?: string };
  readonly access: RouteAccess<TeamRoute>;
  readonly summary: string;
  readonly description?: string;
  readonly params: z.ZodType<P>;
  readonly query: z.ZodType<Q>;
  readonly body?: BodyReader<B>;
  /** Success responses by status. */
  readonly answers: Readonly<Record<number, { description: string; schema: z.ZodType }>>;
  /** Error statuses specific to this route, in addition to those of every route. */
  readonly refusals: readonly number[];
  /** A route that needs a body, but only reads. Not even its response is stored. */
  readonly changesNothing?: true;
  /** A request whose response contained a secret is refused when it is repeated. Other routes run it again. */
  readonly issuesSecretOnce?: true;
  /** For a route that would refuse a retry: the response if an earlier attempt has started the work (earlier-attempt.ts). */
  resume?(input: { params: P; query: Q; body: B }, context: Context): Promise<Answer | undefined>;
  handle(input: { params: P; query: Q; body: B }, context: Context): Promise<Answer>;
}

type WithTenant = `${string}{tenantId}${string}`;

/** Without `params`, the path's only parameter is its tenant, if it has one. Without `query`, the route takes none. */
type Declaration<Path extends string, P, Q, B> = Omit<Endpoint<P, Q, B>, 'params' | 'query'> &
  Partial<Pick<Endpoint<P, Q, B>, 'params' | 'query'>> & { readonly path: Path };

/** Checks the types of one endpoint against each other. The list of all endpoints holds them without these types. */
export function endpoint<
  Path extends string,
  P = Path extends WithTenant ? { tenantId: string } : unknown,
  Q = unknown,
  B = undefined,
>(definition: Declaration<Path, P, Q, B>): Endpoint {
  const none = z.strictObject({});
  const params = definition.path.includes('{tenantId}') ? tenantParams : none;
  return { params, query: none, ...definition } as unknown as Endpoint;
}
