import { describedRoutes, resourcesOfRole } from '../../contracts/api/access/roles.ts';

/** An owner also creates, restores and deletes the team's tenants, and has access to their data. */
export const teamRoles = ['owner', 'operator', 'viewer'] as const;
export type TeamRole = (typeof teamRoles)[number];

export interface TeamNames {
  readonly name: string;
  readonly prefix: string;
}

/**
 * The rest of the path of each POST below `start` that keeps to one tenant or team. They are listed, because a Deny of the
 * others would also override the caller's other policies.
 */
const postsBelow = (start: string, role?: 'viewer' | 'owner'): string[] =>
  describedRoutes
    .filter(
      ({ method, path, scope }) =>
        method === 'POST' && path.startsWith(start) && ['tenant', 'team'].includes(scope),
    )
    .filter((route) => role === undefined || route.role === role)
    .map(({ path }) => path.slice(start.length));

/** One pattern for all paths with the same first word, because the size of a policy is limited. */
function byFirstWord(paths: readonly string[]): string[] {
  const words = [...new Set(paths.map((path) => path.split('/')[0]!))];
  const parents = words.filter((word) => paths.some((path) => path.startsWith(`${word}/`)));
  return [
    ...words.filter((word) => !parents.includes(word)),
    ...parents.filter((word) => paths.includes(word)).map((word) => `${word}*`),
    ...parents.filter((word) => !paths.includes(word)).map((word) => `${word}/*`),
  ];
}

/** The ends of the IAM resources of a team's role. They include no route that can show another team's tenant. */
export function resourcesOfTeam(role: TeamRole, { name, prefix }: TeamNames): string[] {
  const team = `/v1/teams/${name}`;
  const teamPosts = (of: 'viewer' | 'owner') =>
    postsBelow('/v1/teams/{team}/', of).map((path) => `POST${team}/${path.replace(/.*\}/, '*')}`);
  const reports = [`GET${team}`, `GET${team}/*`, ...teamPosts('viewer')];
  if (role !== 'owner') return [...reports, ...resourcesOfRole(role, { tenants: [`${prefix}*`] })];
  const [tenants, deleted] = [`/v1/tenants/${prefix}*`, `/v1/lives/${prefix}*`];
  const resources = [
    ...reports,
    ...resourcesOfRole('viewer', { tenants: [] }),
    ...['GET', 'PUT', 'PATCH', 'DELETE'].map((method) => `${method}${tenants}`),
    ...byFirstWord(postsBelow('/v1/tenants/{tenantId}/')).map((path) => `POST${tenants}/${path}`),
    `GET${deleted}`,
    ...postsBelow('/v1/lives/{tenantId}/{lifeId}/').map(
      (path) => `POST${deleted}/${path.replace(/\{.*/, '*')}`,
    ),
    ...teamPosts('owner'),
  ];
  return [...new Set(resources)];
}
