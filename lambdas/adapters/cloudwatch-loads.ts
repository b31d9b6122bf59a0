import {
  CloudWatchClient,
  GetMetricDataCommand,
  type MetricDataQuery,
  type MetricDataResult,
} from '@aws-sdk/client-cloudwatch';
import {
  type TenantMetric,
  tenantDimension,
  tenantMetrics,
} from '../../contracts/api/monitoring/tenant-metrics.ts';
import type { HourlyLoad } from '../features/1-cluster/sizing/plan.ts';
import type { LoadHistory } from '../features/1-cluster/sizing/steps.ts';
import { type AwsCall, callAws, clientDefaults } from './aws-errors.ts';

const fields = {
  CpuPercent: 'cpuPercent',
  MemoryPercent: 'memoryPercent',
  DbSizeBytes: 'dbSizeBytes',
} as const satisfies Partial<Record<TenantMetric, keyof HourlyLoad>>;

const period = 3_600;

/**
 * Hourly resource usage of a tenant's members.
 *
 * | method | AWS actions | resource |
 * |---|---|---|
 * | hours | cloudwatch:GetMetricData | `*`: metrics have no ARN |
 */
export class CloudWatchLoads implements LoadHistory {
  readonly #client: CloudWatchClient;
  readonly #namespace: string;
  readonly #call: AwsCall;

  constructor({
    namespace,
    client,
    call = callAws,
  }: { namespace: string; client?: CloudWatchClient; call?: AwsCall }) {
    this.#call = call;
    this.#namespace = namespace;
    this.#client = client ?? new CloudWatchClient(clientDefaults);
  }

  async hours(tenantId: string, from: Date, to: Date): Promise<HourlyLoad[]> {
    const hours = new Map<number, HourlyLoad>();
    let NextToken: string | undefined;
    do {
      const command = new GetMetricDataCommand({
        MetricDataQueries: this.#queries(tenantId),
        StartTime: from,
        EndTime: to,
        NextToken,
      });
      const answer = await this.#call('cloudwatch:GetMetricData', () => this.#client.send(command));
      for (const result of answer.MetricDataResults ?? []) addValues(hours, result);
      NextToken = answer.NextToken;
    } while (NextToken !== undefined);
    return [...hours.values()];
  }

  #queries(tenantId: string): MetricDataQuery[] {
    return (Object.keys(fields) as (keyof typeof fields)[]).map((metric) => ({
      Id: idOf(metric),
      MetricStat: {
        Metric: {
          Namespace: this.#namespace,
          MetricName: metric,
          Dimensions: [{ Name: tenantDimension, Value: tenantId }],
        },
        Period: period,
        Stat: tenantMetrics[metric].worst,
      },
    }));
  }
}

/** Adds the values of one metric to the hours that they belong to. */
function addValues(
  hours: Map<number, HourlyLoad>,
  { Id, Timestamps = [], Values = [] }: MetricDataResult,
): void {
  const field = Object.entries(fields).find(([metric]) => idOf(metric) === Id)?.[1];
  if (field === undefined) return;
  for (const [index, at] of Timestamps.entries()) {
    const value = Values[index];
    if (value === undefined || !Number.isFinite(value)) continue;
    hours.set(at.getTime(), { ...(hours.get(at.getTime()) ?? { at }), [field]: value });
  }
}

/** GetMetricData takes only ids that begin with a lower-case letter. */
const idOf = (metric: string): string => metric[0]!.toLowerCase() + metric.slice(1);
