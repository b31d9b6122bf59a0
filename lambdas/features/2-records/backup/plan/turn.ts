// Reads and changes the state of the backup work in a tenant's record: who uploads the changes, which snapshot is in
// progress, and how long to pause after a failure. Entries of an earlier incarnation of the cluster are ignored.

import { exponentialMs } from '../../../../../contracts/lib/exponential.ts';
import { activityOf } from '../../../../engine/activity-of.ts';
import type { Backups } from '../../../../model/record/backup.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';

/** Backups change nothing, so they also run during a pause. */
export const mayBackUp = (tenant: TenantRecord): boolean => activityOf(tenant).isBackedUp;

/** The member that uploads the changes to S3, and its progress. */
export const shippingMemberOf = ({ backups, incarnation }: TenantRecord): Backups['holder'] =>
  backups?.holder?.incarnation === incarnation.number ? backups.holder : undefined;

/** The full snapshot in progress. */
export const runningOf = ({ backups, incarnation }: TenantRecord): Backups['running'] =>
  backups?.running?.incarnation === incarnation.number ? backups.running : undefined;

export const withBackups = (tenant: TenantRecord, change: Partial<Backups>): TenantRecord => ({
  ...tenant,
  backups: { ...tenant.backups, ...change },
});

/** The longest pause between attempts. A late backup is worse than a failed attempt. */
const longestPauseMs = 60_000;

/** Records a failed attempt. The pause before the next one doubles with each failure. */
export function withTrouble(tenant: TenantRecord, reason: string, now: Date): TenantRecord {
  const failures = (tenant.backups?.trouble?.failures ?? 0) + 1;
  const pauseMs = exponentialMs(failures, { firstMs: 1_000, maxMs: longestPauseMs });
  const until = new Date(now.getTime() + pauseMs).toISOString();
  return withBackups(tenant, { trouble: { failures, until, reason: reason.slice(0, 1_000) } });
}

export const withoutTrouble = ({ trouble: _trouble, ...backups }: Backups): Backups => backups;

/**
 * The backup function schedules its own next reconcile. If that is this late, the message is lost and is sent again.
 */
const lostPassMs = 30_000;

/**
 * Whether a reconcile request for the backup function was lost. An operation that waits for a backup reconciles the
 * tenant so often that the sweep never finds it due, and would never notice.
 * @param since when the work was requested
 */
export function isPassLost(
  { backups, schedule }: TenantRecord,
  now: Date,
  since = backups?.running?.startedAt ?? backups?.wanted?.since,
): boolean {
  if (since === undefined) return false;
  const asked = Math.max(Date.parse(since), Date.parse(schedule.messages?.backup ?? since));
  return now.getTime() - asked > lostPassMs;
}
