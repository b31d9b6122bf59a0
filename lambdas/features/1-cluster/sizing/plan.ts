// Recommends a size class from a tenant's hourly CPU use, memory use and database size (`adviseSize`), and decides
// whether autoscale may follow that recommendation now (`actOn`).

import { sizeForDatabase } from '../../../../contracts/etcd/memory.ts';
import { hourMs } from '../../../../contracts/lib/time-units.ts';
import {
  type SizeClass,
  sizeClasses,
  sizesInOrder,
  type TenantSpec,
} from '../../../../contracts/spec/spec.ts';
import type { Sizing } from '../../../model/record/sizing.ts';
import { windowOpens } from '../operations/window.ts';

/** The peak load of one hour, in percent of the members' size class at that time. Absent if there is no data. */
export interface HourlyLoad {
  /** Beginning of the hour. */
  readonly at: Date;
  readonly cpuPercent?: number;
  readonly memoryPercent?: number;
  readonly dbSizeBytes?: number;
}

/** Hours in a row above `growAbove` before a larger class is advised: an hour may be a defragmentation or a restore. */
export const growHours = 3;
export const growAbove = 75;
/** The larger class has to fit the load with at most this much of it used, in percent. */
const growTo = 60;
/** Each of these hours has to fit into the smaller class, with at most `shrinkBelow` percent used; a few may be unknown. */
export const shrinkHours = 24;
/** At least this many of those hours must have metrics. */
const shrinkKnownHours = 20;
/** Far below `growAbove`: after a cluster has shrunk, its load has to grow by more than half before it grows again. */
export const shrinkBelow = 45;
/** Pause after a resize, because earlier metrics belong to another class and caches have to fill. */
export const coolDownHours = 6;

const rank = (size: SizeClass): number => sizesInOrder.indexOf(size);

type Resource = 'cpu' | 'memory';

export interface SizeAdvice {
  /** Absent if there are not enough metrics. */
  readonly recommended?: SizeClass;
  /** Human-readable: why this size is recommended, or why none is. */
  readonly reason: string;
  /** The resources that the tenant lacks, if a larger size is recommended. */
  readonly lacks?: readonly Resource[];
}

/**
 * Recommends a size class for a tenant's load. Growing takes hours and shrinking a day, and their thresholds are far
 * apart, so a fluctuating load changes nothing. The class is never too small for the database.
 * @param since when the members got this size; earlier metrics belong to another class
 */
export function adviseSize(
  size: SizeClass,
  hours: readonly HourlyLoad[],
  now: Date,
  since: Date | undefined,
): SizeAdvice {
  const valid = hours
    .filter(({ at }) => at.getTime() >= (since?.getTime() ?? 0) && at <= now)
    .sort((a, b) => b.at.getTime() - a.at.getTime());
  const recent = valid.filter(({ at }) => now.getTime() - at.getTime() <= (growHours + 1) * hourMs);
  const database = recent.find(({ dbSizeBytes }) => dbSizeBytes !== undefined)?.dbSizeBytes;
  const known = recent.filter(isKnown);
  if (known.length === 0 || database === undefined) {
    return {
      reason: `CloudWatch has no metrics for the last ${growHours} hours: no size is recommended`,
    };
  }
  const smallestForDatabase = sizeForDatabase(database);
  if (rank(smallestForDatabase) > rank(size)) {
    const mib = Math.round(database / 1024 ** 2);
    return {
      recommended: smallestForDatabase,
      reason: `a database of ${mib} MiB needs more than ${sizeClasses[size].memory} MiB of memory`,
      lacks: ['memory'],
    };
  }
  // Only full hours count: the current one may be a single bad minute so far.
  const busy = known.filter(({ at }) => at.getTime() + hourMs <= now.getTime()).slice(0, growHours);
  if (busy.length === growHours && busy.every((hour) => peakPercent(hour, size, size) > growAbove)) {
    const fits = (each: SizeClass): boolean => busy.every((hour) => peakPercent(hour, size, each) <= growTo);
    const larger = sizesInOrder.slice(rank(size) + 1);
    const wanted = larger.find(fits) ?? larger.at(-1);
    if (wanted !== undefined) {
      return {
        recommended: wanted,
        reason: `above ${growAbove} % for ${growHours} hours (${describeLoad(busy[0]!)})`,
        lacks: (['cpu', 'memory'] as const).filter((resource) =>
          busy.some((hour) => hour[`${resource}Percent`]! > growAbove),
        ),
      };
    }
    return {
      recommended: size,
      reason: `above ${growAbove} % for ${growHours} hours, and there is no larger class`,
    };
  }
  const smaller = sizesInOrder[rank(size) - 1];
  const day = valid.filter(
    (hour) => isKnown(hour) && now.getTime() - hour.at.getTime() <= shrinkHours * hourMs,
  );
  if (
    smaller !== undefined &&
    rank(smaller) >= rank(smallestForDatabase) &&
    day.length >= shrinkKnownHours &&
    day.every((hour) => peakPercent(hour, size, smaller) <= shrinkBelow)
  ) {
    return {
      recommended: smaller,
      reason: `the load of the last day would have used at most ${shrinkBelow} % of ${smaller}`,
    };
  }
  return { recommended: size, reason: `fits (${describeLoad(known[0]!)})` };
}

