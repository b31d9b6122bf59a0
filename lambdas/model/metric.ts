/**
 * The largest number of custom metrics per tenant. CloudWatch charges per metric and month, so nine cost 9 × $0.30 =
 * $2.70 a tenant and month (decisions/0100). Values that the record, the logs or AWS's own metrics provide do not
 * become metrics.
 */
export const maxTenantMetrics = 9;

export interface MetricInfo {
  readonly unit: 'Count' | 'Percent' | 'Bytes' | 'Seconds';
  /** The CloudWatch statistic for the worst value of a period. Most alarms use the opposite one (`statisticOf`). */
  readonly worst: 'Minimum' | 'Maximum';
  /** The description on the dashboard and in docs/reference/metrics.md. */
  readonly says: string;
}

/**
 * The only dimension of tenant metrics. They are published every three minutes, and more often during faults and
 * operations.
 */
export const tenantDimension = 'TenantId';

export const tenantMetrics = {
  /**
   * Members that may fail before writes stop: 1 of three, 2 of five; 1 also for one member by choice.
   * 0: the next fault stops writes. -1: no writes. -2: two clusters (split brain).
   */
  WriteMargin: {
    unit: 'Count',
    worst: 'Minimum',
    says: 'Members that can fail before writes stop (1 for a healthy single member). -1: not writable. -2: split brain.',
  },
  /** CPU usage of the busiest member, as a share of its size class. */
  CpuPercent: {
    unit: 'Percent',
    worst: 'Maximum',
    says: 'CPU use of the busiest member, relative to its size.',
  },
  MemoryPercent: {
    unit: 'Percent',
    worst: 'Maximum',
    says: 'Highest memory use of any member, relative to its size.',
  },
  /** dbSize of the largest voter. */
  DbSizeBytes: { unit: 'Bytes', worst: 'Maximum', says: 'Size of the largest database file.' },
  /** Seconds of the newest writes that would be lost if all members were lost at once. */
  BackupAgeSeconds: {
    unit: 'Seconds',
    worst: 'Maximum',
    says: 'Age of the latest state that can be restored from S3 (the current RPO).',
  },
  /** 0 while the backups are verified, or no drill is due yet. */
  BackupUnprovenSeconds: {
    unit: 'Seconds',
    worst: 'Maximum',
    says: 'Time for which backup verification has been failing or overdue.',
  },
  SlowSeconds: {
    unit: 'Seconds',
    worst: 'Maximum',
    says: 'Time for which a member has been slow, or out of service for that reason.',
  },
  /** 0 while the current operation or repair makes progress. */
  StuckSeconds: {
    unit: 'Seconds',
    worst: 'Maximum',
    says: 'Time for which the current operation or repair has made no progress.',
  },
  /** A CA has to be rotated a year before it expires, because a client certificate may last that long. */
  CertificateDaysLeft: {
    unit: 'Count',
    worst: 'Minimum',
    says: 'Days until a member certificate expires or the CA has only one year left.',
  },
} as const satisfies Readonly<Record<string, MetricInfo>>;

export type TenantMetric = keyof typeof tenantMetrics;

/** Tenant metrics that are published only during a warning, and so normally cost nothing. */
export const warningMetrics = {
  UnacknowledgedLosses: {
    unit: 'Count',
    worst: 'Maximum',
    says: 'Recoveries that have lost writes and are not acknowledged. Published only while there are any.',
  },
  ExpiringClientCertificates: {
    unit: 'Count',
    worst: 'Maximum',
    says: 'Long-lived client certificates and client CAs that need renewal. Published only while there are any.',
  },
} as const satisfies Readonly<Record<string, MetricInfo>>;

export const allTenantMetrics = { ...tenantMetrics, ...warningMetrics };

export type TenantMetrics = Readonly<Partial<Record<keyof typeof allTenantMetrics, number>>>;

export const cellDimension = 'Cell';

