import type { TenantPage, UnreadableTenant } from '../../lambdas/api/schemas.ts';
import type { TenantDocument } from '../../lambdas/core/status/tenant-document.ts';
import type { Api } from './api.ts';

export interface TenantList {
  readonly items: readonly TenantDocument[];
  readonly unreadable: readonly UnreadableTenant[];
}

/** All pages of the list of tenants. */
export async function listTenants(api: Pick<Api, 'call'>): Promise<TenantList> {
  const pages: TenantPage[] = [];
  do {
    const query = { limit: '100', cursor: pages.at(-1)?.cursor };
    pages.push(await api.call<TenantPage>({ method: 'GET', path: '/v1/tenants', query }));
  } while (pages.at(-1)?.cursor !== undefined);
  return {
    items: pages.flatMap(({ items }) => items),
    unreadable: pages.flatMap(({ unreadable = [] }) => unreadable),
  };
}
