import pMap, { pMapSkip } from 'p-map';
import type { Exchange, Reply } from '../lambdas/api-client/client.ts';
import { routes } from '../lambdas/api-client/generated/routes.ts';
import type { ApiRequest } from '../lambdas/api-client/request.ts';

/** A team's role may call these only below the path of its team. */
const scoped = /^(GET \/v1\/(tenants|availability|teams)|POST \/v1\/(tenants|lives\/[^/]+)\/[^/]+\/restore)$/;

/** Each team takes a request, and API Gateway admits 100 a second from all callers together. */
const mostTeamsTried = 50;
const triedAtOnce = 10;

/** API Gateway has refused the request. The API's own refusals have other codes. */
const isForbidden = (error: unknown): boolean => (error as { code?: string }).code === 'forbidden';

/** What a search has found out about the caller's role. */
export type TeamSearch =
  | { readonly kind: 'one'; readonly team: string }
  /** The role covers several teams, or the deployment has too many to try. */
  | { readonly kind: 'ambiguous' }
  | { readonly kind: 'none' };

/** Sends lists and restores to the routes of the caller's team. It remembers that team, so keep one for each caller. */
export class TeamScope {
  readonly given: string | undefined;
  #found: TeamSearch | undefined;
  /** By the path of a list that IAM has refused: the team whose route has answered instead. */
  readonly #answeredBy = new Map<string, string>();

  /** @param team without it, the team is looked for when IAM refuses a request */
  constructor(team?: string) {
    this.given = team?.trim() || undefined;
  }

  /** The team that the list of tenants was limited to, if any. */
  get listed(): string | undefined {
    return this.#teamFor(routes.listTenants.path);
  }

  #teamFor(path: string): string | undefined {
    return this.given ?? this.#answeredBy.get(path);
  }

  /** @param probe sends the requests of the search for the team */
  around(exchange: Exchange, probe = exchange): Exchange {
    return (request) => {
      if (!scoped.test(`${request.method} ${request.path}`)) return exchange(request);
      const team = this.#teamFor(request.path);
      if (team !== undefined) return sendAs(team, request, exchange);
      return exchange(request).catch(async (error: unknown) => {
        const found = isForbidden(error) ? await this.find(probe) : undefined;
        if (found?.kind !== 'one') throw error;
        const reply = await sendAs(found.team, request, exchange);
        if (request.method === 'GET') this.#answeredBy.set(request.path, found.team);
        return reply;
      });
    };
  }

  /** Finds the team whose routes the caller may call. Throws whatever `probe` throws, except for a refusal. */
  async find(probe: Exchange): Promise<TeamSearch> {
    if (this.given !== undefined) return { kind: 'one', team: this.given };
    const found = this.#found ?? (await search(probe));
    // A role that is granted later must work without a restart.
    if (found.kind !== 'none') this.#found = found;
    return found;
  }
}

async function sendAs(team: string, request: ApiRequest, exchange: Exchange): Promise<Reply> {
  const below = `/v1/teams/${encodeURIComponent(team)}`;
  if (request.path !== '/v1/teams')
    return exchange({ ...request, path: below + request.path.slice('/v1'.length) });
  const { status, body } = await exchange({ ...request, path: below });
  return { status, body: { items: [body] } };
}

async function search(probe: Exchange): Promise<TeamSearch> {
  const ask = (request: ApiRequest) =>
    probe(request).catch((error: unknown) => {
      // A team may have been removed since the list was read.
      if (isForbidden(error) || (error as { code?: string }).code === 'not-found') return undefined;
      throw error;
    });
  const { items: names = [] } = ((await ask(routes.listTeamNames()))?.body ?? {}) as { items?: string[] };
  if (names.length > mostTeamsTried) return { kind: 'ambiguous' };
  const isAllowed = async (team: string) =>
    (await ask(routes.listTeamTenants({ team, query: { limit: '1' } }))) ? team : pMapSkip;
  const allowed = await pMap(names, isAllowed, { concurrency: triedAtOnce });
  if (allowed.length > 1) return { kind: 'ambiguous' };
  return allowed[0] === undefined ? { kind: 'none' } : { kind: 'one', team: allowed[0] };
}