/** Each of these metrics has a series with the dimension `Cell`, and one without dimensions for all cells together. */
export const fleetMetrics = {
  /** Written once per round. Its absence shows that the sweep has stopped. */
  SweepRounds: {
    unit: 'Count',
    worst: 'Minimum',
    says: '1 for each round of the sweep. No data means that tenants are not being health-checked.',
  },
  /** 1 while rule S8 stops all repairs except the recovery of lost quorums. */
  StormStop: {
    unit: 'Count',
    worst: 'Maximum',
    says: '1 while repairs are suspended because many tenants became unhealthy at once.',
  },
  ZoneOutage: {
    unit: 'Count',
    worst: 'Maximum',
    says: '1 while the failures of a storm share one zone, or members lost in a zone outage await replacement.',
  },
  QueuedSeconds: { unit: 'Seconds', worst: 'Maximum', says: 'Time that a newly queued repair would wait.' },
  ApiThrottled: { unit: 'Count', worst: 'Maximum', says: 'Calls to AWS APIs that AWS has throttled.' },
  Tenants: { unit: 'Count', worst: 'Maximum', says: 'Tenants in a cell. Each cell reports its own value.' },
  SickTenants: {
    unit: 'Count',
    worst: 'Maximum',
    says: 'Tenants in a cell that have an unhealthy or missing member.',
  },
  /**
   * How long the control plane has not observed a tenant: its reconcile is late, or no member answers although ECS
   * reports them as running. The control plane is then slow or cut off, and this metric reports that instead of paging
   * for the tenant.
   */
  UnseenSeconds: {
    unit: 'Seconds',
    worst: 'Maximum',
    says: 'Time for which a health check is overdue, or the health of a tenant has been unknown.',
  },
  /**
   * Written by every reconcile that finds its tenant blocked (features/5-oversight/monitoring/blocked.ts), and for members that are in no
   * record.
   */
  Blocked: {
    unit: 'Count',
    worst: 'Maximum',
    says: '1 when a repair or an operation is blocked, or a running member is missing from the table.',
  },
  QuorumAtRiskSeconds: {
    unit: 'Seconds',
    worst: 'Maximum',
    says: 'Time for which a tenant has served with no member to spare. Published only while one does.',
  },
  UnreadableRecords: {
    unit: 'Count',
    worst: 'Maximum',
    says: 'Reads of a stored item that this release cannot understand.',
  },
  PatchStopped: {
    unit: 'Count',
    worst: 'Maximum',
    says: '1 while the fleet patch is stopped because of a failure.',
  },
  OperationsFailed: { unit: 'Count', worst: 'Maximum', says: 'Operations that failed.' },
} as const satisfies Readonly<Record<string, MetricInfo>>;

/** Metrics of deployments with the settings `restoreSources` or `backupCopy`. The latter two are written at the second site. */
export const siteMetrics = {
  OldClusterActive: {
    unit: 'Count',
    worst: 'Maximum',
    says: 'The old cluster of a tenant that was failed over has saved new writes.',
  },
  CopyLagSeconds: {
    unit: 'Seconds',
    worst: 'Maximum',
    says: 'Age of the newest heartbeat in the copy of the bucket.',
  },
  CopyUnverifiedTenants: {
    unit: 'Count',
    worst: 'Maximum',
    says: 'Tenants whose drill at the second site has failed or is overdue.',
  },
} as const satisfies Readonly<Record<string, MetricInfo>>;

export const deploymentMetrics = { ...fleetMetrics, ...siteMetrics };

export type FleetMetric = keyof typeof deploymentMetrics;

/** A cell also has a series `WriteMargin`, with the negative values of all its tenants. */
export type CellMetric = FleetMetric | 'WriteMargin';

export type FleetMetrics = Readonly<Partial<Record<FleetMetric, number>>>;

/**
 * Whether a value is published in the series of its cell. Custom metrics are "prorated by the hour" and charged only for
 * hours with data (CloudWatch pricing), so leaving out the values of a healthy cell makes its series free, except `SweepRounds`.
 * No alarm needs `Tenants`, which would always have data.
 */
export const isInCellSeries = (metric: string, value: number): boolean =>
  metric === 'WriteMargin' ? value < 0 : metric in fleetMetrics && metric !== 'Tenants' && value !== 0;

/** The same for the series without dimensions. It keeps the zeros of the metrics that the dashboard draws. */
export const isInFleetSeries = (metric: string, value: number): boolean =>
  value !== 0 || metric !== 'ZoneOutage';

/** Namespace of a deployment's metrics: two deployments of one account may each have a tenant of the same name. */
export const metricNamespace = (deploymentName: string): string => `EtcdNanny/${deploymentName}`;
