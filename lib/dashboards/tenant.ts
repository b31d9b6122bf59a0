import { Duration } from 'aws-cdk-lib';
import * as cloudwatch from 'aws-cdk-lib/aws-cloudwatch';
import {
  type TenantMetric,
  tenantDimension,
  tenantMetrics,
} from '../../contracts/api/monitoring/tenant-metrics.ts';
import { dashboardMessage } from '../../contracts/wire/member-metrics.ts';
import { fullWidth, graph, healthQuery, logGraph, logTable, note } from './widgets.ts';

/** The dashboard's variable replaces this text wherever it occurs. */
export const anyTenant = 'choose-a-tenant';

export interface TenantSources {
  readonly namespace: string;
  readonly cellIds: readonly string[];
  readonly alarms: cloudwatch.IAlarm[];
  readonly functionLogs: string[];
  readonly memberLogs: string[];
}

// The panels of etcd's contrib/mixin, with the fields of node-image/src/observe/metrics-log.ts. A graph has either one
// aggregate for each member, or several for the whole tenant. The CloudWatch Logs User Guide ("stats") shows these two
// forms, and no source shows several aggregates for each member.

const byMember = (field: string): string => `stats max(${field}) by memberName, bin(1m)`;
const highest = (...fields: string[]): string =>
  `stats ${fields.map((field) => `max(${field})`).join(', ')} by bin(1m)`;

const memberGraphs = {
  'Disk: 99th percentile of log syncs, ms (normal: below 10)': byMember('syncP99Ms'),
  'Disk: 99th percentile of commits, ms (normal: below 25)': byMember('commitP99Ms'),
  'Database and quota, MiB (largest member)': highest('dbMiB', 'dbInUseMiB', 'quotaMiB'),
  'Request latency, ms (slowest member)': highest('requestP50Ms', 'requestP99Ms'),
  'Requests per second (busiest member)': highest('reads', 'writes', 'failedRequests'),
  Leader: byMember('isLeader'),
  'Elections, and whether all members have a leader': 'stats max(leaderChanges), min(hasLeader) by bin(1m)',
  'Raft proposals per second, and pending ones (busiest member)': highest(
    'appliedProposals',
    'failedProposals',
    'pendingProposals',
  ),
  'Watches and leases (busiest member)': highest('watchers', 'leases'),
  'Memory of etcd, MiB': byMember('memoryMiB'),
  'Round trip to peers, ms': byMember('peerRttMs'),
  'Client traffic, KiB per second (busiest member)': highest('clientInKiB', 'clientOutKiB'),
  'Peer traffic, KiB per second (busiest member)': highest('peerInKiB', 'peerOutKiB'),
};

/** One tenant: its state and events first, then its members. */
export function tenantWidgets({
  namespace,
  cellIds,
  alarms,
  functionLogs,
  memberLogs,
}: TenantSources): cloudwatch.IWidget[] {
  const ofTenant = `filter tenantId = "${anyTenant}"`;
  const ofMembers = [ofTenant, `filter msg = "${dashboardMessage}"`];
  return [
    note(`Choose a tenant of ${cellIds.join(', ')} above. "nanny get ${anyTenant}" shows its current state.`),
    new cloudwatch.AlarmStatusWidget({ title: 'Alarms', alarms, width: fullWidth, height: 3 }),
    logTable('State at the last health check', functionLogs, [ofTenant, ...healthQuery], 4),
    logTable(
      'Members at their last report',
      memberLogs,
      [
        ...ofMembers,
        'stats latest(ts) as LastSeen, latest(isLeader) as Leader, latest(syncP99Ms) as SyncP99Ms, latest(requestP99Ms) as RequestP99Ms, latest(peerRttMs) as PeerRttMs, latest(dbMiB) as DbMiB, latest(dbInUseMiB) as InUseMiB, latest(quotaMiB) as QuotaMiB by memberName',
      ],
      4,
    ),
    // After a crash, an event may be written twice. Only `limit` may follow `dedup` (CloudWatch Logs User Guide, "dedup").
    logTable('Recent events', functionLogs, [
      ofTenant,
      'filter ispresent(eventId)',
      'fields eventAt, message, eventId',
      'sort eventAt desc',
      'dedup eventId',
      'limit 50',
    ]),
    logTable(
      'Errors of members and functions (none is normal)',
      [...functionLogs, ...memberLogs],
      [
        ofTenant,
        'filter level in ["WARN", "ERROR", "error", "fatal", "panic"]',
        'fields @timestamp, coalesce(memberName, function) as Origin, coalesce(msg, message) as Text, @message',
        'sort @timestamp desc',
        'limit 50',
      ],
    ),
    ...Object.entries(memberGraphs).map(([title, stats]) =>
      logGraph(title, memberLogs, [...ofMembers, stats]),
    ),
    ...(Object.keys(tenantMetrics) as TenantMetric[]).map((metricName) =>
      graph(`${metricName}: ${tenantMetrics[metricName].says}`, [
        new cloudwatch.Metric({
          namespace,
          metricName,
          dimensionsMap: { [tenantDimension]: anyTenant },
          statistic: tenantMetrics[metricName].worst,
          // A healthy tenant has a value every three minutes.
          period: Duration.minutes(5),
        }),
      ]),
    ),
  ];
}
