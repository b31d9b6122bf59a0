import { orUnreadable, UnreadableRecordError } from '../../contracts/lib/errors.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import type { TenantStore } from './ports/tenant-store.ts';

const atOnce = 16;

/**
 * Groups items by their tenant and works through the tenants, several at a time. Tenants without a readable record are
 * left out.
 */
export async function forEachTenant<T extends { readonly tenantId?: string | undefined }>(
  { store }: { readonly store: Pick<TenantStore, 'get'> },
  items: readonly T[],
  work: (tenant: TenantRecord, items: T[]) => unknown,
): Promise<void> {
  const groups = [...Map.groupBy(items, ({ tenantId }) => tenantId)];
  for (let from = 0; from < groups.length; from += atOnce) {
    await Promise.all(
      groups.slice(from, from + atOnce).map(async ([tenantId, own]) => {
        const tenant = tenantId === undefined ? undefined : await orUnreadable(store.get(tenantId));
        if (tenant !== undefined && !(tenant instanceof UnreadableRecordError)) await work(tenant, own);
      }),
    );
  }
}
