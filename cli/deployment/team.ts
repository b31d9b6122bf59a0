import type { ApiClient, Exchange } from '../../client/api/client.ts';
import { type Answer, requestFor } from '../../client/api/request.ts';
import { CliError, UsageError, unlessCliError } from '../system/errors.ts';

type Team = Answer<'Team'>;

/** @param typed the name as the user typed it @throws CliError */
export async function readTeam(api: Pick<ApiClient, 'call'>, typed: string): Promise<Team> {
  const team = typed.trim().toLowerCase();
  if (/^[a-z][a-z0-9-]*$/.test(team)) return api.call('getTeam', { team });
  throw new UsageError(`"${typed}" is not the name of a team. List the teams: nanny teams`);
}

/** The team that lists of tenants are limited to. */
export async function listedTeam(
  api: Pick<ApiClient, 'call'> & { readonly team: string | undefined },
): Promise<Team | undefined> {
  const { team } = api;
  return team === undefined ? undefined : api.call('getTeam', { team });
}

/** A team's list has no other tenants, so it cannot say whether they exist. @throws CliError */
export function requireNamesOf(team: Team | undefined, tenants: readonly { tenantId: string }[]): void {
  if (team === undefined) return;
  const others = tenants.map(({ tenantId }) => tenantId).filter((name) => !name.startsWith(team.prefix));
  if (others.length === 0) return;
  throw new CliError(
    `Nothing was changed. Team ${team.name} can use only names that begin with "${team.prefix}", but not ${others.join(', ')}.`,
    { code: 'not-allowed' },
  );
}

/** The tenant that a request is about. */
export const tenantIn = (path: string): string | undefined =>
  /^\/v1\/(?:teams\/[^/]+\/)?(?:tenants|lives)\/([^/?]+)/.exec(path)?.[1];

/** If IAM refuses a team's role, a wrong NANNY_TEAM or a name outside the prefix is the whole cause. */
export function withTeamAdvice(exchange: Exchange, team: string | undefined): Exchange {
  if (team === undefined) return exchange;
  let known: Team | undefined;

  const causeOf = async (path: string): Promise<string | undefined> => {
    known ??= (await exchange(requestFor('getTeam', { team })).catch(unlessCliError))?.body as
      | Team
      | undefined;
    return known && tenantIn(path)?.startsWith(known.prefix) === false
      ? `You have access to team ${known.name}, which covers only tenants whose names begin with "${known.prefix}".`
      : undefined;
  };

  return async (request) => {
    try {
      return await exchange(request);
    } catch (error) {
      if (!(error instanceof CliError) || error.code !== 'forbidden') throw error;
      const cause = await causeOf(request.path);
      if (known !== undefined && cause === undefined) throw error;
      const unknown = `Your credentials have no access to the team in NANNY_TEAM, "${team}". Check that name, and that you are signed in with the team's role. ${error.message}`;
      throw new CliError(cause ?? unknown, { code: 'forbidden' });
    }
  };
}
