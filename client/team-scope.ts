import { describedRoutes } from '../contracts/api/access/roles.ts';
import type { Exchange } from './api/client.ts';

const scoped = describedRoutes
  .filter((route) => 'forTeam' in route)
  .map(({ method, path }) => new RegExp(`^${method} ${path.replaceAll(/\{\w+\}/g, '[^/]+')}$`));

/** Whether a team's role may send the request only below the path of its team. */
export const isTeamScoped = (method: string, path: string): boolean =>
  scoped.some((route) => route.test(`${method} ${path}`));

/** Sends lists, dry runs and restores to the routes of the team, if there is one. */
export function asTeam(team: string | undefined, exchange: Exchange): Exchange {
  if (team === undefined) return exchange;
  const below = `/v1/teams/${encodeURIComponent(team)}`;
  return async (request) => {
    if (!isTeamScoped(request.method, request.path)) return exchange(request);
    if (request.path !== '/v1/teams')
      return exchange({ ...request, path: below + request.path.slice('/v1'.length) });
    const { status, body } = await exchange({ ...request, path: below });
    return { status, body: { items: [body] } };
  };
}
