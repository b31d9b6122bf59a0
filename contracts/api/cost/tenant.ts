import { type SizeClass, sizeClasses, specFields, type TenantSpec } from '../../spec/spec.ts';
import { metricSteps } from '../../wire/member-metrics.ts';
import { alarmKinds } from '../monitoring/alarm-names.ts';
import { maxTenantMetrics } from '../monitoring/tenant-metrics.ts';
import { assumptions as a } from './assumptions.ts';
import type { Billed } from './billed.ts';
import { gp3Baseline, gp3Performance } from './gp3.ts';
import { type Calls, metered as meteredNow } from './metered.ts';
import { hoursPerMonth, prices as p } from './prices.ts';

const metricsLinesPerHour = metricSteps.reduce((sum, seconds) => sum + 3_600 / seconds, 0);

export interface TenantInput {
  /** 0 for a hibernated tenant. */
  readonly members: number;
  readonly size: SizeClass;
  readonly volume: 'ebs' | 'ephemeral';
  readonly storageGiB: number;
  readonly databaseMiB: number;
  readonly backup?: TenantSpec['backup'];
  readonly monthlyBackups?: number;
  /** The total size of its kept snapshots. */
  readonly keptMiB?: number;
}

export interface TenantCostInput extends TenantInput {
  /** Writes of each tenant, day and night. */
  readonly writesPerSecond: number;
  readonly valueBytes: number;
  /** The retention of the copy at a second site (the setting backupCopy). Absent without a copy. */
  readonly copyDays?: number;
  /** The setting backupObjectLockDays. */
  readonly lockDays?: number;
  /** The setting backupCopy.objectLockDays. It applies only to replicas whose originals have no lock. */
  readonly copyLockDays?: number;
}

/** What is assumed of a tenant unless it is known. */
export const idleWorkload = { writesPerSecond: 0, valueBytes: 1_024, databaseMiB: 100 } as const;

export interface Line {
  readonly what: string;
  readonly usd: number;
  /** How the amount is made up. */
  readonly of: string;
}

export type Metered = Readonly<Record<'idle' | 'busy' | 'fleet', Calls>>;

export const gb = (bytes: number): number => bytes / 1e9;
const month = hoursPerMonth;
const secondsPerMonth = month * 3600;

function retainedSnapshots({ backup = specFields.backup.default, monthlyBackups = 0 }: TenantInput): number {
  const perHour = 60 / backup.intervalMinutes;
  const hourly = Math.max(0, 24 - backup.pointInTimeHours) * Math.min(1, perHour);
  return Math.round(backup.pointInTimeHours * perHour + hourly) + a.otherSnapshots + monthlyBackups;
}

/** A lifecycle rule cannot remove a locked version (S3 user guide, "Object Lock considerations"). */
function backupsAtRest(input: TenantCostInput): Line {
  const { backup = specFields.backup.default, monthlyBackups = 0, lockDays = 0, databaseMiB } = input;
  const takenIn = (days: number): number => Math.round((days * 24 * 60) / backup.intervalMinutes);
  const unlocked = retainedSnapshots(input) + takenIn(a.noncurrentDays);
  const locked = takenIn(lockDays) + Math.max(0, monthlyBackups - Math.floor(lockDays / 30));
  const stored = Math.max(unlocked, locked);
  const deltaDays = Math.max(lockDays, a.noncurrentDays + Math.ceil(backup.pointInTimeHours / 24));
  const deltaBytes = input.writesPerSecond * input.valueBytes * a.deltaRatio * deltaDays * 86_400;
  const why =
    locked > unlocked ? `each locked for ${lockDays} days` : 'including a week of noncurrent versions';
  return {
    what: 'Backups at rest',
    usd: (gb(stored * databaseMiB * 1024 ** 2) + gb(deltaBytes)) * p.s3Storage.usd,
    of: `${stored} x ${databaseMiB} MiB (${why}), changes of ${deltaDays} days`,
  };
}

function keptLines({ keptMiB, copyDays }: TenantCostInput): Line[] {
  if (!keptMiB) return [];
  const usd = gb(keptMiB * 1024 ** 2) * p.s3Storage.usd * (copyDays ? 2 : 1);
  return [{ what: 'Kept snapshots', usd, of: `${keptMiB} MiB${copyDays ? ' in each Region' : ''}` }];
}

const alarmsLine: Line = {
  what: 'Alarms',
  usd: alarmKinds.length * p.alarm.usd + 2 * p.compositeAlarm.usd,
  of: `${alarmKinds.length} and two composite alarms`,
};

