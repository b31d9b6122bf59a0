import { ConflictError, orUnreadable, UnreadableRecordError } from '../../../../../contracts/lib/errors.ts';
import type { Log } from '../../../../../contracts/lib/log.ts';
import { dispatch } from '../../../../engine/dispatch.ts';
import type { Clock, Ids } from '../../../../engine/ports/clock.ts';
import type { Dispatcher } from '../../../../engine/ports/dispatcher.ts';
import type { TenantStore } from '../../../../engine/ports/tenant-store.ts';
import { repairWaitMs, type TurnDeps } from '../../../../engine/turns.ts';
import { updateTenant } from '../../../../engine/update-tenant.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import type { VersionGate } from '../../../1-cluster/versions/version-rules.ts';
import { planFleet, readsFor } from '../plan.ts';
import type { Rollout } from '../rollout.ts';
import { withFleetPatch } from '../tenant.ts';
import { idsOf, readTenants } from './read-tenants.ts';

export interface FleetDeps {
  readonly cell: TurnDeps['cell'];
  readonly store: TenantStore;
  readonly dispatcher: Dispatcher;
  readonly clock: Clock;
  readonly ids: Pick<Ids, 'ulid'>;
  readonly log: Log;
  readonly gate: VersionGate;
}

const everyMs = 3_000;

/**
 * Runs turns of a fleet patch, a few seconds apart, while it is running and time is left. It reads only the tenants
 * that matter now and starts ordinary patch operations, which follow all safety rules themselves. A failure of a tenant
 * that begins and ends between two turns is missed.
 *
 * The sweep drives the rollout, because Step Functions would add a second engine.
 */
export async function serveFleet(deps: FleetDeps, deadline: Date): Promise<void> {
  let known: string[] | undefined;
  for (;;) {
    const now = deps.clock.now();
    const rollout = await orUnreadable(deps.store.getRollout());
    if (rollout instanceof UnreadableRecordError) return;
    if (rollout?.state !== 'running' || now.getTime() + everyMs >= deadline.getTime()) return;
    if (now.toISOString() < (rollout.automatic?.beginsAt ?? '')) return;
    // Listed once: the list is long, and the next round finds tenants that are created meanwhile.
    known ??= await idsOf(deps.store);
    if (!(await takeTurn(deps, rollout, known, now))) return;
    await deps.clock.sleep(everyMs);
  }
}

/**
 * One turn reads the tenants, plans (../plan.ts), saves the rollout and starts the patches.
 * @returns false if another sweep has saved a turn meanwhile
 */
async function takeTurn(
  deps: FleetDeps,
  rollout: Rollout,
  known: readonly string[],
  now: Date,
): Promise<boolean> {
  const unhealthy = await deps.store.unhealthyTenants(deps.cell.id);
  const wanted = readsFor(rollout, { tenantIds: known, unhealthy }, now);
  const { tenants, unreadable } = await readTenants(deps.store, wanted);
  const repairsWait = (await repairWaitMs(deps)) > 0;
  const turn = planFleet(
    rollout,
    { tenantIds: known, tenants, unreadable, unhealthy, repairsWait },
    deps.gate,
    now,
  );
  try {
    const next = { ...turn.rollout, recordVersion: rollout.recordVersion + 1, updatedAt: now.toISOString() };
    // Saved first, so that every started tenant is on record.
    if (JSON.stringify(turn.rollout) !== JSON.stringify(rollout)) {
      await deps.store.saveRollout(next, rollout.recordVersion);
    }
  } catch (error) {
    if (error instanceof ConflictError) return false;
    throw error;
  }
  const { rolloutId, version } = rollout;
  if (turn.stops !== undefined) {
    deps.log.error(`The fleet patch to ${version} has stopped: ${turn.stops}`, { page: true, rolloutId });
  }
  for (const tenantId of turn.start) await start(deps, turn.rollout, tenants.get(tenantId)!);
  return true;
}

async function start(deps: FleetDeps, rollout: Rollout, tenant: TenantRecord): Promise<void> {
  const now = deps.clock.now();
  const at = now.toISOString();
  const newId = deps.ids.ulid();
  const { saved, tenant: next } = await updateTenant(deps, tenant, (stored) =>
    withFleetPatch(stored, rollout, newId, deps.gate, now),
  );
  if (!saved || next === undefined) return;
  const { tenantId } = next;
  const { version } = tenant.spec;
  const change =
    version === rollout.version ? 'the image of a later deploy' : `version ${version} → ${rollout.version}`;
  const urgency = rollout.ignoreWindows ? ', regardless of the maintenance window' : '';
  const message = `Patch requested by fleet patch ${rollout.rolloutId}${urgency}: ${change}`;
  // An urgent rollout may have started a patch that was waiting, which keeps its id and its history.
  const operationId = next.operation?.operationId ?? newId;
  const waiting = operationId === newId ? undefined : await deps.store.getOperation(tenantId, operationId);
  await deps.store.putOperation({
    operationId,
    tenantId,
    // A hibernated tenant gets no patch operation: only its spec has changed, and that update is already complete.
    ...(next.operation === undefined
      ? { kind: 'update', state: 'succeeded', endedAt: at }
      : { kind: 'patch', state: 'pending', ...(rollout.fast && { fast: rollout.fast }) }),
    requestedBy: rollout.requestedBy,
    createdAt: at,
    steps: [],
    ...waiting,
    updatedAt: at,
    message,
  });
  const event = { eventId: deps.ids.ulid(), tenantId, at, kind: 'decided' as const, message, operationId };
  await deps.store.appendEvent({ ...event, requestedBy: rollout.requestedBy });
  // Tenants of other cells are now due, and their own sweep handles them.
  if (next.cell === deps.cell.id) await dispatch(deps, next, deps.clock.now(), { kind: 'changed' });
}
