// When a tenant's next full snapshot, drill (test restore) and deletion of old backups are due.

import { fnv1a } from '../../../../../contracts/lib/fnv1a.ts';
import { hourMs, minuteMs } from '../../../../../contracts/lib/time-units.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';

/** A share from 0 to 1 that is always the same for one name (FNV-1a). */
const shareOf = (tenantId: string): number => fnv1a(tenantId) / 2 ** 32;

/**
 * The last scheduled time of a full snapshot. Each tenant has its own offset, so that a fleet's backups are spread over
 * the whole interval.
 */
export function slotBefore({ tenantId, spec }: Pick<TenantRecord, 'tenantId' | 'spec'>, now: Date): Date {
  const interval = spec.backup.intervalMinutes * minuteMs;
  const offset = Math.floor(shareOf(tenantId) * interval);
  return new Date(Math.floor((now.getTime() - offset) / interval) * interval + offset);
}

export const slotAfter = (tenant: Pick<TenantRecord, 'tenantId' | 'spec'>, now: Date): Date =>
  new Date(slotBefore(tenant, now).getTime() + tenant.spec.backup.intervalMinutes * minuteMs);

/** The first drill follows soon after the first full snapshot, which should not stay unverified for a day. */
export const firstDrillMs = 10 * minuteMs;
/** An inconclusive drill is retried after this time. */
export const drillAgainMs = 30 * minuteMs;
/** How often old backups are deleted. Keeping them for some hours more costs little, and each listing costs too. */
export const pruneEveryMs = 6 * hourMs;

export function nextDrillAt({ backups, spec }: TenantRecord): Date | undefined {
  const { last, drilledAt, failedDrill, retryDrill } = backups ?? {};
  if (last === undefined) return undefined;
  if (drilledAt === undefined) return new Date(Date.parse(last.endedAt) + firstDrillMs);
  // A full snapshot taken after a failed drill is verified immediately, unless the drill before that had failed too.
  if (failedDrill !== undefined && !failedDrill.again && last.startedAt >= failedDrill.at)
    return new Date(last.endedAt);
  const againMs = failedDrill !== undefined || retryDrill ? drillAgainMs : spec.backup.drillHours * hourMs;
  return new Date(Date.parse(drilledAt) + againMs);
}

export const nextPruneAt = ({ backups, createdAt }: TenantRecord): Date =>
  new Date(Date.parse(backups?.prunedAt ?? createdAt) + pruneEveryMs);
