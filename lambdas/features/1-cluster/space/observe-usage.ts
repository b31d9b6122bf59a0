// Measures the size of a tenant's database from its nannies' reports, and forecasts when it will reach its quota. Growth
// is measured against an earlier size, the baseline.

import type { NannyStatus } from '../../../../contracts/wire/admin.ts';
import { statusOf } from '../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import { membersIn } from '../../../model/members.ts';
import type { DatabaseUsage } from '../../../model/record/database-usage.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/** A measurement becomes the baseline at this age, so growth covers the last one to three minutes or so. */
const baselineMs = 60_000;
/** A shorter interval shows a single commit rather than a rate. */
const shortestIntervalMs = 2_000;

/**
 * The usage after a new measurement; undefined if no etcd has answered. A status includes the other members that its
 * nanny sees, so a single report is enough.
 */
export function usageFrom(
  before: DatabaseUsage | undefined,
  statuses: readonly NannyStatus[],
  now: Date,
): DatabaseUsage | undefined {
  const answering = statuses.filter(({ self }) => self !== undefined);
  const seen = answering.flatMap(({ view }) => view?.members.flatMap(({ status }) => status ?? []) ?? []);
  const own = answering.flatMap(({ self }) => self ?? []);
  // A follower's view may be 5 s old, so a member's own status takes precedence.
  const newest = new Map([...seen, ...own].map((status) => [status.etcdId, status]));
  const [fullest] = [...newest.values()].sort((a, b) => b.dbSize - a.dbSize);
  if (fullest === undefined) return undefined;
  const size = { at: now.toISOString(), sizeBytes: fullest.dbSize };
  const compacted = answering.flatMap(({ compactRevision }) => compactRevision ?? []);
  return {
    ...size,
    inUseBytes: fullest.dbSizeInUse,
    revision: Math.max(...[...newest.values()].map(({ revision }) => revision)),
    ...(compacted.length > 0 && { compactRevision: Math.max(...compacted) }),
    alarms: [...new Set(answering.flatMap(({ alarms }) => alarms.map(({ alarm }) => alarm)))].sort(),
    baselines: baselinesAfter(before?.baselines ?? [], size),
  };
}

/**
 * Keeps two sizes at least a minute apart. If the file has shrunk, as after a defragmentation, the measurement starts
 * again.
 */
function baselinesAfter(
  baselines: DatabaseUsage['baselines'],
  size: DatabaseUsage['baselines'][0],
): DatabaseUsage['baselines'] {
  const last = baselines.at(-1);
  if (last === undefined || size.sizeBytes < last.sizeBytes) return [size];
  return Date.parse(size.at) - Date.parse(last.at) >= baselineMs ? [last, size] : baselines;
}

/** The usage according to the voters that answer. */
export const usageSeen = (
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
): DatabaseUsage | undefined =>
  usageFrom(
    tenant.space?.usage,
    membersIn(tenant, 'voting').flatMap(({ name }) => statusOf(name, tenant, observation) ?? []),
    now,
  );

/** The smallest quota of any voter, because one full member stops the writes of all. */
export function quotaBytesOf(tenant: TenantRecord): number {
  const quotas = membersIn(tenant, 'voting').map(({ made }) => (made ?? tenant.spec).quotaMiB);
  return (quotas.length === 0 ? tenant.spec.quotaMiB : Math.min(...quotas)) * 1024 * 1024;
}

export interface Forecast {
  readonly bytesPerSecond: number;
  readonly fullInSeconds: number;
}

/** When the database reaches its quota at its recent rate; undefined if it is not growing, or is full already. */
export function forecastOf(
  { at, sizeBytes, baselines: [from] }: DatabaseUsage,
  quotaBytes: number,
): Forecast | undefined {
  if (from === undefined || sizeBytes <= from.sizeBytes || sizeBytes >= quotaBytes) return undefined;
  const ms = Date.parse(at) - Date.parse(from.at);
  if (ms < shortestIntervalMs) return undefined;
  const bytesPerSecond = ((sizeBytes - from.sizeBytes) * 1_000) / ms;
  return { bytesPerSecond, fullInSeconds: Math.ceil((quotaBytes - sizeBytes) / bytesPerSecond) };
}
