import * as z from 'zod';
import { type AccessRole, accessRoles } from '../../contracts/api/access/route-access.ts';
import { userSegment } from '../../contracts/api/access/user-segment.ts';
import { shown } from '../../contracts/api/plain-text.ts';
import { parseJson } from '../../contracts/lib/parse-json.ts';
import { clientUserSchema } from '../../contracts/spec/users.ts';
import type { Team } from '../model/team.ts';
import type { Authority } from './authority.ts';
import { ApiError } from './problem.ts';

const requestId = z.string().min(1);
const signer = z.object({ userArn: z.string().min(1) });
/** The request context after IAM has admitted the request: of the HTTP API, or of the private REST API. */
const iamSchema = z.union([
  z
    .object({ requestId, authorizer: z.object({ iam: signer }) })
    .transform(({ requestId, authorizer }) => ({ requestId, identity: authorizer.iam })),
  z.object({ requestId, identity: signer }),
]);
/** The same for the JWT authorizer, which converts claims to text: the list `["a","b"]` becomes `[a b]`. */
const jwtSchema = z.object({
  requestId,
  authorizer: z.object({ jwt: z.object({ claims: z.record(z.string(), z.unknown()) }) }),
});

export interface Caller {
  /** The caller: the ARN of the principal that signed, or `<issuer>#<subject>` of a token. */
  readonly arn: string;
  readonly requestId: string;
  /** The tenants that the caller may access, as far as this function enforces it. */
  readonly authority: CallerAuthority;
  /** Set if the path names a team. The request then reaches only that team's tenants. */
  readonly team?: Team;
  /** Set if the token has the scope of a role. It may then do only what its roles include. */
  readonly limit?: {
    readonly roles: readonly AccessRole[];
    readonly users: readonly string[];
    readonly rule: TokenRule;
  };
}

export type CallerAuthority =
  /** IAM has authorized the path, or the token grants access to everything. */
  | { readonly kind: 'all' }
  /** Ids of tenants; `abc*` stands for all ids that begin with `abc`. */
  | {
      readonly kind: 'tenants';
      readonly tenants: readonly string[];
      /** Whether the caller may also reach the backups of deleted tenants of these names. */
      readonly lives: boolean;
      readonly rule: TokenRule;
    };
type TokenRule = Extract<Authority, { kind: 'jwt' }>;

/**
 * Trusts only the authorizer that the deployment is configured with, and ignores the claims of any other.
 * @param environment hono's environment: the Lambda event
 * @throws ApiError `unauthenticated` if that authorizer identifies no caller; the API serves no anonymous requests
 */
export function callerOf(environment: unknown, authority: Authority): Caller {
  const context = (environment as { event?: { requestContext?: unknown } } | undefined)?.event
    ?.requestContext;
  if (authority.kind === 'iam') {
    const parsed = iamSchema.safeParse(context);
    if (!parsed.success) {
      throw new ApiError(
        'unauthenticated',
        'The request is not signed. Sign it with SigV4 (service execute-api).',
      );
    }
    const { requestId, identity } = parsed.data;
    return { arn: identity.userArn, requestId, authority: { kind: 'all' } };
  }
  const parsed = jwtSchema.safeParse(context);
  const claims = parsed.data?.authorizer.jwt.claims ?? {};
  if (!parsed.success || typeof claims.sub !== 'string' || claims.sub === '') {
    throw new ApiError(
      'unauthenticated',
      'The request has no token that identifies the caller. Send "Authorization: Bearer <token>" with a token that has the claim "sub".',
    );
  }
  const arn = `${String(claims.iss)}#${claims.sub}`;
  // Operations and timelines show the caller, so control characters are refused.
  if (shown(arn) !== arn) {
    throw new ApiError('unauthenticated', 'The claim "sub" or "iss" of the token has control characters.');
  }
  return {
    arn,
    requestId: parsed.data.requestId,
    authority: authorityOf(claims, authority),
    ...limitOf(claims, authority),
  };
}

