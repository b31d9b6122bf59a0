// Rule S8, the only one that spans tenants. When many tenants of a cell seem to fail at once (a storm), the detection of
// failures is more likely to be wrong than the tenants are, so repairs stop. Destructive steps are also rate limited at
// all times. storm-steps.ts says which steps this applies to.

import type { Log } from '../../contracts/lib/log.ts';
import type { TenantStore } from '../engine/ports/tenant-store.ts';
import { withHeldInStorm } from '../features/4-lifecycle/handover/changes.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import type { UnhealthyTenant } from '../model/reservation.ts';
import { type ClosedZone, isExplained } from '../model/zone-closure.ts';
import type { Verdict } from './rule.ts';
import { budgetOf, destructivePerMinute } from './step-budget.ts';
import {
  beginsRecovery,
  commitsToRemoval,
  type FleetContext,
  preparesDisruption,
  recoversWithoutSurvivor,
  repairsClosedZone,
} from './storm-steps.ts';

/** If more than this share of a cell's tenants turns unhealthy within `stormWindowMs`, the detector is likely wrong. */
const stormShare = 0.2;
const stormWindowMs = 5 * 60_000;
/** One or two tenants of a small cell are not a storm, whatever their share. */
const stormFloor = 3;
/** A storm is over when no further tenant became unhealthy for this long, or when tenants are healthy again. */
const stormHoldMs = 30 * 60_000;

/** The tenants that became unhealthy recently enough to be part of a storm. */
export const inStormPeriod = (unhealthy: readonly UnhealthyTenant[], now: Date): UnhealthyTenant[] =>
  unhealthy.filter(({ since }) => now.getTime() - Date.parse(since) <= stormHoldMs);

/** The failures that the closed zone does not account for. */
export const unexplained = (
  unhealthy: readonly UnhealthyTenant[],
  closed: ClosedZone | undefined,
): UnhealthyTenant[] => unhealthy.filter(({ failed }) => !isExplained(failed, closed));

/** Whether so many of the cell's `tenants` became unhealthy close together, in the last half hour, and still are. */
export function isStorm(unhealthy: readonly UnhealthyTenant[], tenants: number, now: Date): boolean {
  const times = inStormPeriod(unhealthy, now)
    .map(({ since }) => Date.parse(since))
    .sort((a, b) => a - b);
  const needed = Math.max(stormFloor, Math.floor(tenants * stormShare) + 1);
  // Whether any `needed` failures in a row fit into the window.
  return times.some((from, index) => (times[index + needed - 1] ?? Infinity) <= from + stormWindowMs);
}

type StormStore = Pick<TenantStore, 'takeDestructiveToken' | 'unhealthyTenants' | 'countInCell'>;

interface StormDeps {
  readonly store: StormStore;
  readonly log: Log;
}

/** Called after `checkStep`, right before a step is performed. An allowed step may have used up a token. */
export async function checkFleet(deps: StormDeps, context: FleetContext): Promise<Verdict> {
  const { step, tenant } = context;
  const removesVoter = commitsToRemoval(context);
  const lacksSurvivor = recoversWithoutSurvivor(context);
  const isApproved = tenant.handover?.accepted !== undefined;
  const isHeldInStorm = removesVoter || preparesDisruption(context) || (lacksSurvivor && !isApproved);
  const isRateLimited = removesVoter || beginsRecovery(step);
  if (!isHeldInStorm && !isRateLimited) return { allowed: true };
  // The cause of these failures is known, and the SQS queue of the repair function limits the rate of their repairs.
  if (repairsClosedZone(step, tenant)) return { allowed: true };

  const storm = isHeldInStorm ? await stormAgainst(deps.store, context) : undefined;
  if (storm !== undefined) {
    const reason = describeHold(storm, tenant.tenantId, lacksSurvivor);
    deps.log.error(reason, { page: true, rule: 'S8', cell: tenant.cell, tenantId: tenant.tenantId });
    return { allowed: false, rule: 'S8', reason };
  }
  return isRateLimited ? takeToken(deps.store, context) : { allowed: true };
}

async function takeToken(store: StormStore, { step, tenant, now }: FleetContext): Promise<Verdict> {
  // A step that is repeated, after a transient refusal by etcd or a crash, has the same key and is not counted twice.
  const key = `${tenant.tenantId} ${step.kind} ${'member' in step ? step.member : ''}`.trim();
  if (await store.takeDestructiveToken(budgetOf(step, tenant), key, now)) return { allowed: true };
  const reason = `cell ${tenant.cell} has performed ${destructivePerMinute} destructive steps within a minute; this step has to wait`;
  return { allowed: false, rule: 'S8', reason };
}

const describeHold = (storm: string, tenantId: string, lacksSurvivor: boolean): string =>
  lacksSurvivor
    ? `quorum is lost and no member is left, but ${storm}: the cluster is not rebuilt until an operator approves (nanny approve ${tenantId}), or for 30 minutes`
    : `${storm}: only quorum-loss recovery continues until an operator intervenes, or for 30 minutes`;

/**
 * Describes the storm that holds this step, if there is one. Members that we have taken out of service count only against
 * further steps for slow members. Otherwise our own reaction to a slow zone would stop the repair of a member that has failed.
 */
async function stormAgainst(
  store: StormStore,
  { step, tenant, now }: FleetContext,
): Promise<string | undefined> {
  const { cell, zones } = tenant;
  const unhealthy = unexplained(await store.unhealthyTenants(cell), zones?.closed).filter(
    ({ failed }) => step.kind === 'note-slowness' || !failed?.isOnlySlow,
  );
  if (unhealthy.length < stormFloor) return undefined;
  // The count is eventually consistent, and may miss a tenant whose record is changing.
  const tenants = Math.max(await store.countInCell(cell), unhealthy.length);
  return isStorm(unhealthy, tenants, now)
    ? `${unhealthy.length} of ${tenants} tenants of cell ${cell} became unhealthy within minutes`
    : undefined;
}

/**
 * Records that a storm blocks the recovery, so that an operator is asked, or clears that mark.
 *
 * @returns undefined if the record is already up to date
 */
export function noteHeld(context: FleetContext, { allowed }: Verdict): TenantRecord | undefined {
  return recoversWithoutSurvivor(context) ? withHeldInStorm(context.tenant, !allowed) : undefined;
}
