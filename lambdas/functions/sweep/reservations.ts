import { orUnreadable, UnreadableRecordError } from '../../../contracts/lib/errors.ts';
import { hasActivity } from '../../engine/activity-of.ts';
import type { SweepDeps } from '../../engine/sweep-deps.ts';
import { dueShard, dueShards } from '../../model/due-shard.ts';
import type { CellReservations } from '../../model/reservation.ts';

type ReservationDeps = Pick<SweepDeps, 'cell' | 'store' | 'clock' | 'log'>;

/** How often reservations are compared with tenant records. */
const roundMinutes = 10;
/**
 * A reservation without a record is kept for this long, because its request may still be in progress and the index of
 * records lags behind.
 */
const settleMs = 10 * 60_000;

/**
 * Makes the cell's reservations match its tenants, every ten minutes. They differ if a request was interrupted after it
 * made a reservation, or if tenants were created before reservations existed.
 */
export async function sweepReservations(deps: ReservationDeps): Promise<void> {
  const { cell, store } = deps;
  const now = deps.clock.now().getTime();
  const round = Math.floor(now / 60_000 / roundMinutes);
  if (Math.floor(now / 60_000) % roundMinutes !== 0) return;
  const [reservations, ids] = await Promise.all([store.reservations(cell.id), store.idsInCell(cell.id)]);
  await releaseUnused(deps, reservations, ids, now);
  await updateMemberCounts(deps, reservations, ids, round);
}

async function releaseUnused(
  { cell, store, log }: ReservationDeps,
  reservations: CellReservations,
  ids: readonly string[],
  now: number,
): Promise<void> {
  const living = new Set(ids);
  for (const [tenantId, { at }] of Object.entries(reservations)) {
    if (living.has(tenantId) || now - Date.parse(at) < settleMs) continue;
    // The index may not know it yet; the record itself decides.
    const tenant = await orUnreadable(store.get(tenantId));
    if (tenant instanceof UnreadableRecordError || tenant?.cell === cell.id) continue;
    await store.releaseCell(cell.id, tenantId, at);
    log.info('Released the reservation of a tenant that is not in this cell', { tenantId });
  }
}

async function updateMemberCounts(
  { cell, store, log }: ReservationDeps,
  reservations: CellReservations,
  ids: readonly string[],
  round: number,
): Promise<void> {
  for (const tenantId of ids) {
    const reservation = reservations[tenantId];
    // Only the tenants' records have the number of members: a sixteenth of them is read each time.
    if (reservation !== undefined && dueShard(tenantId) !== round % dueShards) continue;
    const tenant = await orUnreadable(store.get(tenantId));
    if (tenant instanceof UnreadableRecordError) continue;
    if (tenant?.cell !== cell.id || tenant.spec.members === reservation?.members) continue;
    if (hasActivity(tenant, 'deleting')) continue;
    const { members } = tenant.spec;
    await store.reserveCell(cell.id, tenantId, { members, at: tenant.createdAt }, Number.MAX_SAFE_INTEGER);
    log.info("Updated the member count in a tenant's reservation", { tenantId, members });
  }
}
