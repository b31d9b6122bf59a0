import type { Observation } from '../engine/observe/observation.ts';
import type { MetricSink } from '../engine/ports/metrics.ts';
import { metricsOfTenant, quorumAtRiskSeconds } from '../features/5-oversight/monitoring/metrics.ts';
import type { TenantRecord } from '../model/record/tenant.ts';

/** Publishes what one observation shows of a tenant, as its own metrics and as its share of the cell's. */
export function publishTenantMetrics(
  sink: MetricSink,
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
): void {
  const metrics = metricsOfTenant(tenant, observation, now);
  sink.tenant(tenant.tenantId, metrics);
  const QuorumAtRiskSeconds = quorumAtRiskSeconds(tenant, metrics, now);
  if (QuorumAtRiskSeconds !== undefined) sink.fleet({ QuorumAtRiskSeconds });
}
