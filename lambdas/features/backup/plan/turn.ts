import { isInService } from '../../../engine/controller-of.ts';
import type { TenantRecord } from '../../../model/tenant.ts';
import { handoverOf } from '../../handover/state.ts';
import type { Backups } from '../state.ts';

/**
 * Whether backups may be taken now. They run concurrently with everything except the creation or end of a cluster, and
 * also while automation is paused, because they change nothing. A tenant that is being deleted gets only its final
 * backup (final.ts).
 */
export function mayBackUp(tenant: TenantRecord): boolean {
  const { status, incarnation, backups } = tenant;
  const handover = handoverOf(tenant);
  const isReplaced =
    handover !== undefined && (handover.cause === 'recover' || handover.stage.name !== 'prepare');
  if (incarnation.state !== 'formed' || isReplaced) return false;
  return status.phase === 'deleting' ? backups?.wanted?.reason === 'before-delete' : isInService(tenant);
}

export const shippingMemberOf = ({ backups, incarnation }: TenantRecord): Backups['holder'] =>
  backups?.holder?.incarnation === incarnation.number ? backups.holder : undefined;

export const runningOf = ({ backups, incarnation }: TenantRecord): Backups['running'] =>
  backups?.running?.incarnation === incarnation.number ? backups.running : undefined;

export const withBackups = (tenant: TenantRecord, change: Partial<Backups>): TenantRecord => ({
  ...tenant,
  backups: { ...tenant.backups, ...change },
});

/** The longest pause between attempts. A late backup is worse than a failed attempt. */
const longestPauseMs = 60_000;

export function withTrouble(tenant: TenantRecord, reason: string, now: Date): TenantRecord {
  const failures = (tenant.backups?.trouble?.failures ?? 0) + 1;
  const pauseMs = Math.min(longestPauseMs, 1_000 * 2 ** Math.min(failures, 10));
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
