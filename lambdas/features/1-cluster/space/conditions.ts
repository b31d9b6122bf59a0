import { describeBytes, plural } from '../../../../contracts/api/amounts.ts';
import { reclaimShare } from '../../../../contracts/api/reclaim-share.ts';
import { sizeForDatabase } from '../../../../contracts/etcd/memory.ts';
import { sizeClasses } from '../../../../contracts/spec/spec.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import { isAnswered } from '../../../engine/observe/observation.ts';
import type { ConditionState } from '../../../model/record/condition.ts';
import { isFalse, isTrue, isUnknown, noAnswer } from '../../../model/record/condition.ts';
import type { DatabaseUsage } from '../../../model/record/database-usage.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { describeCeiling } from './growth.ts';
import { quotaUsed, spaceAgainMs } from './observe.ts';
import { type Forecast, forecastOf, quotaBytesOf, usageSeen } from './observe-usage.ts';

/** The minimum free share of a disk. Below it, etcd's next snapshot or defragmentation may not fit. */
const freeShare = 0.1;
/** Below half of the quota, fast growth is usually an import, or history that the next compaction removes. */
const warning = { share: 0.5, withinSeconds: 3_600 };

export const growingFast = 'GrowingFast';

type Input = { readonly tenant: TenantRecord; readonly observation: Observation; readonly now: Date };

/**
 * The condition `SpaceAvailable`: whether the database has room within its quota, and the members on their disks. The
 * quota is checked first, because it is what makes etcd refuse writes.
 */
export function spaceAvailable({ tenant, observation, now }: Input): ConditionState {
  const { nannies } = observation;
  if (!isAnswered(observation)) return noAnswer;
  const used = quotaUsed(tenant, observation);
  const usage = usageSeen(tenant, observation, now);
  const forecast = usage && forecastOf(usage, quotaBytesOf(tenant));
  const advice = memoryAdvice(tenant, observation);
  const shortage =
    `The database uses ${percent(used)} of its quota.${forecast ? describeForecast(forecast) : ''}` +
    ` Run "nanny top ${tenant.tenantId}" to see what fills it.${advice}`;
  if (used > reclaimShare) return quotaShortage(tenant, used, shortage, now);
  const nearlyFullDisks = Object.entries(nannies).flatMap(([name, nanny]) => {
    const disk = nanny.reachable ? nanny.status.disk : undefined;
    return disk && disk.freeBytes < disk.totalBytes * freeShare
      ? [`${name} (${percent(disk.freeBytes / disk.totalBytes)} free)`]
      : [];
  });
  if (nearlyFullDisks.length > 0)
    return isFalse('DiskNearlyFull', `The disk is nearly full: ${nearlyFullDisks.join(', ')}.`);
  if (!Object.values(nannies).some((nanny) => nanny.reachable && nanny.status.self))
    return isUnknown('NoAnswer', 'No etcd reports the size of its database.');
  if (isGrowingFast(tenant, usage)) return isTrue(growingFast, shortage);
  return isTrue(
    advice === '' ? 'BelowQuota' : 'LargerSizeRecommended',
    `The database is below 85 % of its quota, and the disks have enough free space.${advice}`,
  );
}

function quotaShortage(tenant: TenantRecord, used: number, shortage: string, now: Date): ConditionState {
  // Members that still have a smaller quota than the spec's are about to get room.
  const membersHaveFullQuota = quotaBytesOf(tenant) >= tenant.spec.quotaMiB * 2 ** 20;
  // Until a repair has compacted it, the database may be only history. The next attempt ends within a second pause.
  const isCompacted = now.getTime() - Date.parse(tenant.space?.triedAt ?? '') < 2 * spaceAgainMs;
  const ceiling =
    membersHaveFullQuota && isCompacted ? describeCeiling(tenant.tenantId, tenant.spec, used) : undefined;
  return ceiling === undefined
    ? isFalse('QuotaNearlyUsed', shortage)
    : isFalse('QuotaCeilingReached', `The database is nearly full, and ${ceiling}. ${shortage}`);
}

export function isGrowingFast(tenant: TenantRecord, usage: DatabaseUsage | undefined): boolean {
  const quotaBytes = quotaBytesOf(tenant);
  if (usage === undefined || usage.sizeBytes <= quotaBytes * warning.share) return false;
  return (forecastOf(usage, quotaBytes)?.fullInSeconds ?? Infinity) < warning.withinSeconds;
}

function describeForecast({ bytesPerSecond, fullInSeconds }: Forecast): string {
  const minutes = Math.round(fullInSeconds / 60);
  const time =
    minutes < 2
      ? plural(fullInSeconds, 'second')
      : minutes < 120
        ? plural(minutes, 'minute')
        : minutes < 48 * 60
          ? plural(Math.round(minutes / 60), 'hour')
          : plural(Math.round(minutes / 1_440), 'day');
  return ` It grows by ${describeBytes(bytesPerSecond * 60)} a minute and will reach the quota in about ${time}.`;
}

/** Empty while the database fits into the memory of the tenant's size. */
function memoryAdvice({ tenantId, spec }: TenantRecord, { nannies }: Observation): string {
  const sizes = Object.values(nannies).map((nanny) => (nanny.reachable && nanny.status.self?.dbSize) || 0);
  const size = sizeForDatabase(Math.max(0, ...sizes));
  return sizeClasses[size].memory > sizeClasses[spec.size].memory
    ? ` It has outgrown the memory of the size ${spec.size}, which can slow reads down. Recommended: nanny resize ${tenantId} --size ${size}`
    : '';
}

const percent = (ratio: number): string => `${Math.round(ratio * 100)} %`;
