import { CloudWatchClient, type GetMetricDataInput } from '@aws-sdk/client-cloudwatch';
import type { MetricSeries, Series } from '../../console/model/wire.ts';
import {
  metricNamespace,
  type TenantMetric,
  tenantDimension,
  tenantMetrics,
} from '../../contracts/api/monitoring/tenant-metrics.ts';
import { minuteMs } from '../../contracts/lib/time-units.ts';
import { ask } from '../check/aws/ask.ts';
import { readMetricData } from '../check/aws/metric-data.ts';
import { CannotCheck } from '../check/cannot-check.ts';
import { findDeployment } from '../check/deployed/deployment.ts';
import { readParts } from '../check/deployed/reader.ts';
import { type AwsAccess, clientOf } from '../system/aws-access.ts';

const metricNames = [
  'WriteMargin',
  'CpuPercent',
  'MemoryPercent',
  'DbSizeBytes',
  'BackupAgeSeconds',
] as const satisfies TenantMetric[];

/** CloudWatch keeps one-minute values for 15 days ("Metrics retention"), but a chart fits only a few hundred points. */
const periodOf = (minutes: number): number => (minutes <= 360 ? 60 : minutes <= 1_440 ? 300 : 3_600);

/** Reads a tenant's metrics from CloudWatch with the user's own AWS permissions. */
export function readMetrics(access: AwsAccess, url: string, now: () => Date) {
  const client = new CloudWatchClient(clientOf(access));
  let namespace: Promise<string> | undefined;

  async function read(tenantId: string, minutes: number): Promise<Series[]> {
    namespace ??= findDeployment({ parts: readParts(access, now), url }).then(({ deploymentName }) =>
      metricNamespace(deploymentName),
    );
    const Namespace = await namespace.catch((error) => {
      namespace = undefined;
      throw error;
    });
    const input: GetMetricDataInput = {
      StartTime: new Date(now().getTime() - minutes * minuteMs),
      EndTime: now(),
      ScanBy: 'TimestampAscending',
      MetricDataQueries: metricNames.map((MetricName, index) => ({
        Id: `m${index}`,
        MetricStat: {
          Metric: { Namespace, MetricName, Dimensions: [{ Name: tenantDimension, Value: tenantId }] },
          Period: periodOf(minutes),
          Stat: tenantMetrics[MetricName].worst,
        },
      })),
    };
    const series = await ask('cloudwatch:GetMetricData', () => readMetricData(client, input));
    return [...series].map(([id, { times, values }]) => ({
      name: metricNames[Number(id.slice(1))] ?? id,
      times: times.map((at) => at.getTime() / 1_000),
      values,
    }));
  }

  return async (tenantId: string, minutes: number): Promise<MetricSeries> => {
    try {
      return { series: await read(tenantId, minutes), problem: null };
    } catch (error) {
      if (error instanceof CannotCheck) return { series: [], problem: error.message };
      throw error;
    }
  };
}
