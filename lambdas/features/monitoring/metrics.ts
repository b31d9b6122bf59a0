import { sizeClasses } from '../../../contracts/spec/spec.ts';
import { activityOf } from '../../engine/activity-of.ts';
import type { ConditionType } from '../../model/condition.ts';
import { membersIn, quorumOf } from '../../model/members.ts';
import type { TenantMetrics } from '../../model/metric.ts';
import type { TenantRecord } from '../../model/tenant.ts';
import type { Observation } from '../../observe/observation.ts';
import { isShippingMemberUnseen, withStream } from '../backup/plan/stream.ts';
import { shippingMemberOf } from '../backup/plan/turn.ts';
import { authorityLife } from '../certificates/ca.ts';
import { expiringOf } from '../certificates/expiry.ts';
import { handoverOf } from '../handover/state.ts';
import { seenOf } from '../health/member-health.ts';
import { stuckSince } from '../operations/stuck.ts';

const dayMs = 86_400_000;
const clientsYearMs = 365 * dayMs;

/**
 * The metrics of one reconcile of a formed cluster. Pass the record as it is saved. A value that no source reported is
 * omitted, because missing data is not zero.
 */
export function metricsOfTenant(tenant: TenantRecord, observation: Observation, now: Date): TenantMetrics {
  const measurements: Record<keyof TenantMetrics, number | undefined> = {
    WriteMargin: writeMargin(tenant, observation, now),
    ...loadOf(tenant, observation),
    BackupAgeSeconds: backupAge(tenant, observation, now),
    BackupUnprovenSeconds: falseFor(tenant, 'BackupProven', now),
    StuckSeconds: stuckSeconds(tenant, now),
    CertificateDaysLeft: certificateDays(tenant, observation, now),
    ExpiringClientCertificates: expiringOf(tenant, now).length || undefined,
  };
  return Object.fromEntries(Object.entries(measurements).filter(([, value]) => value !== undefined));
}

/** Time for the largest database to be saved or restored. */
const plannedOutageSeconds = 15 * 60;

/**
 * The metrics that come from the record alone, while a function works on a tenant without a cluster to observe. A
 * requested restore, wake or hibernation reports stopped writes only if one of its stages takes too long.
 */
export function metricsDuringOperation(tenant: TenantRecord, now: Date): TenantMetrics {
  const since = handoverOf(tenant)?.stage.since;
  const isOverdue = since !== undefined && secondsSince(since, now) > plannedOutageSeconds;
  const lost = activityOf(tenant).expectsService || isOverdue;
  return { ...(lost && { WriteMargin: -1 }), StuckSeconds: stuckSeconds(tenant, now) };
}

/** The metrics that the responsible function publishes during a reconcile. */
export function metricsInReconcile(tenant: TenantRecord, observation: Observation, now: Date): TenantMetrics {
  return activityOf(tenant).isObserved
    ? metricsOfTenant(withStream(tenant, observation), observation, now)
    : metricsDuringOperation(tenant, now);
}

/** Whether the metrics report stopped writes. The alarm then needs a data point in each of its periods. */
export const isDown = (tenant: TenantRecord, observation: Observation, now: Date): boolean =>
  (metricsInReconcile(tenant, observation, now).WriteMargin ?? 0) < 0;

/**
 * How many more members may fail before writes stop; -1 if writes have stopped, -2 for a split brain. Only confirmed
 * facts count. The result is undefined if it depends on members that only one source reports as lost: that is primarily
 * a control plane fault (`UnseenSeconds`), which has its own alarm.
 */
function writeMargin(tenant: TenantRecord, observation: Observation, now: Date): number | undefined {
  if (conditionOf(tenant, 'ClusterIdConsistent')?.status === 'False') return -2;
  const voters = membersIn(tenant, 'voting');
  if (voters.length === 0) return undefined;
  const nannies = voters.flatMap(({ name }) => observation.nannies[name] ?? []);
  // No member was asked.
  if (nannies.length === 0) return undefined;
  if (nannies.some((nanny) => nanny.reachable && nanny.status.alarms.length > 0)) return -1;
  if (isMissingFromDns(tenant, observation, now)) return -1;
  const seen = voters.map((voter) => seenOf(voter, observation, now));
  const healthy = seen.filter((each) => each?.healthy === true).length;
  const unknown = seen.filter((each) => each === undefined).length;
  const marginOf = (serving: number): number => marginWith(serving, voters.length, tenant.spec.members);
  if (marginOf(healthy) === marginOf(healthy + unknown)) return marginOf(healthy);
  if (marginOf(healthy) > 0) return marginOf(healthy);
  return marginOf(healthy + unknown) > 0 ? undefined : marginOf(healthy + unknown);
}

