import { ControlPlaneError } from '../../../../contracts/lib/errors.ts';
import type { Log } from '../../../../contracts/lib/log.ts';
import { hourMs } from '../../../../contracts/lib/time-units.ts';
import { isIdle } from '../../../engine/activity-of.ts';
import { showsAvailable } from '../../../engine/phase.ts';
import type { Clock, Ids } from '../../../engine/ports/clock.ts';
import type { TenantStore } from '../../../engine/ports/tenant-store.ts';
import { updateTenant } from '../../../engine/update-tenant.ts';
import { membersIn } from '../../../model/members.ts';
import { controlPlane } from '../../../model/operation.ts';
import { dueAt } from '../../../model/record/engine.ts';
import type { Sizing } from '../../../model/record/sizing.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { withAdjustedSpec } from '../operations/adjustments.ts';
import { deferredOf } from '../operations/deferred.ts';
import { sizeAdviceIsDue } from './due.ts';
import { actOn, adviseSize, type HourlyLoad, type SizeAdvice, shrinkHours } from './plan.ts';

/** Hourly CloudWatch metrics of one tenant. */
export interface LoadHistory {
  /** @throws TransientError when CloudWatch does not answer, ControlPlaneError when it refuses to */
  hours(tenantId: string, from: Date, to: Date): Promise<HourlyLoad[]>;
}

export interface SizeAdviceDeps {
  readonly store: Pick<TenantStore, 'get' | 'save' | 'putOperation' | 'appendEvent'>;
  readonly loads: LoadHistory;
  readonly clock: Clock;
  readonly ids: Pick<Ids, 'ulid'>;
  readonly log: Log;
}

/**
 * Records the recommended size and, if the spec has `autoscale`, begins the resize. Only the record determines when
 * this is due, so a lost or duplicate message does no harm. The resize is an ordinary operation: the record becomes due
 * immediately, and the sweep passes it to the scale function.
 */
export async function adviseTenant(
  deps: SizeAdviceDeps,
  tenantId: string,
): Promise<'gone' | 'not-due' | 'advised' | 'resizing'> {
  const now = deps.clock.now();
  const tenant = await deps.store.get(tenantId);
  if (tenant === undefined) return 'gone';
  if (!sizeAdviceIsDue(tenant, now)) return 'not-due';
  const { size } = tenant.spec;
  // Metrics are percentages of a member's size, so they count only from the time at which all voters had the size of the
  // spec. `made` is the spec that a member was launched with.
  const allHaveSize = membersIn(tenant, 'voting').every(
    ({ made }) => made === undefined || made.size === size,
  );
  const knownSince = tenant.sizing?.size === size ? tenant.sizing.since : newestJoined(tenant);
  const since = (allHaveSize ? knownSince : undefined) ?? now.toISOString();
  const advice: SizeAdvice = allHaveSize
    ? await adviseFromMetrics(deps, tenant, since)
    : {
        reason: `its members are being resized to ${size}: until that is done, the metrics cover two sizes`,
      };
  const operationId = deps.ids.ulid();
  let began: { readonly to: string } | undefined;
  const { saved, tenant: next } = await updateTenant(deps, tenant, (stored) => {
    // This callback runs again if another writer has changed the record meanwhile.
    began = undefined;
    if (stored.spec.size !== size) return undefined;
    const { changedAt } = stored.sizing ?? {};
    const action = actOn(
      advice,
      { spec: stored.spec, sizing: stored.sizing, isIdle: mayResize(stored) },
      now,
    );
    const sizing: Sizing = {
      at: now.toISOString(),
      ...(advice.recommended !== undefined && { recommended: advice.recommended }),
      reason: advice.reason,
      size,
      since,
      ...(changedAt !== undefined && { changedAt }),
      ...('not' in action && autoscaleWantsChange(stored, advice.recommended) && { held: action.not }),
    };
    if (!('to' in action)) return { ...stored, sizing };
    began = action;
    return {
      ...dueAt(withAdjustedSpec(stored, { size: action.to }, 'autoscale'), now),
      sizing: { ...sizing, changedAt: now.toISOString() },
      generation: stored.generation + 1,
      operation: {
        operationId,
        kind: 'resize',
        before: { size: stored.spec.size },
        since: now.toISOString(),
      },
    };
  });
  if (!saved || next === undefined) return 'not-due';
  if (began === undefined) return 'advised';
  await appendToTimeline(deps, next, operationId, `Autoscale: size ${size} → ${began.to}: ${advice.reason}`);
  return 'resizing';
}

async function adviseFromMetrics(
  deps: SizeAdviceDeps,
  { tenantId, spec }: TenantRecord,
  since: string,
): Promise<SizeAdvice> {
  const now = deps.clock.now();
  const from = new Date(now.getTime() - (shrinkHours + 1) * hourMs);
  return deps.loads.hours(tenantId, from, now).then(
    (hours) => adviseSize(spec.size, hours, now, new Date(since)),
    (error: unknown) => refused(deps, tenantId, error),
  );
}

/**
 * If CloudWatch refuses the query, an immediate retry cannot help. The refusal becomes the reason of the advice, and
 * the next query follows in an hour. Transient errors are thrown, so that the queue redelivers the message.
 */
function refused({ log }: SizeAdviceDeps, tenantId: string, error: unknown): SizeAdvice {
  if (!(error instanceof ControlPlaneError) || error.retryable) throw error;
  log.error("CloudWatch refused the query for the tenant's metrics.", { tenantId, error });
  return {
    reason: `CloudWatch refused the query for the tenant's metrics (${error.code}): no size is recommended`,
  };
}

const autoscaleWantsChange = ({ spec }: TenantRecord, recommended: string | undefined): boolean =>
  spec.autoscale !== undefined && recommended !== spec.size;

/** When the newest voter joined: members have had their size since then, if the record does not say. */
const newestJoined = (tenant: TenantRecord): string | undefined =>
  membersIn(tenant, 'voting')
    .map(({ joinedAt }) => joinedAt)
    .sort()
    .at(-1);

/** The tenant is healthy, no function works on it, no resize is deferred, and a CA rotation is at most waiting. */
const mayResize = (tenant: TenantRecord): boolean => {
  const { pki, lease } = tenant;
  return (
    showsAvailable(tenant) &&
    isIdle(tenant) &&
    (lease ?? deferredOf(tenant, 'resize')) === undefined &&
    (pki?.rollover === undefined || ['wanted', 'grace'].includes(pki.rollover.phase))
  );
};

async function appendToTimeline(
  { store, clock, ids }: SizeAdviceDeps,
  { tenantId }: TenantRecord,
  operationId: string,
  message: string,
): Promise<void> {
  const at = clock.now().toISOString();
  await store.putOperation({
    operationId,
    tenantId,
    kind: 'resize',
    state: 'pending',
    requestedBy: controlPlane,
    createdAt: at,
    updatedAt: at,
    message,
    steps: [],
  });
  await store.appendEvent({
    eventId: ids.ulid(),
    tenantId,
    at,
    kind: 'decided',
    message,
    operationId,
    requestedBy: controlPlane,
  });
}