const isKnown = ({ cpuPercent, memoryPercent }: HourlyLoad): boolean =>
  cpuPercent !== undefined && memoryPercent !== undefined;

/** The higher of CPU and memory use, in percent of the class `of`, for a load that was measured in the class `seenIn`. */
function peakPercent(
  { cpuPercent = 0, memoryPercent = 0 }: HourlyLoad,
  seenIn: SizeClass,
  of: SizeClass,
): number {
  const [from, to] = [sizeClasses[seenIn], sizeClasses[of]];
  return Math.max((cpuPercent * from.cpu) / to.cpu, (memoryPercent * from.memory) / to.memory);
}

const describeLoad = ({ cpuPercent = 0, memoryPercent = 0 }: HourlyLoad): string =>
  `CPU ${Math.round(cpuPercent)} %, memory ${Math.round(memoryPercent)} %`;

export type Action = { readonly to: SizeClass } | { readonly not: string };

/** Whether to follow the advice now. `not` is the human-readable reason against it. */
export function actOn(
  { recommended, lacks }: SizeAdvice,
  {
    spec,
    sizing,
    isIdle,
  }: {
    readonly spec: Pick<TenantSpec, 'size' | 'autoscale' | 'maintenanceWindow'>;
    readonly sizing: Sizing | undefined;
    /** No operation is in progress, and all members are healthy. */
    readonly isIdle: boolean;
  },
  now: Date,
): Action {
  const { size, autoscale, maintenanceWindow } = spec;
  if (recommended === undefined) return { not: 'there are not enough metrics' };
  if (autoscale === undefined) return { not: 'autoscale is off' };
  const bounded =
    sizesInOrder[Math.min(rank(autoscale.max), Math.max(rank(autoscale.min), rank(recommended)))]!;
  if (bounded === size) {
    return {
      not:
        recommended === size
          ? 'the size fits'
          : `autoscale allows ${autoscale.min}..${autoscale.max}, not ${recommended}`,
    };
  }
  // `autoscale.max` is below what the load needs. Keep the size if the members are already larger than that, or if the
  // allowed size has no more of the resource that they lack.
  const addsNothing = lacks?.every(
    (resource) => sizeClasses[bounded][resource] === sizeClasses[size][resource],
  );
  if (rank(bounded) < rank(recommended) && (rank(bounded) < rank(size) || addsNothing)) {
    return { not: `autoscale allows at most ${autoscale.max}, and the load needs at least ${recommended}` };
  }
  // If autoscale has never changed the size, this is NaN and the comparison is false.
  const changed = Date.parse(sizing?.changedAt ?? '');
  if (now.getTime() - changed < coolDownHours * hourMs)
    return { not: `it changed less than ${coolDownHours} hours ago` };
  if (!isIdle) return { not: 'the tenant is busy or unhealthy' };
  const opens = windowOpens(maintenanceWindow, now);
  if (opens !== undefined) return { not: `its maintenance window opens at ${opens.toISOString()}` };
  return { to: bounded };
}
