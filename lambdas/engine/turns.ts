import { orRetryable } from '../../contracts/lib/errors.ts';
import { defaultBudgetPercent } from '../model/api-limits.ts';
import type { Cell } from '../model/cell.ts';
import { membersIn, wantedMembers } from '../model/members.ts';
import { burstMsOf, costMsOf, plannedInCell, type Rate, scaled } from '../model/rate.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import { activityOf } from './activity-of.ts';
import type { Clock } from './ports/clock.ts';
import type { FleetStore } from './ports/fleet.ts';

/**
 * The order in which work begins, across all cells. A recovery takes no turn. Repairs take turns in the order in which
 * they were found. Planned work gets a turn only while no repair waits.
 *
 * If the table cannot be asked, a repair begins at once and planned work does not.
 */
export interface TurnDeps {
  readonly cell: Pick<Cell, 'id' | 'apiBudgetPercent'>;
  readonly store: Pick<FleetStore, 'claim' | 'bookedMs'>;
  readonly clock: Pick<Clock, 'now'>;
}

/** The rates at which the work that has begun stays within the default API budgets (`npm run bench -- fleet`). */
const rates = {
  repair: { perSecond: 2, burst: 30 },
  planned: { perSecond: 1, burst: 10 },
} as const satisfies Record<string, Rate>;

export const repairLane = 'repair';
const longestRepairQueueMs = 24 * 3_600_000;
/** Planned work that would wait longer gets no turn, and asks again at the tenant's next check. */
const longestPlannedWaitMs = 60_000;

const rateOf = (
  { apiBudgetPercent = defaultBudgetPercent }: TurnDeps['cell'],
  lane: keyof typeof rates,
): Rate => scaled(rates[lane], apiBudgetPercent / defaultBudgetPercent);

export const plannedCostMs = (cell: TurnDeps['cell']): number => costMsOf(rateOf(cell, 'planned'));

/** For how many ms a repair that is found now would wait. */
export async function repairWaitMs({ cell, store, clock }: TurnDeps): Promise<number> {
  return Math.max(0, (await store.bookedMs(repairLane, clock.now())) - burstMsOf(rateOf(cell, 'repair')));
}

/** @returns when the repair may begin */
export async function takeRepairTurn(deps: TurnDeps): Promise<Date> {
  const turn = await orRetryable(take(deps, repairLane, rateOf(deps.cell, 'repair'), longestRepairQueueMs));
  return turn ?? deps.clock.now();
}

/** @returns when the work may begin; undefined if it gets no turn now */
export const takePlannedTurn = (deps: TurnDeps): Promise<Date | undefined> => orRetryable(plannedTurn(deps));

async function plannedTurn(deps: TurnDeps): Promise<Date | undefined> {
  if ((await repairWaitMs(deps)) > 0) return undefined;
  const inCell = await take(deps, `planned#${deps.cell.id}`, plannedInCell, longestPlannedWaitMs);
  const inFleet = inCell && (await take(deps, 'planned', rateOf(deps.cell, 'planned'), longestPlannedWaitMs));
  return inFleet && new Date(Math.max(inCell.getTime(), inFleet.getTime()));
}

async function take({ store, clock }: TurnDeps, lane: string, rate: Rate, waitMs: number) {
  const [now, burstMs] = [clock.now(), burstMsOf(rate)];
  const bookedMs = await store.claim(lane, { now, costMs: costMsOf(rate), aheadMs: burstMs + waitMs });
  return bookedMs === undefined ? undefined : new Date(now.getTime() + Math.max(0, bookedMs - burstMs));
}

/** A repair does not wait in the middle of a change of members, or while it holds up a requested operation. */
export function mayWait(tenant: TenantRecord): boolean {
  const voters = membersIn(tenant, 'voting').length;
  const isChanging = wantedMembers(tenant).length > voters || voters > tenant.spec.members;
  return !isChanging && activityOf(tenant).isRoutine && tenant.operation === undefined;
}