/** For the log: null if the request identifies no caller. */
export function nameOfCaller(environment: unknown, authority: Authority): string | null {
  try {
    return callerOf(environment, authority).arn;
  } catch {
    return null;
  }
}

/**
 * A tenant id, or an id prefix followed by `*`. A bare `*` is rejected, because a claim template produces it when a
 * team name is empty.
 */
const isPattern = (entry: string): boolean => /^[a-z][a-z0-9-]*\*?$/.test(entry);

const scopesOf = ({ scope, scp }: Readonly<Record<string, unknown>>): string[] => [
  ...entries(scope),
  ...entries(scp),
];

function limitOf(claims: Readonly<Record<string, unknown>>, rule: TokenRule): Pick<Caller, 'limit'> {
  // A deployment may have given one of these names to a scope of an earlier release.
  const scopes = scopesOf(claims).filter((scope) => scope !== rule.adminScope && scope !== rule.livesScope);
  const roles = accessRoles.filter((role) => scopes.includes(`${rule.roleScopePrefix}${role}`));
  const roleScopes = accessRoles.map((role) => `${rule.roleScopePrefix}${role}`);
  requireKnownScopes(
    scopesOf(claims),
    [...roleScopes, `${rule.roleScopePrefix}owner`, rule.adminScope],
    rule,
  );
  const users = entries(claims[rule.usersClaim]).filter((user) => clientUserSchema.safeParse(user).success);
  return roles.length === 0 ? {} : { limit: { roles, users: users.map(userSegment), rule } };
}

/** A missing or mistyped role must not leave the token unlimited. @throws ApiError `not-allowed` */
function requireKnownScopes(scopes: readonly string[], roleScopes: readonly string[], rule: TokenRule): void {
  const isOurs = (scope: string) =>
    ` ${scope}`.toLowerCase().includes(` ${rule.roleScopePrefix}`.toLowerCase());
  const unknown = scopes.find((scope) => isOurs(scope) && ![...roleScopes, rule.livesScope].includes(scope));
  const advice = `Use one of: ${roleScopes.join(', ')}.`;
  if (unknown !== undefined)
    throw new ApiError('not-allowed', `Your token has the unknown scope "${shown(unknown)}". ${advice}`);
  if (!scopes.some((scope) => roleScopes.includes(scope)))
    throw new ApiError('not-allowed', `Your token has no role. It needs the scope of one. ${advice}`);
}

function authorityOf(claims: Readonly<Record<string, unknown>>, rule: TokenRule): CallerAuthority {
  const scopes = scopesOf(claims);
  if (scopes.includes(rule.adminScope)) return { kind: 'all' };
  const tenants = entries(claims[rule.tenantsClaim]).filter(isPattern);
  return { kind: 'tenants', tenants, lives: scopes.includes(rule.livesScope), rule };
}

/**
 * Accepts an array, `["a","b"]`, `a,b`, `a b` or `[a b]`, because issuers and gateways use all of these forms. Each
 * claim has a single separator: `a,b c` has the entries `a` and `b c`.
 */
function entries(claim: unknown): string[] {
  if (Array.isArray(claim)) return claim.filter((entry) => typeof entry === 'string');
  if (typeof claim !== 'string') return [];
  const text = claim.trim();
  if (text.startsWith('["')) return entries(parseJson(text));
  const inner = /^\[(.*)\]$/s.exec(text)?.[1] ?? text;
  return inner.split(inner.includes(',') ? /\s*,\s*/ : /\s+/).filter((entry) => entry !== '');
}

/** For responses to requests whose caller is unknown. */
export function requestIdOf(environment: unknown): string {
  const parsed = z
    .object({ event: z.object({ requestContext: z.object({ requestId: z.string() }) }) })
    .safeParse(environment);
  return parsed.success ? parsed.data.event.requestContext.requestId : 'unknown';
}
