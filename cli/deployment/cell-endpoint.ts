import type { TenantDocument } from '../../client/api/documents.ts';
import type { PresentConnection } from '../../contracts/api/connection/connection.ts';
import { unlessCliError } from '../system/errors.ts';
import type { World } from '../system/world.ts';
import type { Api } from './api.ts';

export const endpointLimits = 'See docs/guides/cell-endpoint.md#limits.';

/** The beginning of a message about something that needs a member's address. */
export const onlyThroughEndpoint = (tenantId: string): string =>
  `This machine reaches "${tenantId}" through its cell's endpoint, which does not lead to a chosen member.`;

/**
 * Whether the tenant's DNS name leads to its cell's endpoint on this machine. No member's address is tried, because in
 * a network with overlapping addresses it belongs to another host. For the same reason, one of the endpoint's addresses
 * may equal a member's.
 */
export async function isBehindEndpoint(
  world: Pick<World, 'addressesOf'>,
  tenant: TenantDocument | undefined,
): Promise<boolean> {
  if (!tenant?.cellEndpoint) return false;
  const found = await world.addressesOf(new URL(tenant.dnsEndpoint).hostname);
  const ofMembers = found.filter((address) => tenant.members.some(({ ip }) => ip === address));
  return found.length > 0 && ofMembers.length <= found.length / 2;
}

/** The URLs at which this machine reaches a tenant now. */
export interface Route {
  readonly urls: readonly string[];
  /** Then the only URL has the tenant's DNS name. Otherwise there is one for each member. */
  readonly isThroughEndpoint: boolean;
}

/** @param tenant undefined if the caller may not read it */
export async function routeTo(
  world: Pick<World, 'addressesOf'>,
  { endpoints, memberEndpoints }: PresentConnection,
  tenant: TenantDocument | undefined,
): Promise<Route> {
  const isThroughEndpoint = await isBehindEndpoint(world, tenant);
  return { urls: isThroughEndpoint ? endpoints : memberEndpoints, isThroughEndpoint };
}

/** For a command that works without the tenant's document. */
export const tenantIfReadable = (api: Api, tenantId: string): Promise<TenantDocument | undefined> =>
  api.call('getTenant', { tenantId }).catch(unlessCliError);
