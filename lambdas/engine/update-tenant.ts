import { ConflictError } from '../../contracts/lib/errors.ts';
import type { Mutation, TenantRecord } from '../model/record/tenant.ts';
import type { Clock } from './ports/clock.ts';
import type { TenantStore } from './ports/tenant-store.ts';
import { saveTenant } from './save-tenant.ts';

const attempts = 15;

/**
 * Saves a small change without taking the lease, as the API and join do. The pure mutation is applied to the newest
 * record, and again after each conflict. `mutate` must not change the lease or the fence, and only the API may change
 * the spec.
 *
 * @returns the current record, and whether this call changed it
 * @throws ConflictError if other writers kept winning
 */
export async function updateTenant(
  deps: { store: Pick<TenantStore, 'get' | 'save' | 'appendEvent'>; clock: Clock },
  known: TenantRecord,
  mutate: Mutation,
): Promise<{ tenant: TenantRecord | undefined; saved: boolean }> {
  let tenant: TenantRecord | undefined = known;
  for (let attempt = 1; ; attempt++) {
    const mutated = mutate(tenant);
    if (mutated === undefined) return { tenant, saved: false };
    try {
      return { tenant: await saveTenant(deps, tenant, mutated), saved: true };
    } catch (error) {
      if (!(error instanceof ConflictError) || attempt >= attempts) throw error;
    }
    // A tenant's functions and members write at the same time. Increasing pauses let each of them succeed.
    if (attempt > 1) await deps.clock.sleep(5 * attempt);
    tenant = await deps.store.get(known.tenantId);
    if (tenant === undefined) return { tenant, saved: false };
  }
}
