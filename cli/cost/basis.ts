import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { TenantDocument } from '../../client/api/documents.ts';
import { trialTenant } from '../../lib/trial.ts';
import { CannotCheck } from '../check/cannot-check.ts';
import { configOf, readCdkContext } from '../deployment/cdk-settings.ts';
import { deletedDataNote } from '../deployment/list-deleted.ts';
import { listTenants, type TenantList } from '../deployment/list-tenants.ts';
import { plural } from '../output/format.ts';
import { CliError, UsageError } from '../system/errors.ts';
import type { World } from '../system/world.ts';
import type { CommandContext } from '../terminal/context.ts';
import type { CostInput, ExistingTenant } from './estimate.ts';
import { readKeptSizes } from './kept-sizes.ts';

/** What is known about the user's deployment, and from where. */
export interface Basis {
  readonly source: 'deployment' | 'cdk.json' | 'defaults';
  readonly settings: Partial<CostInput>;
  /** The files that the settings come from. */
  readonly files: readonly string[];
  /** Absent unless a deployment has answered. */
  readonly deployment?: { readonly url: string; readonly tenants: readonly ExistingTenant[] };
  /** What could not be read. */
  readonly warnings: readonly string[];
}

export const defaultBasis: Basis = { source: 'defaults', settings: {}, files: [], warnings: [] };

/** @throws CliError if `cdk deploy` would refuse the folder's settings */
export async function basisOfFolder(world: World): Promise<Basis> {
  const found = await readCdkContext(world);
  if (found === undefined) {
    const other = "This folder's cdk.json runs another app. To price what it has deployed, pass --url.";
    return { ...defaultBasis, warnings: existsSync(join(world.cwd, 'cdk.json')) ? [other] : [] };
  }
  const config = configOf(found.context);
  const { trial, cells, egress, natInstanceType, existingVpc, backupCopy, backupObjectLockDays } = config;
  const settings = {
    ...(trial && trialTenant),
    cells: cells.length,
    egress,
    ...(egress === 'nat-instance' && { natInstanceType }),
    ...(config.cellEndpoint && { endpointSize: config.cellEndpoint.size }),
    ...(existingVpc && { vpcEndpoints: existingVpc.endpoints }),
    ...(backupCopy && { copyDays: backupCopy.retentionDays }),
    ...(backupCopy?.objectLockDays && { copyLockDays: backupCopy.objectLockDays }),
    ...(backupObjectLockDays && { lockDays: backupObjectLockDays }),
  };
  return { source: 'cdk.json', settings, files: found.files, warnings: [] };
}

/**
 * Falls back on the folder, with a warning, for what cannot be read.
 * @param withKeptSnapshots whether to read their sizes, which takes a request for each tenant
 */
export async function basisOfDeployment(context: CommandContext, withKeptSnapshots: boolean): Promise<Basis> {
  const { world } = context;
  const reached = await reach(context);
  if (reached instanceof CliError) {
    const warning = `This is not the price of the deployment, which could not be read: ${reached.message}`;
    return { ...(await basisOfFolder(world)), warnings: [warning] };
  }
  const { api, list } = reached;
  const { target } = api;
  const kept = withKeptSnapshots ? await readKeptSizes(api, list.items, world.now()) : undefined;
  const tenants = list.items.map((tenant) => existingTenant(tenant, kept?.get(tenant.tenantId)));
  const deployment = { url: target.url, tenants };
  const warnings = warningsAbout(list, world);
  const { team } = api;
  if (team !== undefined)
    warnings.push(
      `Only the tenants of team ${team} are known. For their cost without the fixed cost, run: nanny teams`,
    );
  const deleted = withKeptSnapshots ? await deletedDataNote(api) : undefined;
  if (deleted !== undefined) warnings.push(`Deleted tenants are left out. ${deleted}`);
  if (kept && kept.size < tenants.length)
    warnings.push(
      `Kept snapshots are left out for ${plural(tenants.length - kept.size, 'tenant')} whose backups could not be listed.`,
    );
  // Loaded lazily because it imports an AWS client.
  const { readDeployedSettings } = await import('./deployed-settings.ts');
  try {
    const settings = await readDeployedSettings(target);
    return { source: 'deployment', settings, files: [], deployment, warnings };
  } catch (error) {
    if (!(error instanceof CannotCheck)) throw error;
    const folder = await basisOfFolder(world);
    const cells = Math.max(folder.settings.cells ?? 1, new Set(list.items.map(({ cell }) => cell)).size);
    const warning = `The fixed cost is assumed, because the deployment's stacks could not be read: ${error.message}`;
    return {
      ...folder,
      settings: { ...folder.settings, cells },
      deployment,
      warnings: [warning, ...warnings],
    };
  }
}

async function reach(context: CommandContext) {
  try {
    const api = await context.api();
    return { api, list: await listTenants(api) };
  } catch (error) {
    if (error instanceof CliError && !(error instanceof UsageError)) return error;
    throw error;
  }
}

const warningsAbout = ({ unreadable }: TenantList, { env }: World): string[] => [
  ...unreadable.map(({ tenantId }) => `"${tenantId}" is left out, because its record is unreadable.`),
  ...(env.NANNY_TOKEN ? ['Only the tenants that NANNY_TOKEN may list are known.'] : []),
];

/** In other phases, missing and surplus members are temporary. */
const phasesWithoutRepair = ['hibernated', 'moved', 'failed', 'deleting'];

function existingTenant(tenant: TenantDocument, keptMiB: number | undefined): ExistingTenant {
  const { tenantId, phase, spec, members, usage, hibernated } = tenant;
  const { size, volume, storageGiB, backup, monthlyBackups } = spec;
  const bytes = usage?.sizeBytes ?? hibernated?.bytes;
  return {
    tenantId,
    phase,
    input: {
      members: phasesWithoutRepair.includes(phase) ? members.length : spec.members,
      size,
      volume,
      storageGiB,
      backup,
      monthlyBackups,
      ...(keptMiB && { keptMiB }),
      ...(bytes !== undefined && { databaseMiB: Math.ceil(bytes / 2 ** 20) }),
    },
  };
}
