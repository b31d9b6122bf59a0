import * as z from 'zod';
import { plural } from '../../contracts/api/amounts.ts';
import { resourcesOf } from '../features/5-oversight/teams/claims.ts';
import { increaseOf, raisedTotals, totalsRefusal } from '../features/5-oversight/teams/limits.ts';
import { footprintOf } from '../features/5-oversight/teams/usage.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import { loadOf } from '../model/reservation.ts';
import { type Team, teamOf } from '../model/team.ts';
import type { ApiDeps } from './deps.ts';
import { ApiError } from './problem.ts';
import { TeamReader } from './team-reader.ts';

/** What the accepted changes of a dry run add. */
export const sumSchema = z.strictObject({
  tenants: z.int().min(0),
  teams: z.array(
    z.strictObject({ name: z.string(), tenants: z.int().min(0), vcpu: z.number(), storageGiB: z.number() }),
  ),
});

export type Sum = z.infer<typeof sumSchema>;

/**
 * Adds a change to those before it.
 * @param before undefined for a new tenant
 * @throws ApiError if the deployment, its cells or the tenant's team have no room for all of them
 */
export async function addToSum(
  deps: ApiDeps,
  sum: Sum,
  before: TenantRecord | undefined,
  after: TenantRecord,
): Promise<Sum> {
  if (before === undefined) await requireRoomBeside(deps, sum.tenants);
  const team = teamOf(deps.teams, after.tenantId);
  return {
    tenants: sum.tenants + Number(before === undefined),
    teams: team === undefined ? sum.teams : await addToTeam(deps, sum, team, before, after),
  };
}

/** The request itself checks the room for one new tenant. */
async function requireRoomBeside(
  { store, cells, maxTenants, maxTenantsPerCell }: ApiDeps,
  earlier: number,
): Promise<void> {
  if (earlier === 0) return;
  const added = `Earlier changes add ${plural(earlier, 'tenant')}`;
  const count = await store.count();
  if (count + earlier >= maxTenants) {
    throw new ApiError(
      'quota-exceeded',
      `${added} to the ${count} of this deployment, and its limit is ${maxTenants}. Delete one, or raise maxTenants in its configuration.`,
    );
  }
  const open = await Promise.all(
    cells.filter(({ closed }) => !closed).map(({ id }) => store.reservations(id)),
  );
  const free = open.reduce((all, cell) => all + Math.max(0, maxTenantsPerCell - loadOf(cell).tenants), 0);
  if (earlier < free) return;
  throw new ApiError(
    'no-room',
    `${added}, and then all cells are full. Delete a tenant, raise maxTenantsPerCell, or add a cell (cells) in the configuration and deploy.`,
  );
}

async function addToTeam(
  { store, clock }: ApiDeps,
  { teams }: Sum,
  team: Team,
  before: TenantRecord | undefined,
  after: TenantRecord,
): Promise<Sum['teams']> {
  const { tenantId } = after;
  const change = { tenantId, before: before && footprintOf(before), after: footprintOf(after) };
  const earlier = teams.find(({ name }) => name === team.name) ?? { tenants: 0, vcpu: 0, storageGiB: 0 };
  if (raisedTotals(team, change).length > 0) {
    const others = (await new TeamReader(store).read(team)).names
      .filter((name) => name.tenantId !== tenantId)
      .flatMap(({ found, claims }) => resourcesOf(found, claims, clock.now()) ?? []);
    const reason = totalsRefusal(team, change, others, earlier);
    if (reason !== undefined) throw new ApiError('team-limit-exceeded', reason);
  }
  const own = {
    name: team.name,
    tenants: earlier.tenants + increaseOf(change, 'tenants'),
    vcpu: earlier.vcpu + increaseOf(change, 'vcpu'),
    storageGiB: earlier.storageGiB + increaseOf(change, 'storageGiB'),
  };
  return [...teams.filter(({ name }) => name !== team.name), own];
}