/** A tenant without members keeps its alarms and backups, but has no metrics, drills or new backups. */
function restingLines(input: TenantCostInput): Line[] {
  const count = retainedSnapshots(input);
  const usd = gb(count * input.databaseMiB * 1024 ** 2) * p.s3Storage.usd;
  return [
    { what: 'Backups at rest', usd, of: `${count} x ${input.databaseMiB} MiB` },
    ...keptLines(input),
    alarmsLine,
  ];
}

/** What one tenant costs, in USD a month. */
export function tenantLines(input: TenantCostInput, metered: Metered = meteredNow): Line[] {
  if (input.members === 0) return restingLines(input);
  const { intervalMinutes, drillHours } = input.backup ?? specFields.backup.default;
  const taken = Math.round((month * 60) / intervalMinutes);
  const { members, size, volume, storageGiB, writesPerSecond: writes, valueBytes, databaseMiB } = input;
  const { cpu, memory } = sizeClasses[size];
  const hour = (cpu / 1024) * p.fargateVcpu.usd + (memory / 1024) * p.fargateMemory.usd;
  const disk =
    volume === 'ebs' ? storageGiB * p.gp3.usd : Math.max(0, storageGiB - 20) * p.fargateStorage.usd * month;
  const { iops, throughput } = volume === 'ebs' ? gp3Performance(size, storageGiB) : gp3Baseline;
  const database = databaseMiB * 1024 ** 2;
  const full = Math.max(1, Math.ceil(database / (6 * 1024 ** 2)) + 2);
  const written = writes * valueBytes * secondsPerMonth;
  const deltaCount = writes > 0 ? Math.min(writes, 1 / 5) * secondsPerMonth : 0;
  // Each delta has a second object, with its authors.
  const deltaObjects = 2 * deltaCount;
  const replicated = members > 1 ? gb(written) * (members - 1) * a.replicationOverhead : 0;
  const served = gb(written) * (1 + a.readsPerWrite) * (2 / 3);
  const copyLines = (days: number): Line[] => {
    const sent = gb(taken * database + written * a.deltaRatio);
    // An expired object stays for a week as a former version.
    const storedDays = Math.max(days + 7, input.lockDays || input.copyLockDays || 0);
    const copied = (sent * storedDays * 24) / month;
    const period = storedDays > days + 7 ? `the lock's ${storedDays}` : `${days} + 7`;
    const drillSeconds = a.copyDrillSeconds + database / a.copyDrillBytesPerSecond;
    return [
      {
        what: 'Copy: replication',
        usd: sent * p.crossRegion.usd + (taken * a.copyObjectsPerSnapshot + deltaObjects) * p.s3Write.usd,
        of: `${sent.toFixed(1)} GB to the other Region, and one request per object`,
      },
      { what: 'Copy: storage', usd: copied * p.s3Storage.usd, of: `every backup of ${period} days` },
      {
        what: 'Copy: drills',
        usd: 30.4 * drillSeconds * a.copyLambdaGB * p.lambdaTime.usd,
        of: `a function for ${Math.round(drillSeconds)} s a day`,
      },
    ];
  };
  const others: Line[] = [
    {
      what: 'Fargate',
      usd: members * hour * month,
      of: `${members} x ${cpu / 1024} vCPU, ${memory / 1024} GB`,
    },
    {
      what: 'Disks',
      usd: members * disk,
      of: `${members} x ${storageGiB} GiB ${volume === 'ebs' ? 'gp3' : 'ephemeral'}`,
    },
    {
      what: 'Disk performance',
      usd:
        members *
        ((iops - gp3Baseline.iops) * p.gp3Iops.usd +
          (throughput - gp3Baseline.throughput) * p.gp3Throughput.usd),
      of: `${members} x ${iops.toLocaleString('en')} IOPS and ${throughput} MiB/s`,
    },
    { what: 'Cloud Map', usd: members * p.cloudMapInstance.usd, of: 'one registered instance per member' },
    backupsAtRest(input),
    ...keptLines(input),
    {
      what: 'Backup requests',
      usd: (taken * full + deltaObjects) * p.s3Write.usd,
      of: `${taken} full snapshots, ${full} requests each; ${Math.round(deltaCount).toLocaleString('en')} deltas, 2 requests each`,
    },
    ...(input.copyDays === undefined ? [] : copyLines(input.copyDays)),
    {
      what: 'Restore drills',
      usd: (hour * a.drillMinutes * month) / drillHours / 60,
      of: `a task of ${a.drillMinutes} minutes ${drillHours === 24 ? 'a day' : `every ${drillHours} h`}`,
    },
    {
      what: 'Idle traffic between zones',
      usd: (members - 1) * a.idleGBPerFollower * 2 * p.crossZone.usd,
      of: `${(members - 1) * a.idleGBPerFollower} GB of heartbeats, charged in both directions`,
    },
    {
      what: 'Traffic between zones',
      usd: (replicated + served) * 2 * p.crossZone.usd,
      of: `${writes} writes/s of ${valueBytes} bytes, ${a.readsPerWrite} reads each`,
    },
    {
      what: 'Metrics',
      usd: maxTenantMetrics * p.customMetric.usd,
      of: `${maxTenantMetrics}`,
    },
    alarmsLine,
    {
      what: 'Size advice',
      usd: a.metricsAsked * month * p.metricQuery.usd,
      of: `${a.metricsAsked} metrics asked for each hour`,
    },
    {
      what: 'Logs of members',
      usd: gb(members * a.memberLogBytesPerHour * month) * p.logs.usd,
      of: `${members} x ${a.memberLogBytesPerHour / 1000} KB an hour`,
    },
    {
      what: 'Metrics of members',
      usd: gb(members * metricsLinesPerHour * a.metricsLineBytes * month) * p.logs.usd,
      of: `${members} x ${metricsLinesPerHour} log lines an hour`,
    },
    {
      what: 'Table at rest',
      usd: gb(a.tableMB * 1e6) * p.dynamoStorage.usd,
      of: `${a.tableMB} MB`,
    },
    {
      what: 'API',
      usd: a.apiCallsPerDay * 30.4 * (p.httpApiCall.usd + callUsd(a.joinSeconds)),
      of: `${a.apiCallsPerDay} calls a day`,
    },
  ];
  const controlPlane = sumOf(controlPlaneLines(writes > 0 ? metered.busy : metered.idle));
  return [...others, { what: 'Control plane', usd: controlPlane, of: 'metered in a simulation' }].filter(
    ({ usd }) => usd !== 0,
  );
}

