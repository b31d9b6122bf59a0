import {
  type MetricInfo,
  metricNamespace,
  tenantDimension,
} from '../../contracts/api/monitoring/tenant-metrics.ts';
import { allTenantMetrics, fleetMetrics, siteMetrics } from '../../lambdas/model/metric.ts';
import { endpointMetrics } from '../../lib/cell-endpoint/metrics.ts';
import { code, generatedFrom, table } from './markdown.ts';

const metricTable = (metrics: Readonly<Record<string, MetricInfo>>): string =>
  table(
    ['Metric', 'Unit', 'Description'],
    Object.entries(metrics).map(([name, { unit, says }]) => [code(name), unit, says]),
  );

export const metricsPage =
  (): string => `${generatedFrom('contracts/api/monitoring/tenant-metrics.ts, lambdas/model/metric.ts')}

# Metrics

The control plane publishes these CloudWatch metrics in the namespace ${code(metricNamespace('<deployment>'))}. They feed the
[alarms](alarms.md) and the dashboards \`<deployment>-<region>-fleet\` and \`<deployment>-<region>-tenant\`. For etcd's own metrics, see
[Prometheus](../guides/monitoring.md#scrape-etcd-with-prometheus).

## Tenant metrics

These metrics have the dimension ${code(tenantDimension)}. They are published about every three minutes for a healthy tenant, and
more often during a failure or an operation. A value that could not be determined is omitted, not reported as zero.

${metricTable(allTenantMetrics)}

## Metrics of each member

The console's **Metrics** tab charts the writes, reads, request latency, disk sync latency, watchers and leader changes
of each member. Programs can read them from \`GET /v1/tenants/{tenantId}/metrics\`. They are lines in the members' logs,
so they expire with the logs and cannot trigger alarms.

Each value covers 10 seconds, and for ranges longer than an hour the console shows the highest value of every 5 minutes.
Every transaction counts as a write, and two reads per second come from the nanny. etcd does not distinguish request
latencies below 5 ms, or sync latencies below 1 ms.

## Deployment metrics

Each of these metrics has a series without dimensions that combines all cells. All but \`Tenants\` also have one for each
cell, with the dimension \`Cell\`.

CloudWatch charges only for hours in which a series has data, so zeros are omitted from the series of a cell,
and from all series of \`ZoneOutage\`, \`QueuedSeconds\` and \`ApiThrottled\`. \`WriteMargin\` also has a series for each cell,
with the negative values of its tenants.

${metricTable(fleetMetrics)}

## Metrics of a cell's endpoint

These counts exist only with the [setting](settings.md) \`cellEndpoint\`, and have the dimension \`Cell\`. The lines
\`refusals\` in the log group \`EndpointLogGroup\` name the affected tenants.

${table(
  ['Metric', 'Description'],
  Object.values(endpointMetrics).map(({ name, meaning }) => [code(name), meaning]),
)}

AWS publishes the endpoint's connections and traffic in \`AWS/NetworkELB\`, and the proxies' CPU and memory in \`AWS/ECS\`.

## Disaster recovery metrics

These metrics exist only with the [settings](settings.md) \`restoreSources\` or \`backupCopy\`. The metrics of the copy are
published in its Region and account.

${metricTable(siteMetrics)}
`;
