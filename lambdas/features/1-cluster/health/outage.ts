// Updates the condition `Ready` from each observation, and tracks the tenant's outage: since when it has not been
// available, and from when that counts for the alarm `not-writable`. An unplanned outage counts at once. A planned one,
// such as a restore, counts only after `quietUntil`.

import { activityOf, detailsOf, hasActivity, hasOwnCluster } from '../../../engine/activity-of.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import { awaitsFirstCluster, withConditionList } from '../../../engine/phase.ts';
import { type Condition, datedCondition } from '../../../model/record/condition.ts';
import { handoverOf } from '../../../model/record/handover.ts';
import { withHealthState } from '../../../model/record/health.ts';
import { pausingAttempt } from '../../../model/record/migration.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { takeCensus } from '../quorum/census.ts';
import { majorityUnreachable, ready } from './conditions/ready.ts';

/**
 * How long the alarm `not-writable` may need to fire after an outage is first reported: up to three minutes for its
 * second period, and a few seconds for a late reconcile.
 */
export const alarmDelayMs = 200_000;
/** A planned outage may last five minutes, plus `perGiBMs` for each GiB of data, before the alarm fires. */
const unreportedMs = 300_000 - alarmDelayMs;
/** To save the database, and to download and restore it, at 30 MiB/s each. */
const perGiBMs = 120_000;
/** If `Ready` is `Unknown` for less than this, that is not recorded. */
const briefUnknownMs = 60_000;
/** After serving for this long, the tenant forgets an earlier period of unknown availability. */
const steadyServiceMs = 180_000;

export const readyOf = ({ status }: TenantRecord): Condition | undefined =>
  status.conditions.find(({ type }) => type === 'Ready');

/** In these activities no cluster is observed, and `Ready` is written together with the phase. */
const hasNoCluster = (tenant: TenantRecord): boolean =>
  hasActivity(tenant, 'hibernated', 'moved', 'vacating', 'failed', 'deleting');

/**
 * Whether a create, a restore, a hibernation or a wake is the reason for an outage that begins now. It is not once its
 * new cluster has formed, even if the operation is still open.
 */
const isPlanned = (tenant: TenantRecord): boolean =>
  (handoverOf(tenant)?.cause ?? 'recover') !== 'recover' ||
  (hasOwnCluster(tenant) && tenant.remediation === undefined && tenant.incarnation.state !== 'formed');

/** Applies an observation to `Ready` and to the outage. Returns the same record if neither has changed. */
export function withAvailability(tenant: TenantRecord, observation: Observation, now: Date): TenantRecord {
  const isUnobserved = tenant.incarnation.state === 'formed' && Object.keys(observation.nannies).length === 0;
  if (hasNoCluster(tenant) || isUnobserved) return withOutage(tenant, now);
  const state = ready({ tenant, observation, now, census: takeCensus(tenant, observation, now) });
  const before = readyOf(tenant);
  // A new message is saved only while the tenant serves, when it counts the members. The messages of other states may
  // change with every observation, so for them only a new reason counts.
  const isMessageCurrent = state.status !== 'True' || before?.message === state.message;
  const isSame =
    (before?.reason === state.reason && isMessageCurrent) ||
    (before?.reason === 'Creating' && state.reason === 'Starting');
  if (isSame) return withOutage(tenant, now);
  const { conditions } = tenant.status;
  const others = conditions.filter(({ type }) => type !== 'Ready');
  const dated = datedCondition(conditions, 'Ready', state, now);
  return withOutage(withConditionList(tenant, [dated, ...others]), now);
}

