import { BlockList, isIPv4 } from 'node:net';
import { roleIncludes } from '../../contracts/api/access/roles.ts';
import { accessRoles } from '../../contracts/api/access/route-access.ts';
import { userOfSegment } from '../features/2-records/certificates/client-user.ts';
import type { Caller, CallerAuthority } from './caller.ts';
import type { Endpoint } from './endpoint.ts';
import { ApiError } from './problem.ts';
import { requireOfTeam } from './team-scope.ts';

type Reach = Pick<Caller, 'authority' | 'team'>;

/**
 * Access to the backups of deleted tenants needs a separate permission. These routes are outside the tenant's path, so
 * an IAM policy for that path does not include them, and a token needs an additional scope.
 */
const deletedTenantsPath = /\/lives(\/|$)/;

/**
 * Checks that the caller may use this route, before any part of the request is read. `withinTeam` checks the routes of a
 * team.
 * @throws ApiError `not-allowed`
 */
export function requireAuthority(
  { authority }: Caller,
  route: Pick<Endpoint, 'method' | 'path' | 'access'>,
  tenantId: string | undefined,
): void {
  if (authority.kind === 'all') return;
  const name = `${route.method.toUpperCase()} ${route.path}`;
  if (deletedTenantsPath.test(route.path) && !authority.lives) {
    throw new ApiError(
      'not-allowed',
      `${name} gives access to deleted tenants, whose names may have been reused. It requires a token with the scope "${authority.rule.livesScope}".`,
    );
  }
  const { scope } = route.access;
  if (scope === 'tenant' || scope === 'tenant-and-clone')
    requireTenantAuthority({ authority }, tenantId ?? '');
  if (scope !== 'deployment') return;
  throw new ApiError(
    'not-allowed',
    `${name} applies to all tenants and requires a token with the scope "${authority.rule.adminScope}".`,
  );
}

/** @throws ApiError `not-allowed` */
export function requireTenantAuthority({ authority, team }: Reach, tenantId: string): void {
  if (team !== undefined) requireOfTeam(team, tenantId);
  if (holds(authority, tenantId)) return;
  const { tenants, rule } = authority as Extract<CallerAuthority, { kind: 'tenants' }>;
  const over = tenants.length === 0 ? 'no tenant' : tenants.slice(0, 20).join(', ');
  throw new ApiError(
    'not-allowed',
    `Your token grants access to ${over}, but not to "${tenantId}". Use a token that lists it in the claim "${rule.tenantsClaim}" or has the scope "${rule.adminScope}".`,
  );
}

/** @throws ApiError `not-allowed` */
export function requireRole({ limit }: Caller, method: string, path: string, user: string | undefined): void {
  if (limit === undefined || limit.roles.some((role) => roleIncludes(role, method, path, limit.users)))
    return;
  const { roleScopePrefix, usersClaim } = limit.rule;
  const users = user !== undefined && userOfSegment(user) ? [user] : [];
  const role = accessRoles.find((each) => roleIncludes(each, method, path, users));
  const needed =
    role === undefined
      ? `with the scope "${roleScopePrefix}owner" instead`
      : `with the scope "${roleScopePrefix}${role}"${role === 'renewer' ? ` and this user in the claim "${usersClaim}"` : ''}`;
  throw new ApiError(
    'not-allowed',
    `Your token is limited to the role ${limit.roles.join(' and ')}. ${method} ${path} requires a token ${needed}.`,
  );
}

/**
 * An HTTP API has no resource policy, so the function checks the address. `sourceIp` is that of the TCP connection to the
 * gateway, which no header changes (API Gateway developer guide, "Customize HTTP API access logs").
 * @throws ApiError `not-allowed`
 */
export function requireAllowedAddress(environment: unknown, cidrs: readonly string[] = []): void {
  if (cidrs.length === 0) return;
  const event = (environment as { event?: { requestContext?: { http?: { sourceIp?: string } } } } | undefined)
    ?.event;
  const address = event?.requestContext?.http?.sourceIp ?? 'unknown';
  const allowed = new BlockList();
  for (const [network, bits] of cidrs.map((cidr) => cidr.split('/')))
    allowed.addSubnet(network!, Number(bits));
  if (isIPv4(address) && allowed.check(address)) return;
  throw new ApiError(
    'not-allowed',
    `Your address (${address}) may not call this API. Add it to the deployment's setting apiAllowedCidrs.`,
  );
}

/**
 * A REST API replaces the method with this header (API Gateway developer guide, "Amazon API Gateway important notes"), and
 * no source says which of the two methods IAM authorizes. Roles differ by method.
 * @throws ApiError `invalid-request`
 */
export function requireNoMethodOverride(headers: Headers): void {
  if (!headers.has('x-http-method-override')) return;
  throw new ApiError(
    'invalid-request',
    'This API does not support the header X-HTTP-Method-Override. Send the request with the method itself.',
  );
}

/** Which tenants a list may show to the caller; undefined for all of them. */
export function filterFor({ authority, team }: Reach): ((tenantId: string) => boolean) | undefined {
  if (authority.kind === 'all' && team === undefined) return undefined;
  return (tenantId) => tenantId.startsWith(team?.prefix ?? '') && holds(authority, tenantId);
}

export function holds(authority: CallerAuthority, tenantId: string): boolean {
  if (authority.kind === 'all') return true;
  return authority.tenants.some((allowed) =>
    allowed.endsWith('*') ? tenantId.startsWith(allowed.slice(0, -1)) : allowed === tenantId,
  );
}

/**
 * IAM and this function must interpret the path in the same way. URL parsers read `/a/../b` as `/b` and `%67` as `g`,
 * but the authorizer compares the raw text. A permission for `/v1/tenants/acme/*` would therefore reach every other
 * tenant through `acme/../`, and a Deny on `globex` would not stop `%67lobex`. No path of this API needs an encoded
 * character.
 *
 * On AWS, an HTTP API decodes `rawPath` before the function sees it (honojs/hono#2156). This check then rejects only
 * paths that are still irregular after decoding, which is why docs/reference/api.md grants access with Allow
 * statements, and denies `ambiguousArns`. The private REST API passes `path` still encoded (captures in
 * hotsock/voker#8), and again with the stage in `requestContext.path`.
 * @throws ApiError `invalid-request`
 */
export function requirePlainPath(environment: unknown): void {
  const { event } = (environment ?? {}) as { event?: EventPaths };
  const paths = [event?.rawPath, event?.path, event?.requestContext?.path];
  if (paths.every((path) => typeof path !== 'string' || isPlain(path))) return;
  throw new ApiError(
    'invalid-request',
    'The request path is not in its plain form. Use only letters, digits, "-", "_" and ".", with no ' +
      'percent-encoding, no trailing slash, and no empty, "." or ".." segments.',
  );
}

interface EventPaths {
  readonly rawPath?: unknown;
  readonly path?: unknown;
  readonly requestContext?: { readonly path?: unknown };
}

const isPlain = (path: string): boolean =>
  path
    .split('/')
    .slice(1)
    .every((segment) => /^[A-Za-z0-9._-]+$/.test(segment) && segment !== '.' && segment !== '..');