export const sumOf = (lines: readonly Line[]): number => lines.reduce((total, { usd }) => total + usd, 0);
export const callUsd = (seconds: number): number =>
  p.lambdaCall.usd + seconds * a.lambdaGB * p.lambdaTime.usd;

/** Metered calls of one hour → USD a month. */
export function controlPlaneLines(calls: Calls): Line[] {
  const { looks, joins, dynamoReadUnits, dynamoWriteUnits, messages, s3Lists, nannyLooks } = calls;
  const times = (count: number): string => `${count.toLocaleString('en')} an hour`;
  return [
    {
      what: 'Lambda',
      usd: month * (looks * callUsd(a.reconcileSeconds) + joins * callUsd(a.joinSeconds)),
      of: `${times(looks)} reconciles of ${a.reconcileSeconds} s, ${joins} joins and reports`,
    },
    {
      what: 'DynamoDB writes',
      usd: month * dynamoWriteUnits * p.dynamoWrite.usd,
      of: times(dynamoWriteUnits),
    },
    { what: 'DynamoDB reads', usd: month * dynamoReadUnits * p.dynamoRead.usd, of: times(dynamoReadUnits) },
    {
      what: 'SQS',
      usd: month * 3 * messages * p.sqsCall.usd,
      of: `${times(messages)} messages, three calls each`,
    },
    {
      what: 'KMS',
      usd: (month * nannyLooks * p.kmsCall.usd) / a.reconcilesPerDecrypt,
      of: `one decrypt in ${a.reconcilesPerDecrypt} of ${nannyLooks} reconciles an hour that call nannies`,
    },
    { what: 'Join API', usd: month * joins * p.restApiCall.usd, of: times(joins) },
    { what: 'S3 lists', usd: month * s3Lists * p.s3Write.usd, of: times(s3Lists) },
    {
      what: 'Logs',
      usd: gb(month * (looks + joins) * a.logBytesPerCall) * p.logs.usd,
      of: `${a.logBytesPerCall} bytes a call`,
    },
  ];
}

/** The cost of an existing tenant without writes, in USD a month. */
export const usdPerMonthOf = ({ databaseMiB = idleWorkload.databaseMiB, ...billed }: Billed): number =>
  sumOf(tenantLines({ ...idleWorkload, ...billed, databaseMiB }));