/** Opens or closes the outage according to `Ready`. Once it is open, only a serving cluster or a hibernation closes it. */
export function withOutage(before: TenantRecord, now: Date): TenantRecord {
  const tenant = withUnconfirmedTime(before, now);
  const { status, reason } = readyOf(tenant) ?? {};
  const isOpen = tenant.health?.outage !== undefined;
  if (status === 'True' || !isServiceExpected(tenant))
    return isOpen ? withHealthState(tenant, { outage: undefined }) : tenant;
  if (isOpen) return tenant;
  // While a migration's cutover keeps the source from accepting writes, the outage is planned until the cutover's
  // deadline.
  const cutover = cutoverOf(tenant);
  if (cutover)
    return withHealthState(tenant, { outage: { since: cutover.startedAt, quietUntil: cutover.deadline } });
  // A tenant that only cannot be observed is the control plane's problem, which has an alarm of its own.
  if (status !== 'False' && reason !== majorityUnreachable && !isPlanned(tenant)) return tenant;
  const since = awaitsFirstCluster(tenant) ? tenant.createdAt : now.toISOString();
  // If the tenant's availability was in doubt already, clients may have been without it for minutes.
  const isQuiet = isPlanned(tenant) && tenant.health?.unconfirmedSince === undefined;
  const quietMs = isQuiet ? unreportedMs + (perGiBMs * dataBytes(tenant)) / 2 ** 30 : 0;
  const outage = {
    since,
    ...(quietMs > 0 && { quietUntil: new Date(Date.parse(since) + quietMs).toISOString() }),
  };
  return withHealthState(tenant, { outage });
}

/**
 * Remembers since when `Ready` has been `Unknown`, because an alarm fires if that lasts too long. An outage or a brief
 * period of service in between does not reset this time.
 */
function withUnconfirmedTime(tenant: TenantRecord, now: Date): TenantRecord {
  const { unconfirmedSince, outage } = tenant.health ?? {};
  const condition = readyOf(tenant);
  if (condition === undefined) return tenant;
  const lastedMs = now.getTime() - Date.parse(condition.since);
  if (!isServiceExpected(tenant) || (condition.status === 'True' && lastedMs >= steadyServiceMs))
    return unconfirmedSince ? withHealthState(tenant, { unconfirmedSince: undefined }) : tenant;
  const beginsUnconfirmed =
    condition.status === 'Unknown' && lastedMs >= briefUnknownMs && !outage && !unconfirmedSince;
  return beginsUnconfirmed ? withHealthState(tenant, { unconfirmedSince: condition.since }) : tenant;
}

/**
 * Whether clients expect the tenant to serve. That begins early in two cases: when a migration fences its source, and
 * when the wake of a hibernated tenant begins its handover.
 */
const isServiceExpected = (tenant: TenantRecord): boolean =>
  activityOf(tenant).service !== 'no' || cutoverOf(tenant) !== undefined || handoverOf(tenant) !== undefined;

const cutoverOf = (tenant: TenantRecord) =>
  activityOf(tenant).controller === 'create' ? pausingAttempt(tenant) : undefined;

/** The size of the data that a planned outage has to move: the largest of the sizes on record. */
function dataBytes(tenant: TenantRecord): number {
  const { space, restore, operation } = tenant;
  const restoring = restore?.operationId === operation?.operationId ? restore : undefined;
  return Math.max(
    space?.dataBytes ?? 0,
    detailsOf(tenant, 'hibernated')?.source.bytes ?? 0,
    restoring?.prepared?.source.bytes ?? restoring?.pin.bytes ?? 0,
  );
}

/** The time until the outage counts for the alarm `not-writable`: 0 if it does, undefined without an outage. */
export function msUntilReported({ health }: TenantRecord, now: Date): number | undefined {
  if (health?.outage === undefined) return undefined;
  const { quietUntil } = health.outage;
  return quietUntil === undefined ? 0 : Math.max(0, Date.parse(quietUntil) - now.getTime());
}

export const isDown = (tenant: TenantRecord, now: Date): boolean => msUntilReported(tenant, now) === 0;

/** During a repair, service that is shorter than this does not restart the wait for the alarm `not-writable`. */
const briefServiceMs = 10_000;

/** Whether the tenant is under repair and has only just begun to serve again. */
export const hasJustReturned = (tenant: TenantRecord, now: Date): boolean => {
  const ready = readyOf(tenant);
  return (
    tenant.remediation !== undefined &&
    ready?.status === 'True' &&
    Math.abs(now.getTime() - Date.parse(ready.since)) < briefServiceMs
  );
};

/** The result of an operation that has been cancelled or undone. */
export function describeUnchanged(tenant: TenantRecord, reason: string): string {
  return tenant.health?.outage === undefined
    ? `${reason}; the cluster is unchanged`
    : `${reason}; the data is unchanged, but the tenant is not available. ${readyOf(tenant)?.message}`;
}
