export const accessRoles = ['viewer', 'operator', 'renewer'] as const;
export type AccessRole = (typeof accessRoles)[number];

const viewer = ['GET ', 'GET /*'];

/**
 * What each role may call below the path of a tenant. IAM policies and tokens both follow from this. No GET returns values
 * or credentials. An operator cannot restore, because a clone would give the data to the owner of another name.
 *
 * A `*` in an IAM resource crosses slashes, so a route that grants access to data must end in a fixed word, and must not
 * use GET.
 */
const grants: Readonly<Record<AccessRole, readonly string[]>> = {
  viewer,
  operator: [
    ...viewer,
    'PATCH /settings',
    ...[
      ...[
        'pause',
        'resume',
        'hibernate',
        'wake',
        'operations/*/cancel',
        'members/*/replace',
        'members/*/trust',
      ],
      ...['recovery/approve', 'losses/acknowledge', 'backups', 'backups/*/keep', 'drill'],
      ...['ca/rotate', 'credentials/withdraw', 'credentials/dismiss'],
    ].map((path) => `POST /${path}`),
  ],
  renewer: ['GET', 'POST', 'PUT'].map((method) => `${method} /credentials/users/{user}/certificate`),
};

/** They show all tenants. IAM cannot filter a response, so only a role for all tenants includes them. */
const fleetPaths = ['/v1/tenants', '/v1/availability', '/v1/usage', '/v1/fleet', '/v1/fleet/*', '/v1/teams*'];

/** A dry run can name any tenant in its body, and shows no more than the lists do. */
const fleetDryRuns = ['POST/v1/dry-run', 'POST/v1/teams/*/dry-run'];

export interface RoleScope {
  /** Names, prefixes such as `team-*`, or `*`. */
  readonly tenants: readonly string[];
  /** The etcd users of a renewer, as `userSegment` writes them. */
  readonly users?: readonly string[];
}

/** The ends of the role's IAM resources, such as `GET/v1/tenants/acme`. */
export function resourcesOfRole(role: AccessRole, { tenants, users = [] }: RoleScope): string[] {
  const shared =
    role === 'renewer'
      ? []
      : ['/v1/versions', '/v1/openapi.json', ...(tenants.includes('*') ? fleetPaths : [])];
  const own = tenants
    .flatMap((tenant) => grants[role].map((grant) => grant.replace(' ', `/v1/tenants/${tenant}`)))
    .flatMap((resource) =>
      role === 'renewer' ? users.map((user) => resource.replace('{user}', user)) : resource,
    );
  const dryRuns = role !== 'renewer' && tenants.includes('*') ? fleetDryRuns : [];
  return [...new Set([...shared.map((path) => `GET${path}`), ...dryRuns, ...own])];
}

/** Whether the role includes a request for some tenant. */
export const roleIncludes = (
  role: AccessRole,
  method: string,
  path: string,
  users: readonly string[],
): boolean =>
  resourcesOfRole(role, { tenants: ['*'], users }).some((resource) =>
    new RegExp(`^${resource.replaceAll('.', '\\.').replaceAll('*', '.*')}$`).test(`${method}${path}`),
  );
