import { messageOf } from '../../contracts/lib/errors.ts';
import type { Lookup } from '../engine/observe/observation.ts';
import type { Clock } from '../engine/ports/clock.ts';
import type { Resolver } from '../engine/ports/dns.ts';
import { listedVoters } from '../features/1-cluster/health/resolved.ts';
import type { Cell } from '../model/cell.ts';
import type { TenantRecord } from '../model/record/tenant.ts';

/** A reconcile observes several times a second while it polls. */
const freshMs = 1_000;

/**
 * Resolves the tenant's name for the observations of one reconcile. A name without confirmed records is not looked up,
 * because the resolver would remember the empty answer and give it to clients too.
 */
export function createLookup(resolver: Resolver | undefined, cell: Cell, clock: Clock) {
  let last: { readonly key: string; readonly at: number; readonly lookup: Lookup } | undefined;
  return async (tenant: TenantRecord): Promise<Lookup | undefined> => {
    const key = listedVoters(tenant)
      .map(({ name, dns }) => `${name} ${dns?.since}`)
      .join();
    if (resolver === undefined || key === '') return undefined;
    if (last?.key === key && clock.now().getTime() - last.at < freshMs) return last.lookup;
    const lookup = await resolver.addresses(`${tenant.tenantId}.${cell.namespaceName}`).then(
      (addresses) => ({ addresses }),
      (error: unknown) => ({ problem: messageOf(error) }),
    );
    last = { key, at: clock.now().getTime(), lookup };
    return lookup;
  };
}
