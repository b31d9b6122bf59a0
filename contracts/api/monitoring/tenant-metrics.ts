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

/** Namespace of a deployment's metrics: two deployments of one account may each have a tenant of the same name. */
export const metricNamespace = (deploymentName: string): string => `EtcdNanny/${deploymentName}`;
