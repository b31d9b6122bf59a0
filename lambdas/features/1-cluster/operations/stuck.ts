import { activityOf } from '../../../engine/activity-of.ts';
import { runningSince, turnOf } from '../../../model/record/repair.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/** How long a healthy operation may take: enough to move the data of the largest cluster, member by member. */
const operationMs = 60 * 60_000;

/**
 * Since when the current operation or repair has been stuck; undefined while it makes progress. A repair is short, so
 * its whole duration counts. Nothing counts as stuck while automation is paused or a repair waits for its turn.
 */
export function stuckSince(tenant: TenantRecord, now: Date): string | undefined {
  const { paused, remediation, operation, migration, createdAt } = tenant;
  const { backoff } = tenant.schedule;
  if (paused !== undefined || turnOf(tenant) !== undefined) return undefined;
  // The earliest of three times counts, if it has passed: the first of a series of failed steps, the start of a repair,
  // and the time by which the operation should have ended.
  const times: number[] = [];
  if (backoff !== undefined) times.push(Date.parse(backoff.since));
  if (remediation !== undefined) times.push(Date.parse(runningSince(remediation)));
  // The create of a migration waits for its user, so it counts only from the cutover.
  if (operation !== undefined && activityOf(tenant).name !== 'migrating') {
    const begun = Date.parse(operation.since);
    times.push(Math.max(begun, Date.parse(migration?.attempt?.startedAt ?? createdAt)) + operationMs);
  }
  const since = Math.min(...times.filter((time) => time <= now.getTime()));
  return Number.isFinite(since) ? new Date(since).toISOString() : undefined;
}
