import { routeTable } from './generated/routes.ts';
import type { AccessRole, DescribedRoute } from './route-access.ts';

export interface RoleScope {
  /** Names, prefixes such as `team-*`, or `*`. */
  readonly tenants: readonly string[];
  /** The etcd users of a renewer, as `userSegment` writes them. */
  readonly users?: readonly string[];
}

export const describedRoutes: readonly DescribedRoute[] = routeTable;

const matches = (resource: string, request: string): boolean =>
  new RegExp(`^${resource.replaceAll('.', '\\.').replaceAll('*', '.*')}$`).test(request);

const routesOf = (role: AccessRole, ...scopes: DescribedRoute['scope'][]): string[] =>
  describedRoutes
    .filter((route) => route.role === role && scopes.includes(route.scope))
    .map(({ method, path }) => method + path);

/** A parameter without a value becomes `*`. */
const fill = (route: string, values: Readonly<Record<string, string>> = {}): string =>
  route.replaceAll(/\{(\w+)\}/g, (_, name: string) => values[name] ?? '*');

/** Wildcards keep a policy short, and give it the reads that later releases add. */
function withWildcards(routes: readonly string[], wildcards: readonly string[]): string[] {
  const others = routes.filter((route) => !wildcards.some((wildcard) => matches(wildcard, route)));
  const reads = others.filter((route) => route.startsWith('GET'));
  return [...reads, ...wildcards, ...others.filter((route) => !reads.includes(route))];
}

/** The ends of the role's IAM resources, such as `GET/v1/tenants/acme`. The roles of tokens follow from them too. */
export function resourcesOfRole(role: AccessRole, { tenants, users = [] }: RoleScope): string[] {
  if (role === 'renewer') {
    const ofTenant = (tenantId: string) =>
      routesOf(role, 'tenant').flatMap((route) => users.map((user) => fill(route, { tenantId, user })));
    return [...new Set(tenants.flatMap(ofTenant))];
  }
  const open = [...routesOf('viewer', 'none'), 'GET/v1/openapi.json'];
  // IAM cannot filter a response or read a body, so only a role for all tenants includes these.
  const fleet = tenants.includes('*')
    ? withWildcards(routesOf('viewer', 'filtered', 'team', 'deployment'), ['GET/v1/fleet/*', 'GET/v1/teams*'])
    : [];
  const own = withWildcards(
    [...routesOf('viewer', 'tenant'), ...routesOf(role, 'tenant')],
    ['GET/v1/tenants/{tenantId}/*'],
  );
  const resources = [
    ...[...open, ...fleet].map((route) => fill(route)),
    ...tenants.flatMap((tenantId) => own.map((route) => fill(route, { tenantId }))),
  ];
  return [...new Set(resources)];
}

/** Whether the role includes a request for some tenant. */
export const roleIncludes = (
  role: AccessRole,
  method: string,
  path: string,
  users: readonly string[],
): boolean =>
  resourcesOfRole(role, { tenants: ['*'], users }).some((resource) => matches(resource, method + path));
