import * as z from 'zod';
import type { Endpoint } from '../../../api-kit/endpoint.ts';

/** The same route below the path of a team, where `withinTeam` confines its caller, if its `access` asks for one. */
export function teamRouteOf(original: Endpoint): Endpoint[] {
  const { access, method, path, operationId, params, refusals } = original;
  if (!('forTeam' in access) || access.forTeam.summary === undefined) return [];
  // Viewers have every GET below their team.
  const role = method === 'get' ? 'viewer' : access.role;
  return [
    {
      ...original,
      ...access.forTeam,
      path: path.replace('/v1/', '/v1/teams/{team}/'),
      access: access.scope === 'filtered' ? { role, scope: 'team' } : { role, scope: 'tenant' },
      description: `Like \`${operationId}\`, but limited to the tenants whose names begin with the team's prefix.`,
      params: z.strictObject({ team: z.string(), ...(params as z.ZodObject).shape }),
      refusals: [...new Set([...refusals, 404])],
    },
  ];
}
