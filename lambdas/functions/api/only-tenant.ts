import { describeSuccessor } from '../../../contracts/api/migration/departure.ts';
import type { ApiDeps } from '../../api-kit/deps.ts';
import { ApiError, MovedError } from '../../api-kit/problem.ts';
import type { TenantStore } from '../../engine/ports/tenant-store.ts';
import { isDeleted } from '../../features/2-records/backup/descriptor.ts';
import type { TenantRecord } from '../../model/record/tenant.ts';

type Deps = Pick<ApiDeps, 'store' | 'descriptors'>;

/**
 * Wraps the store for a request with `ifId`, which must not affect a later tenant of the same name. Every read of the
 * record checks the id, including the read that an update is based on.
 */
export function onlyTenant(
  deps: Deps,
  tenantId: string,
  id: string,
  /** Also accepts the tenant after its deletion, as long as its tombstone is kept. */
  allowDeleted: boolean,
): TenantStore {
  const { store } = deps;
  const refusal = async (found: string): Promise<ApiError> => {
    const message = `${found}, and this request applies only to the tenant with id ${id} (ifId). Nothing was changed.`;
    const movedTo = (await store.listTombstones(tenantId)).find((each) => each.id === id)?.movedTo;
    return movedTo
      ? new MovedError('other-tenant', `${message} That tenant ${describeSuccessor(movedTo)}.`, movedTo)
      : new ApiError('other-tenant', message);
  };
  const check = async (name: string): Promise<TenantRecord | undefined> => {
    const tenant = await store.get(name);
    if (name !== tenantId) return tenant;
    if (tenant !== undefined && tenant.id !== id)
      throw await refusal(`The name "${tenantId}" now belongs to a different tenant with id ${tenant.id}`);
    if (tenant === undefined && !(allowDeleted && (await store.getTombstone(tenantId))?.id === id)) {
      await refuseIfRecordIsLost(deps, tenantId, id);
      throw await refusal(`There is no tenant "${tenantId}" now`);
    }
    return tenant;
  };
  return new Proxy(store, {
    get(target, name) {
      if (name === 'get') return check;
      const value: unknown = Reflect.get(target, name);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}

/** Callers take `other-tenant` to mean that their tenant was deleted. A record that the table has lost is no deletion. */
async function refuseIfRecordIsLost(
  { store, descriptors }: Deps,
  tenantId: string,
  id: string,
): Promise<void> {
  if ((await store.listTombstones(tenantId)).some((tombstone) => tombstone.id === id)) return;
  const descriptor = (await descriptors.get(tenantId))?.descriptor;
  if (descriptor === undefined || descriptor.tenant.id !== id) return;
  if (isDeleted(descriptor.tenant, descriptor.tombstones)) return;
  throw new ApiError(
    'record-missing',
    `The table has no record of "${tenantId}", but the tenant was not deleted, and its cluster may be running. Repair the table: nanny rebuild ${tenantId}`,
  );
}
