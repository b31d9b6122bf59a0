import type { FleetMetrics, TenantMetrics } from '../../model/metric.ts';

/** Writes metrics, which are in CloudWatch within a minute or two. Some may get lost. */
export interface MetricSink {
  tenant(tenantId: string, metrics: TenantMetrics): void;
  fleet(metrics: FleetMetrics): void;
}
