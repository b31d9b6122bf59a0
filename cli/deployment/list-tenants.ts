import { allPages } from '../../client/api/client.ts';
import type { TenantDocument } from '../../client/api/documents.ts';
import { requestFor } from '../../client/api/request.ts';
import type { UnreadableTenant } from '../../client/nanny-error.ts';
import type { Api } from './api.ts';

export interface TenantList {
  readonly items: readonly TenantDocument[];
  readonly unreadable: readonly UnreadableTenant[];
}

/** All pages of the list of tenants. */
export async function listTenants(api: Pick<Api, 'call'>): Promise<TenantList> {
  const pages = await allPages(api, requestFor('listTenants'));
  return {
    items: pages.flatMap(({ items }) => items),
    unreadable: pages.flatMap(({ unreadable = [] }) => unreadable),
  };
}
