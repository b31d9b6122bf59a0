import { ConflictError, orUnreadable, UnreadableRecordError } from '../../../../../contracts/lib/errors.ts';
import type { Log } from '../../../../../contracts/lib/log.ts';
import type { MetricSink } from '../../../../engine/ports/metrics.ts';
import type { TenantStore } from '../../../../engine/ports/tenant-store.ts';
import { repairWaitMs, type TurnDeps } from '../../../../engine/turns.ts';
import { type CellHealth, planClosure, troubleIn } from '../../../../safety/zone-outage.ts';
import { stoppedByItself } from '../../fleet/plan.ts';

export interface CellHealthDeps extends TurnDeps {
  readonly store: TenantStore;
  readonly metrics: Pick<MetricSink, 'fleet'>;
  readonly log: Log;
}

/**
 * Runs once in each round of the sweep. It publishes the metrics of the whole cell, closes an Availability Zone to new
 * members if many tenants have failed there, and reopens it later. The `closure` is the stored state of that zone.
 */
export async function sweepCellHealth(deps: CellHealthDeps): Promise<void> {
  const { cell, store, clock, metrics } = deps;
  const [unhealthy, tenants, closure, waitMs, rollout] = await Promise.all([
    store.unhealthyTenants(cell.id),
    store.countInCell(cell.id),
    orUnreadable(store.getZoneClosure()),
    repairWaitMs(deps),
    orUnreadable(store.getRollout()),
  ]);
  const isReadable = !(closure instanceof UnreadableRecordError);
  const health = {
    cell: cell.id,
    tenants,
    unhealthy,
    closure: isReadable ? closure : undefined,
    repairWaitMs: waitMs,
  };
  const { isStorm, isZoneOutage } = troubleIn(health, clock.now());
  // Only a fleet patch that has stopped by itself counts, not one that an operator has stopped.
  const isPatchStopped =
    !(rollout instanceof UnreadableRecordError) &&
    rollout?.state === 'stopped' &&
    rollout.stopped?.by === stoppedByItself;
  metrics.fleet({
    SweepRounds: 1,
    StormStop: Number(isStorm),
    ZoneOutage: Number(isZoneOutage),
    PatchStopped: Number(isPatchStopped),
    SickTenants: unhealthy.length,
    Tenants: tenants,
    QueuedSeconds: Math.round(waitMs / 1000),
    // Other functions report these when they occur. The zeros tell a healthy cell from a silent one on the dashboard.
    UnseenSeconds: 0,
    ApiThrottled: 0,
    OperationsFailed: 0,
  });
  if (isReadable) await changeClosure(deps, health);
}

async function changeClosure({ store, clock, log }: CellHealthDeps, health: CellHealth): Promise<void> {
  const next = planClosure(health, clock.now());
  if (next === undefined) return;
  const version = health.closure?.recordVersion ?? 0;
  try {
    await store.saveZoneClosure({ ...next, recordVersion: version + 1 }, version);
  } catch (error) {
    // Another cell or an operator was first.
    if (error instanceof ConflictError) return;
    throw error;
  }
  if (next.state !== health.closure?.state)
    log.warn(`${next.zone} is ${next.state === 'open' ? 'open again' : 'closed'}: ${next.reason}`, {
      zone: next.zone,
    });
}
