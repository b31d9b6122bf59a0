// Repairs and planned work start at a limited rate, so a tenant may have to wait for a start time, its *turn*. This file
// records that wait, and keeps the tenant's entry in the cell's queue up to date.

import { isSameValue } from '../../../../../contracts/lib/same-value.ts';
import { nearTurnMs } from '../../../../engine/schedule.ts';
import type { SweepDeps } from '../../../../engine/sweep-deps.ts';
import { plannedCostMs } from '../../../../engine/turns.ts';
import { updateTenant } from '../../../../engine/update-tenant.ts';
import type { QueueEntry } from '../../../../model/queue-entry.ts';
import { dueAt, withQueued } from '../../../../model/record/engine.ts';
import { turnOf } from '../../../../model/record/repair.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { waitingUntil } from '../changes.ts';
import { retirementReason, retirementsOf } from '../plan/retirement.ts';
import { windowEntryOf } from '../plan/scheduled.ts';

type Deps = Pick<SweepDeps, 'cell' | 'store' | 'clock'>;

/**
 * Makes a repair that has just been recorded wait for its turn, unless a function has already begun to work on it. That
 * function would have taken the tenant's lease, which raises `fence`.
 * @returns the current record
 */
export async function awaitTurn(deps: Deps, tenant: TenantRecord, turn: Date): Promise<TenantRecord> {
  const now = deps.clock.now();
  if (turn <= now) return tenant;
  const { tenant: current } = await updateTenant(deps, tenant, (stored) =>
    stored.fence === tenant.fence && stored.remediation?.operationId === tenant.remediation?.operationId
      ? dueAt(waitingUntil(stored, turn), now)
      : undefined,
  );
  return current ?? tenant;
}

/**
 * Keeps the tenant's entry in the cell's queue up to date.
 * @param held the reason for planned work that got no turn
 */
export async function noteWaiting(deps: Deps, tenant: TenantRecord, held: string | undefined): Promise<void> {
  const now = deps.clock.now();
  const entry = queueEntryOf(tenant, held, plannedCostMs(deps.cell), now);
  if (isSameValue(entry, tenant.schedule.queued)) return;
  // The queue is written first. After a crash in between, the record still differs and the next sweep writes both.
  await deps.store.noteQueued(tenant.cell, tenant.tenantId, entry);
  await updateTenant(deps, tenant, (stored) => withQueued(stored, entry));
}

/**
 * The most urgent thing that the tenant waits for: a repair, the replacement of tasks that AWS will retire, other
 * planned work, or the maintenance window.
 */
function queueEntryOf(
  tenant: TenantRecord,
  held: string | undefined,
  costMs: number,
  now: Date,
): QueueEntry | undefined {
  const [startsAt, { queued }] = [turnOf(tenant), tenant.schedule];
  // If a healthy tenant waits only briefly, it waits for planned work, which is not listed as a repair.
  const waitsLong = Date.parse(startsAt ?? '') - now.getTime() > nearTurnMs;
  if (startsAt !== undefined && (tenant.health?.unhealthySince !== undefined || waitsLong))
    return { urgency: 'repair', reason: tenant.remediation!.reason, startsAt };
  const retirements = retirementsOf(tenant, now);
  const [first, last] = [retirements[0], retirements.at(-1)];
  if (first && last) {
    return {
      urgency: 'planned',
      reason: `${first.member.name}: ${retirementReason(first)}`,
      startsAt: new Date(first.startsAt).toISOString(),
      lastStartsAt: new Date(last.startsAt).toISOString(),
      costMs: costMs * retirements.length,
    };
  }
  if (held === undefined) return windowEntryOf(tenant, now);
  return {
    urgency: 'planned',
    reason: held,
    // The time stays while the reason does, so that the entry is not rewritten by every sweep.
    startsAt: queued?.reason === held ? queued.startsAt : now.toISOString(),
    costMs,
  };
}
