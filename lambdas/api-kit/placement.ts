import type { ApiCell } from '../model/cell.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import { type CellLoad, loadOf } from '../model/reservation.ts';
import type { ApiDeps } from './deps.ts';
import { ApiError } from './problem.ts';

type PlacementDeps = Pick<ApiDeps, 'store' | 'cells' | 'clock' | 'maxTenantsPerCell'>;

/**
 * For this many attempts, the emptiest cell is used only if no tenant has been added to it since it was read.
 * Otherwise all cells are compared again, which also spreads a burst of new tenants.
 */
const balancedTries = 5;

/**
 * Reserves a place for a new tenant in the emptiest open cell, before the record is written. If no record follows, the
 * sweep releases the reservation. A tenant that already has a reservation from an interrupted request keeps it.
 * @throws ApiError `no-room` when all cells are full
 */
export async function placeTenant(deps: PlacementDeps, tenantId: string, members: number): Promise<ApiCell> {
  const cells = deps.cells.filter(({ closed }) => !closed);
  for (let tries = 1; ; tries++) {
    const seen = await Promise.all(
      cells.map(async (cell, order) => ({
        cell,
        order,
        reservations: await deps.store.reservations(cell.id),
      })),
    );
    const loads = seen.map(({ cell, order, reservations }) => ({
      cell,
      order,
      load: loadOf(reservations),
    }));
    const own = seen.find(({ reservations }) => tenantId in reservations);
    const open = loads.filter(({ load }) => load.tenants < deps.maxTenantsPerCell).sort(emptiestFirst);
    const chosen = own === undefined ? open : [own];
    if (chosen.length === 0) throw noRoom(deps, loads);
    const tenantsIn = (cell: ApiCell): number => loads.find((each) => each.cell === cell)!.load.tenants;
    const places =
      tries > balancedTries
        ? chosen.map(({ cell }) => ({ cell, atMost: deps.maxTenantsPerCell }))
        : chosen.slice(0, 1).map(({ cell }) => ({ cell, atMost: tenantsIn(cell) + 1 }));
    for (const { cell, atMost } of places) {
      if (await take(deps, cell, tenantId, members, atMost)) return cell;
    }
    if (tries > balancedTries + 2) throw noRoom(deps, loads);
  }
}

/**
 * Reserves a place in a specific cell.
 * @param why for the error message: why the tenant must be in this cell
 * @throws ApiError `no-room`
 */
export async function placeIn(
  deps: PlacementDeps,
  cellId: string,
  tenantId: string,
  members: number,
  why: string,
): Promise<void> {
  const cell = requireOpen(deps, cellId, why);
  if (!(await take(deps, cell, tenantId, members, deps.maxTenantsPerCell)))
    throw cellIsFull(deps, cellId, why);
}

/** Refuses like `placeIn`, but reserves nothing. For a preview. */
export async function requireRoomIn(
  deps: PlacementDeps,
  cellId: string,
  tenantId: string,
  why: string,
): Promise<void> {
  requireOpen(deps, cellId, why);
  const reservations = await deps.store.reservations(cellId);
  if (!(tenantId in reservations) && loadOf(reservations).tenants >= deps.maxTenantsPerCell)
    throw cellIsFull(deps, cellId, why);
}

function requireOpen({ cells }: PlacementDeps, cellId: string, why: string): ApiCell {
  const cell = cells.find(({ id }) => id === cellId);
  if (cell !== undefined && !cell.closed) return cell;
  throw new ApiError(
    'no-room',
    `${why}, and cell ${cellId} takes no new tenants: it is in closedCells, or not fully deployed.`,
  );
}

const cellIsFull = (deps: PlacementDeps, cellId: string, why: string): ApiError =>
  new ApiError(
    'no-room',
    `${why}, and cell ${cellId} has reached its limit of ${deps.maxTenantsPerCell} tenants. Delete one of them, or raise maxTenantsPerCell in the configuration and deploy.`,
  );

/** Releases a reservation after a concurrent request has created the tenant, unless the tenant is in the same cell. */
export async function giveUpReservation(
  deps: PlacementDeps,
  cellId: string,
  tenantId: string,
  winner: TenantRecord | undefined,
): Promise<void> {
  if (winner?.cell !== cellId) await deps.store.releaseCell(cellId, tenantId);
}

/** Records the member count of a scaled tenant for later placements. If this fails, the sweep records it. */
export async function noteReservation(deps: PlacementDeps & Pick<ApiDeps, 'log'>, tenant: TenantRecord) {
  const { tenantId, cell, spec } = tenant;
  try {
    await take(deps, { id: cell }, tenantId, spec.members, Number.MAX_SAFE_INTEGER);
  } catch (error) {
    deps.log.warn('could not update the member count in the cell reservation; the sweep will update it', {
      tenantId,
      error,
    });
  }
}

const take = (
  deps: PlacementDeps,
  cell: Pick<ApiCell, 'id'>,
  tenantId: string,
  members: number,
  atMost: number,
): Promise<boolean> =>
  deps.store.reserveCell(cell.id, tenantId, { members, at: deps.clock.now().toISOString() }, atMost);

interface RankedCell {
  readonly order: number;
  readonly load: CellLoad;
}
/**
 * Compares cells by members, which cost addresses and vCPUs, and then by tenants. The limit of a cell counts only tenants,
 * so that a full cell never refuses a scale-up.
 */
const emptiestFirst = (a: RankedCell, b: RankedCell): number =>
  a.load.members - b.load.members || a.load.tenants - b.load.tenants || a.order - b.order;

function noRoom(
  { maxTenantsPerCell, cells }: PlacementDeps,
  loads: readonly { cell: ApiCell; load: CellLoad }[],
) {
  const closed = cells.filter((cell) => cell.closed).map(({ id }) => id);
  const skipped = closed.length > 0 ? ` In closedCells, or not fully deployed: ${closed.join(', ')}.` : '';
  if (loads.length === 0) return new ApiError('no-room', `No cell takes new tenants.${skipped}`);
  const counts = loads.map(({ cell, load }) => `${cell.id} has ${load.tenants}`).join(', ');
  return new ApiError(
    'no-room',
    `All cells are full: the limit is ${maxTenantsPerCell} tenants per cell, and ${counts}. Delete a tenant, raise maxTenantsPerCell, or add a cell (cells) in the configuration and deploy.${skipped}`,
  );
}
