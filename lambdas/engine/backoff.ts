import { exponentialMs } from '../../contracts/lib/exponential.ts';
import { withSchedule } from '../model/record/engine.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import { controllerOf } from './activity-of.ts';
import { awaitsNextCluster } from './phase.ts';
import type { Decision } from './step.ts';

const longestMs = 300_000;
/** While a recovery, a restore or a wake keeps clients waiting. */
const longestInOutageMs = 30_000;

/** 2, 4, 8 ... seconds after the 1st, 2nd, 3rd failure, at most 5 minutes. */
export const backoffMs = (failures: number): number =>
  exponentialMs(failures, { firstMs: 1_000, maxMs: longestMs });

/** Notes a failed attempt. By default it is one more than the record has counted. */
export function withBackoff(
  tenant: TenantRecord,
  reason: string,
  now: Date,
  failures = failuresOf(tenant) + 1,
): TenantRecord {
  const controller = controllerOf(tenant);
  const most = awaitsNextCluster(tenant) ? longestInOutageMs : longestMs;
  const until = new Date(now.getTime() + Math.min(most, backoffMs(failures))).toISOString();
  const before =
    tenant.schedule.backoff?.controller === controller ? tenant.schedule.backoff.since : undefined;
  const since = before ?? now.toISOString();
  return withSchedule(tenant, {
    backoff: { controller, failures, until, reason: reason.slice(0, 1000), since },
  });
}

const failuresOf = (tenant: TenantRecord): number =>
  tenant.schedule.backoff?.controller === controllerOf(tenant) ? tenant.schedule.backoff.failures : 0;

export const withoutBackoff = (tenant: TenantRecord): TenantRecord =>
  withSchedule(tenant, { backoff: undefined });

/** A wait for the rest of the back-off, if the current controller has one. */
export function backoffWait(tenant: TenantRecord, now: Date): Decision<never> | undefined {
  const { backoff } = tenant.schedule;
  if (backoff === undefined || backoff.controller !== controllerOf(tenant)) return undefined;
  const left = Date.parse(backoff.until) - now.getTime();
  if (left <= 0) return undefined;
  return {
    kind: 'wait',
    name: 'back-off',
    reason: `attempt ${backoff.failures} failed (${backoff.reason}); trying again at ${backoff.until}`,
    recheckSeconds: Math.ceil(left / 1000),
  };
}
