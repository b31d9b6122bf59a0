import * as z from 'zod';
import { withDocsCommand } from '../../../contracts/api/docs.ts';
import { minorOf } from '../../../contracts/etcd/versions.ts';
import { compareVersions } from '../../../contracts/lib/version-order.ts';
import { previousRelease, release } from '../../../contracts/release.ts';
import { hasMoved } from '../../engine/activity-of.ts';
import { forEachTenant } from '../../engine/each-tenant.ts';
import type { ApiCell } from '../../model/cell.ts';
import { cellsOf } from '../../model/cell-registration.ts';
import type { CustomResourceAnswer, CustomResourceEvent } from '../../model/custom-resource.ts';
import { membersIn } from '../../model/members.ts';
import type { TenantRecord } from '../../model/record/tenant.ts';
import { nameList } from '../shared/name-list.ts';
import type { DeploymentReader } from './deployment.ts';
import { guardDeploy, refuseBecause } from './guard-deploy.ts';

export const releaseGuardType = 'Custom::ReleaseGuard';

const propertiesSchema = z.object({ ControlPlaneStack: z.string(), StateStack: z.string() });

/** Refuses a deploy over stacks or members that are older than the previous release. It checks once for each release. */
export const guardRelease = (
  event: CustomResourceEvent,
  deps: DeploymentReader,
): Promise<CustomResourceAnswer> =>
  guardDeploy(event, `release-${release}`, () =>
    refusalOf(event.ResourceProperties, deps).catch(refuseBecause('The deployed release cannot be checked')),
  );

async function refusalOf(properties: unknown, deps: DeploymentReader): Promise<string | undefined> {
  const { ControlPlaneStack, StateStack } = propertiesSchema.parse(properties);
  // This stack is deployed after the functions of all cells, so none of them is older.
  const template = await deps.stacks.template(ControlPlaneStack);
  if (template === undefined) return undefined;
  const deployed = releaseIn(template);
  if (isTooOld(deployed)) {
    return withDocsCommand(
      `This deployment runs release ${deployed}, and release ${release} can be deployed only over ${previousRelease}, so nothing was changed. ` +
        `Deploy release ${previousRelease} first, and replace the members with "nanny fleet patch". See docs/guides/upgrade.md.`,
    );
  }
  const table = deps.openTable(await deps.stacks.output(StateStack, 'TableName'));
  const behind: TenantRecord[] = [];
  for (const cell of cellsOf(await table.registry.list())) {
    const tenants = (await table.store.idsInCell(cell.id)).map((tenantId) => ({ tenantId }));
    await forEachTenant(table, tenants, (tenant) => {
      if (mayHaveOldMembers(tenant, cell)) behind.push(tenant);
    });
  }
  return behind.length === 0 ? undefined : refusalFor(behind);
}

/** The major and minor version in the tags of a template. */
function releaseIn(template: unknown): string {
  const [, found] = /"etcd-nanny:version"(?:,"Value")?:"(\d+\.\d+)/.exec(JSON.stringify(template)) ?? [];
  if (found === undefined) throw new Error('its stacks lack the tag etcd-nanny:version');
  return found;
}

const isTooOld = (other: string): boolean => compareVersions(other, previousRelease) < 0;

/**
 * The record lacks the release of a member that is new or unreachable. Such a member is recent enough if the deployed
 * release has started it. A hibernated tenant has no members, and those of a moved tenant are only stopped.
 */
function mayHaveOldMembers(tenant: TenantRecord, { taskDefinitions }: ApiCell): boolean {
  if (hasMoved(tenant)) return false;
  return membersIn(tenant, 'joined', 'learner', 'voting').some(({ seen, made }) => {
    if (seen?.release !== undefined) return isTooOld(seen.release);
    // Only nannies before release 0.8 answer without their release.
    if (seen?.healthy) return true;
    return !Object.values(taskDefinitions).some((arn) => arn === made?.taskDefinition);
  });
}

function refusalFor(tenants: readonly TenantRecord[]): string {
  const names = tenants.map(({ tenantId }) => tenantId).sort();
  const minors = [...new Set(tenants.map(({ spec }) => minorOf(spec.version)))].sort();
  return withDocsCommand(
    `Members of these tenants may be older than release ${previousRelease}, so nothing was changed: ${nameList(names)}. ` +
      `Replace them with ${minors.map((minor) => `"nanny fleet patch --version ${minor}"`).join(' and ')}, and deploy again when that is done. See docs/guides/upgrade.md.`,
  );
}
