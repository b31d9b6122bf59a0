import type { Condition, ConditionType } from '../model/record/condition.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import { activityOf } from './activity-of.ts';
import type { Observation } from './observe/observation.ts';
import { awaitsNextCluster } from './phase.ts';

/**
 * Limits for the age of an observation. The sweep checks a healthy tenant every three minutes, and others every minute.
 */

/**
 * The sweep's one-minute schedule cannot explain a reconcile that is this late, so the control plane is slow. Until the
 * reconcile runs, it is unknown whether the tenant is healthy and whether an earlier fault has persisted.
 */
export const lateMs = 120_000;
/** The findings of a reconcile are out of date after this time, regardless of when the next one is due. */
export const freshMs = 300_000;
/**
 * The maximum time from the start of an observation to a step that is based on it (S11). The fastest repair on Fargate
 * takes longer (a new task runs after 50 to 60 s), so an observed fault cannot have been repaired by then.
 */
export const actWithinMs = 30_000;

export const since = (at: string | Date, now: Date): number => now.getTime() - new Date(at).getTime();

/** Why an observation is too old to act on; undefined while it is not. */
export function tooOldToActOn({ at }: Observation, now: Date): string | undefined {
  if (at === undefined || since(at, now) <= actWithinMs) return undefined;
  const seconds = Math.round(since(at, now) / 1000);
  return `the cluster was last observed ${seconds} s ago, but a step must follow within ${actWithinMs / 1000} s: the control plane checks again first`;
}

/** Whether the sweep keeps the tenant's health up to date. In other activities the responsible function reports it. */
const isSwept = (tenant: TenantRecord): boolean => activityOf(tenant).observed === 'regularly';

/** Nobody updates `seenAt` while a new cluster loads its data, but the cluster was observed when it formed. */
function lastSeenAt({ health, schedule, incarnation }: TenantRecord): string {
  const seenAt = health?.seenAt ?? schedule.nextCheckAt;
  return incarnation.state === 'formed' && incarnation.formedAt > seenAt ? incarnation.formedAt : seenAt;
}

/** Whether the members' states and the conditions on the record are out of date. */
export function isHistory(tenant: TenantRecord, now: Date): boolean {
  if (!isSwept(tenant)) return false;
  const [seenAt, { nextCheckAt }] = [lastSeenAt(tenant), tenant.schedule];
  return since(seenAt, now) > freshMs || Math.min(since(seenAt, now), since(nextCheckAt, now)) > lateMs;
}

/**
 * These conditions depend only on the record or on the time of a drill, so a late reconcile does not invalidate them.
 */
const ofTheRecord: readonly ConditionType[] = ['SpreadOverZones', 'BackupProven', 'AuthorityCurrent'];

/**
 * The conditions to show to users. They are `Unknown` if the last reconcile is too old. While a cluster is replaced, its
 * function keeps only `Ready` up to date.
 */
export function conditionsNow(tenant: TenantRecord, now: Date): Condition[] {
  const [seenAt, { status }] = [lastSeenAt(tenant), tenant];
  const isReplaced = awaitsNextCluster(tenant);
  if (!isReplaced && !isHistory(tenant, now)) return status.conditions;
  return status.conditions.map((condition) => {
    if (ofTheRecord.includes(condition.type) || condition.status === 'Unknown') return condition;
    if (isReplaced && (condition.type === 'Ready' || condition.status === 'False')) return condition;
    const minutes = Math.round(since(seenAt, now) / 60_000);
    const when = isReplaced ? 'before the cluster was being replaced' : `${minutes} min ago`;
    const message = `Last seen ${when}, when it was ${condition.status}: ${condition.message}`;
    return {
      ...condition,
      status: 'Unknown',
      reason: isReplaced ? 'BeingReplaced' : 'NotSeenLately',
      message,
      since: seenAt,
    };
  });
}

/** How often the sweep checks a tenant that another function works on. */
const sweepMs = 120_000;
/**
 * The same during an outage, in every activity. The alarm `not-writable` needs a value every two minutes, and a function
 * that keeps running out of time publishes none.
 */
const outageSweepMs = 60_000;

/**
 * When the sweep next checks a tenant that another function works on; that function's own next reconcile is at `at`.
 * The sweep keeps the tenant's health up to date however long the work takes, because a lease says nothing about
 * health.
 */
export function nextSweep(tenant: TenantRecord, at: number, now: Date): number {
  const { seenAt, outage } = tenant.health ?? {};
  if (outage === undefined && !isSwept(tenant)) return at;
  const everyMs = outage === undefined ? sweepMs : outageSweepMs;
  const aging = seenAt === undefined || since(seenAt, now) > everyMs;
  return aging ? now.getTime() : Math.min(at, now.getTime() + everyMs);
}
