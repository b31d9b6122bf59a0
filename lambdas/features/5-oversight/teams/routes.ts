import * as z from 'zod';
import { pricesAsOf, pricesRegion } from '../../../../contracts/api/cost/prices.ts';
import { usdPerMonthOf } from '../../../../contracts/api/cost/tenant.ts';
import type { ApiDeps } from '../../../api-kit/deps.ts';
import { endpoint } from '../../../api-kit/endpoint.ts';
import { TeamReader } from '../../../api-kit/team-reader.ts';
import { coversTeam } from '../../../api-kit/team-scope.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import type { Team } from '../../../model/team.ts';
import { wantedSpec } from '../../1-cluster/operations/deferred.ts';
import { billedOf } from '../usage/history.ts';
import { type TeamDocument, teamDocumentSchema, teamListSchema } from './document.ts';
import { footprintOf, largestOf, noResources, teamUsageOf } from './usage.ts';

export const listTeams = endpoint({
  method: 'get',
  path: '/v1/teams',
  operationId: 'listTeams',
  schemaNames: { response: 'TeamList' },
  access: { role: 'viewer', scope: 'filtered', forTeam: { operationId: 'getTeam' } },
  summary: 'List the teams with their limits, usage and estimated cost',
  description:
    'In the order of the setting `teams`. Without that setting, the list is empty. With a token, it has only the teams whose prefixes the token covers.',
  answers: { 200: { description: 'All teams', schema: teamListSchema } },
  refusals: [],
  async handle(_input, { deps, caller }) {
    const teams = (deps.teams ?? []).filter((team) => coversTeam(caller, team));
    return { status: 200, body: { items: await teamDocuments(deps, teams) } };
  },
});

export const getTeam = endpoint({
  method: 'get',
  path: '/v1/teams/{team}',
  operationId: 'getTeam',
  access: { role: 'viewer', scope: 'team' },
  summary: 'Get the limits, usage and estimated cost of a team',
  params: z.strictObject({ team: z.string().max(64) }),
  answers: { 200: { description: 'The team', schema: teamDocumentSchema } },
  refusals: [404],
  async handle(_input, { deps, caller }) {
    // `withinTeam` (api-kit/team-scope.ts) has already resolved the team in the path.
    const [body] = await teamDocuments(deps, [caller.team!]);
    return { status: 200, body };
  },
});

function teamDocuments({ store }: ApiDeps, teams: readonly Team[]): Promise<TeamDocument[]> {
  const reader = new TeamReader(store);
  return Promise.all(teams.map((team) => teamDocument(reader, team)));
}

async function teamDocument(reader: TeamReader, team: Team): Promise<TeamDocument> {
  const { names } = await reader.read(team);
  const unreadable = names.filter(({ found }) => found.isUnreadable).map(({ tenantId }) => tenantId);
  const tenants = names.flatMap(({ tenantId, found: { tenant } }) =>
    tenant ? [{ tenantId, ...footprintOf(tenant), usdPerMonth: toCents(costOf(tenant)) }] : [],
  );
  const usdPerMonth = toCents(tenants.reduce((sum, tenant) => sum + tenant.usdPerMonth, 0));
  return {
    ...team,
    usage: {
      ...teamUsageOf([...tenants, ...unreadable.map(() => noResources)]),
      largestSize: largestOf(tenants.map(({ size }) => size)) ?? null,
    },
    cost: { usdPerMonth, region: pricesRegion, pricesAsOf },
    tenants,
    unreadable,
  };
}

const toCents = (usd: number): number => Math.round(usd * 100) / 100;

/** A change that waits for a maintenance window is priced already. */
const costOf = (tenant: TenantRecord): number =>
  usdPerMonthOf(billedOf({ ...tenant, spec: wantedSpec(tenant) }));
