import type { CellQueue } from '../features/3-maintenance/repair/queue-document.ts';
import type { ApiDeps } from './deps.ts';

type Deps = Pick<ApiDeps, 'store' | 'cells'>;

export type CellFailures = Pick<CellQueue, 'cell' | 'unhealthy'> & { readonly tenants: ReadonlySet<string> };

/** The lists may still name deleted tenants, so they are filtered with the cell's reservations. */
async function failuresIn({ store }: Deps, cell: string): Promise<CellFailures> {
  const [reservations, unhealthy] = await Promise.all([
    store.reservations(cell),
    store.unhealthyTenants(cell),
  ]);
  const tenants = new Set(Object.keys(reservations));
  return { cell, tenants, unhealthy: unhealthy.filter(({ tenantId }) => tenants.has(tenantId)) };
}

export const readFailures = (deps: Deps): Promise<CellFailures[]> =>
  Promise.all(deps.cells.map(({ id }) => failuresIn(deps, id)));

/** Reads three lists for each cell, all at once, and no tenant records. */
export const readQueues = (deps: Deps): Promise<CellQueue[]> =>
  Promise.all(
    deps.cells.map(async ({ id: cell }) => {
      const [{ tenants, unhealthy }, queued] = await Promise.all([
        failuresIn(deps, cell),
        deps.store.queuedTenants(cell),
      ]);
      return { cell, unhealthy, queued: queued.filter(({ tenantId }) => tenants.has(tenantId)) };
    }),
  );
