import { shown } from '../../contracts/api/plain-text.ts';
import { NotFoundError } from '../../contracts/lib/errors.ts';
import type { Team } from '../model/team.ts';
import type { Caller } from './caller.ts';
import { ApiError } from './problem.ts';

/**
 * Confines a request below `/v1/teams/{team}` to that team's tenants. With IAM, the function cannot see the caller's
 * policy, and a policy can name only the method and the path (API Gateway developer guide, "Control access for invoking an
 * API"). So the path names the team, IAM decides who may use that path, and the function enforces the team's prefix.
 * @throws NotFoundError, or ApiError `not-allowed` for another team's tenant or token
 */
export function withinTeam(
  caller: Caller,
  teams: readonly Team[] | undefined,
  params: { readonly team?: string; readonly tenantId?: string },
): Caller {
  if (params.team === undefined) return caller;
  const name = shown(params.team).slice(0, 64);
  const team = teams?.find((each) => each.name === params.team);
  if (params.tenantId === undefined && !coversTeam(caller, team))
    throw new ApiError(
      'not-allowed',
      `Your token does not cover a team "${name}". Its list of tenants must have the team's prefix, followed by "*".`,
    );
  if (team === undefined)
    throw new NotFoundError(`There is no team "${name}" in the deployment's setting teams.`);
  if (params.tenantId !== undefined) requireOfTeam(team, params.tenantId);
  return { ...caller, team };
}

/** Whether the caller may see the whole team. A token needs access to every name of the prefix. */
export const coversTeam = ({ authority }: Caller, team: Team | undefined): boolean =>
  authority.kind === 'all' ||
  authority.tenants.some((entry) => entry.endsWith('*') && team?.prefix.startsWith(entry.slice(0, -1)));

/** The answer is the same whether or not the tenant exists. @throws ApiError `not-allowed` */
export function requireOfTeam({ name, prefix }: Team, tenantId: string): void {
  if (tenantId.startsWith(prefix)) return;
  throw new ApiError(
    'not-allowed',
    `Team ${name} cannot use the name "${shown(tenantId).slice(0, 64)}". The names of its tenants begin with "${prefix}".`,
  );
}
