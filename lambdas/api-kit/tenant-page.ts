import { orUnreadable, UnreadableRecordError } from '../../contracts/lib/errors.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import { filterFor } from './authorization.ts';
import type { Context } from './endpoint.ts';

/** One page of the tenants that the caller may access. A record that cannot be read does not hide the others. */
export async function readTenantPage<T>(
  { deps, caller }: Context,
  query: { limit: number; cursor?: string },
  describe: (tenant: TenantRecord) => Promise<T>,
) {
  const only = filterFor(caller);
  const page = await deps.store.list({ ...query, ...(only && { only }) });
  const read = async (tenantId: string) => {
    const tenant = await deps.store.get(tenantId);
    return tenant && describe(tenant);
  };
  const found = await Promise.all(page.items.map((tenantId) => orUnreadable(read(tenantId))));
  const items = found.flatMap((each) => (each instanceof UnreadableRecordError ? [] : (each ?? [])));
  const unreadable = found.flatMap((each, index) =>
    each instanceof UnreadableRecordError ? [{ tenantId: page.items[index]!, problem: each.message }] : [],
  );
  return { ...page, items, ...(unreadable.length > 0 && { unreadable }) };
}
