import * as z from 'zod';
import { withDocsCommand } from '../../../contracts/api/docs.ts';
import { fnv1a } from '../../../contracts/lib/fnv1a.ts';
import { cellsOf } from '../../model/cell-registration.ts';
import type { CustomResourceAnswer, CustomResourceEvent } from '../../model/custom-resource.ts';
import type { Team } from '../../model/team.ts';
import { nameList } from '../shared/name-list.ts';
import type { DeploymentReader } from './deployment.ts';
import { guardDeploy, refuseBecause } from './guard-deploy.ts';

export const teamGuardType = 'Custom::TeamGuard';

type Owner = Pick<Team, 'name' | 'prefix'>;

/** The property `Teams`. */
export const teamsText = (teams: readonly Owner[]): string =>
  teams.map(({ name, prefix }) => `${name}=${prefix}`).join();

const propertiesSchema = z.object({
  ControlPlaneStack: z.string(),
  StateStack: z.string(),
  Teams: z.string(),
});

const teamsIn = (properties: unknown): Owner[] =>
  [...propertiesSchema.parse(properties).Teams.matchAll(/([^,=]+)=([^,]+)/g)].map(([, name, prefix]) => ({
    name: name!,
    prefix: prefix!,
  }));

/** Refuses a deploy that takes tenants away from their team, whose role and certificates would keep their access. */
export const guardTeams = (
  event: CustomResourceEvent,
  deps: DeploymentReader,
): Promise<CustomResourceAnswer> =>
  guardDeploy(event, `teams-${fnv1a(String(event.ResourceProperties.Teams))}`, () =>
    refusalOf(event, deps).catch(refuseBecause('The tenants of the teams cannot be checked')),
  );

async function refusalOf(event: CustomResourceEvent, deps: DeploymentReader): Promise<string | undefined> {
  if (event.RequestType !== 'Update') return undefined;
  const [before, after] = [teamsIn(event.OldResourceProperties), teamsIn(event.ResourceProperties)];
  const isRenamed = (former: Owner, { name, prefix }: Owner) =>
    prefix === former.prefix && !before.some((other) => other.name === name);
  const keeps = (former: Owner, tenantId: string) =>
    after.some(
      (team) => tenantId.startsWith(team.prefix) && (team.name === former.name || isRenamed(former, team)),
    );
  // A team that keeps its whole prefix keeps its tenants.
  const changed = before.filter((former) => !keeps(former, former.prefix));
  if (changed.length === 0) return undefined;
  const tenantIds = await allTenants(event.ResourceProperties, deps);
  for (const team of changed) {
    const lost = tenantIds.filter((tenantId) => tenantId.startsWith(team.prefix) && !keeps(team, tenantId));
    if (lost.length > 0) return refusal(team, lost.sort());
  }
  return undefined;
}

async function allTenants(properties: unknown, { stacks, openTable }: DeploymentReader): Promise<string[]> {
  const { ControlPlaneStack, StateStack } = propertiesSchema.parse(properties);
  if ((await stacks.template(ControlPlaneStack)) === undefined) return [];
  const { store, registry } = openTable(await stacks.output(StateStack, 'TableName'));
  const cells = cellsOf(await registry.list());
  return (await Promise.all(cells.map(({ id }) => store.idsInCell(id)))).flat();
}

function refusal({ name }: Owner, tenantIds: readonly string[]): string {
  return withDocsCommand(
    `The setting teams would take these tenants away from team ${name}, so nothing was changed: ${nameList(tenantIds)}. ` +
      `Keep the team's entry, and delete each tenant (nanny delete ${tenantIds[0]} --yes --wait) or move it to another name first. Then deploy again. See "Remove a team" in docs/guides/teams.md.`,
  );
}
