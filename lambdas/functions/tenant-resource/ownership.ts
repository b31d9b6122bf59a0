// Records on the tenant which resources manage it. When a construct moves, CloudFormation creates the new resource and
// deletes the old one, or deletes the new one in a rollback. Neither deletion may delete the tenant.

import type { ApiClient } from '../../../client/api/client.ts';
import type { CustomResourceEvent } from '../../model/custom-resource.ts';
import { type Ask, isNew, type Observed, type Progress } from './plan.ts';

export interface OwnershipDeps {
  readonly api: ApiClient;
  readonly stacks: { isRollingBack(stackId: string): Promise<boolean> };
  /** Name of the function's own role: tenants that this role has made belong to the stack. */
  readonly roleName: string;
}

type Tenant = NonNullable<Observed['tenant']>;

const resourceOf = ({ StackId, LogicalResourceId }: CustomResourceEvent): string =>
  `${StackId}/${LogicalResourceId}`;

const entryOf = (event: CustomResourceEvent, { stackResources }: Tenant) =>
  stackResources.find(({ resource }) => resource === resourceOf(event));

/** Why the deletion of this resource must leave the tenant. */
export async function reasonToKeep(
  event: CustomResourceEvent,
  tenant: Tenant | undefined,
  { stacks }: OwnershipDeps,
): Promise<string | undefined> {
  if (tenant === undefined) return undefined;
  const other = tenant.stackResources.find(({ resource }) => resource !== resourceOf(event));
  if (other !== undefined) return `${other.resource} manages it`;
  const isUndone = entryOf(event, tenant)?.adopted && (await stacks.isRollingBack(event.StackId));
  return isUndone ? 'its adoption is rolled back' : undefined;
}

/** Records that this resource manages the tenant. */
export async function claim(
  event: CustomResourceEvent,
  ask: Ask,
  tenant: Tenant,
  progress: Progress,
  { api, roleName }: OwnershipDeps,
): Promise<void> {
  const { tenantId, retained } = ask.wanted;
  const known = entryOf(event, tenant);
  if (known?.retained === retained) return;
  const adopted = known?.adopted ?? (isNew(ask) && !progress.created);
  const add = { resource: resourceOf(event), role: roleName, adopted, retained };
  await api.call('patchStackResources', { tenantId, query: { ifId: tenant.id }, body: { add } });
}

/** Records that this resource no longer manages the tenant. */
export async function releaseTenant(
  event: CustomResourceEvent,
  tenantId: string,
  tenant: Tenant,
  { api }: OwnershipDeps,
): Promise<void> {
  if (entryOf(event, tenant) === undefined) return;
  const body = { remove: resourceOf(event) };
  await api.call('patchStackResources', { tenantId, query: { ifId: tenant.id }, body });
}