/** Whether clients cannot find the cluster, because no member that may serve has had a DNS record yet. */
export function isMissingFromDns(tenant: TenantRecord, observation: Observation, now: Date): boolean {
  const voters = membersIn(tenant, 'voting');
  const unknown = voters.filter(({ dns }) => dns?.listed === false && dns.first === undefined);
  return (
    unknown.some((voter) => seenOf(voter, observation, now)?.healthy) &&
    voters.every((voter) => unknown.includes(voter) || seenOf(voter, observation, now)?.healthy === false)
  );
}

function marginWith(healthy: number, voters: number, wanted: number): number {
  // A one-member tenant has no spare member by choice. It counts as safe, as its condition says. Otherwise the alarm
  // that it gets when it grows would page for the earlier data points.
  if (voters === 1 && wanted === 1) return healthy === 1 ? 1 : -1;
  return Math.max(-1, healthy - quorumOf(voters));
}

/** For how many seconds it has been unknown whether the tenant is safe; undefined while it is known. */
export function unseenSeconds(tenant: TenantRecord, now: Date): number | undefined {
  const safe = conditionOf(tenant, 'QuorumSafe');
  return safe?.status === 'Unknown' ? secondsSince(safe.since, now) : undefined;
}

function loadOf(
  tenant: TenantRecord,
  { nannies }: Observation,
): Record<'CpuPercent' | 'MemoryPercent' | 'DbSizeBytes', number | undefined> {
  const voters = membersIn(tenant, 'voting').flatMap(({ name, made }) => {
    const nanny = nannies[name];
    const size = sizeClasses[made?.size ?? tenant.spec.size];
    return nanny?.reachable ? [{ size, ...nanny.status }] : [];
  });
  return {
    CpuPercent: most(voters.map(({ load, size }) => load && (load.cpuCores / (size.cpu / 1024)) * 100)),
    MemoryPercent: most(
      voters.map(({ load, size }) => load && (load.memoryBytes / (size.memory * 1024 * 1024)) * 100),
    ),
    DbSizeBytes: most(voters.map(({ self }) => self?.dbSize)),
  };
}

/**
 * Without any backup, everything since the cluster's first write would be lost. Undefined while the shipping member
 * cannot be reached and no second source reports it as lost.
 */
function backupAge(tenant: TenantRecord, observation: Observation, now: Date): number | undefined {
  const { backups, incarnation, spec } = tenant;
  if (incarnation.state !== 'formed') return undefined;
  const last = backups?.last;
  const full = secondsSince(
    last?.incarnation === incarnation.number ? last.contentAt : incarnation.formedAt,
    now,
  );
  const holder = shippingMemberOf(tenant);
  if (holder === undefined) return full;
  // Without a new full snapshot the deltas grow without limit, so the change stream alone does not make the backup
  // fresh.
  const overdue = full > 2 * spec.backup.intervalMinutes * 60;
  if (!overdue && isShippingMemberUnseen(tenant, observation, now)) return undefined;
  return Math.max(secondsSince(holder.upToDateAt, now), overdue ? full : 0);
}

function certificateDays(tenant: TenantRecord, { nannies }: Observation, now: Date): number | undefined {
  const ends = membersIn(tenant, 'voting').flatMap(({ name }) => {
    const nanny = nannies[name];
    const notAfter = nanny?.reachable ? nanny.status.certificates?.notAfter : undefined;
    return notAfter === undefined ? [] : [Date.parse(notAfter)];
  });
  if (tenant.pki !== undefined && !isBeingReplaced(tenant)) {
    ends.push(authorityLife(tenant).until.getTime() - clientsYearMs);
  }
  if (ends.length === 0) return undefined;
  return Math.round(((Math.min(...ends) - now.getTime()) / dayMs) * 100) / 100;
}

/** The next CA already exists. */
const isBeingReplaced = ({ pki }: TenantRecord): boolean =>
  pki?.rollover !== undefined && pki.rollover.phase !== 'wanted';

const stuckSeconds = (tenant: TenantRecord, now: Date): number =>
  secondsSince(stuckSince(tenant, now) ?? now.toISOString(), now);

const conditionOf = (tenant: TenantRecord, type: ConditionType) =>
  tenant.status.conditions.find((condition) => condition.type === type);

function falseFor(tenant: TenantRecord, type: ConditionType, now: Date): number | undefined {
  const condition = conditionOf(tenant, type);
  if (condition === undefined) return undefined;
  // At least 1, because a condition that has just become false must not read as 0.
  return condition.status === 'False' ? Math.max(1, secondsSince(condition.since, now)) : 0;
}

const secondsSince = (since: string, now: Date): number =>
  Math.max(0, Math.round((now.getTime() - Date.parse(since)) / 1000));

function most(values: readonly (number | undefined)[]): number | undefined {
  const known = values.filter((value) => value !== undefined);
  return known.length === 0 ? undefined : Math.round(Math.max(...known) * 100) / 100;
}
