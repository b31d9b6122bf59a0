import { orUnreadable, UnreadableRecordError } from '../../../../../contracts/lib/errors.ts';
import type { TenantStore } from '../../../../engine/ports/tenant-store.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';

const listedAtOnce = 1_000;
const readAtOnce = 16;

export async function idsOf(store: Pick<TenantStore, 'list'>): Promise<string[]> {
  const found: string[] = [];
  let cursor: string | undefined;
  do {
    const page = await store.list({ limit: listedAtOnce, ...(cursor !== undefined && { cursor }) });
    found.push(...page.items);
    cursor = page.cursor;
  } while (cursor !== undefined);
  return found;
}

/** A tenant that no longer exists has the record undefined. */
export async function readTenants(store: Pick<TenantStore, 'get'>, tenantIds: readonly string[]) {
  const tenants = new Map<string, TenantRecord | undefined>();
  const unreadable = new Set<string>();
  for (let from = 0; from < tenantIds.length; from += readAtOnce) {
    const part = tenantIds.slice(from, from + readAtOnce);
    const records = await Promise.all(part.map((tenantId) => orUnreadable(store.get(tenantId))));
    for (const [index, record] of records.entries()) {
      if (record instanceof UnreadableRecordError) unreadable.add(part[index]!);
      else tenants.set(part[index]!, record);
    }
  }
  return { tenants, unreadable };
}
