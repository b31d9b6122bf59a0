import { resourcesOfRole } from '../../contracts/api/access/roles.ts';

/** An owner also creates, restores and deletes the team's tenants, and has access to their data. */
export const teamRoles = ['owner', 'operator', 'viewer'] as const;
export type TeamRole = (typeof teamRoles)[number];

export interface TeamNames {
  readonly name: string;
  readonly prefix: string;
}

/**
 * Every POST below a tenant except `restore`, whose body can name any new tenant. They are listed, because a Deny would
 * also override the caller's other policies.
 */
const posts = [
  ...['pause', 'resume', 'hibernate', 'wake', 'drill', 'undo', 'tunnel', 'uploads'],
  ...[
    'backups*',
    'credentials*',
    'operations/*',
    'members/*',
    'migration/*',
    'recovery/*',
    'losses/*',
    'ca/*',
  ],
];

/** The ends of the IAM resources of a team's role. They include no route that can show another team's tenant. */
export function resourcesOfTeam(role: TeamRole, { name, prefix }: TeamNames): string[] {
  const team = `/v1/teams/${name}`;
  const reports = [`GET${team}`, `GET${team}/*`, `POST${team}/dry-run`];
  if (role !== 'owner') return [...reports, ...resourcesOfRole(role, { tenants: [`${prefix}*`] })];
  const [tenants, deleted] = [`/v1/tenants/${prefix}*`, `/v1/lives/${prefix}*`];
  return [
    ...reports,
    ...resourcesOfRole('viewer', { tenants: [] }),
    ...['GET', 'PUT', 'PATCH', 'DELETE'].map((method) => `${method}${tenants}`),
    ...posts.map((path) => `POST${tenants}/${path}`),
    `GET${deleted}`,
    ...['backups/*', 'credentials/download'].map((path) => `POST${deleted}/${path}`),
    `POST${team}/*/restore`,
  ];
}
