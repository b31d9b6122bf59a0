import { type MetricInfo, tenantDimension } from '../../contracts/api/monitoring/tenant-metrics.ts';
import type { Clock } from '../engine/ports/clock.ts';
import type { MetricSink } from '../engine/ports/metrics.ts';
import {
  allTenantMetrics,
  cellDimension,
  deploymentMetrics,
  type FleetMetrics,
  isInCellSeries,
  isInFleetSeries,
  type TenantMetrics,
} from '../model/metric.ts';

export interface EmfOptions {
  readonly namespace: string;
  /** Absent at the second site, which has no cells. */
  readonly cellId?: string;
  readonly clock: Pick<Clock, 'now'>;
  readonly write?: (line: string) => void;
}

/** Each set of dimensions creates metrics of its own (CloudWatch User Guide, "Specification: Embedded metric format"). */
interface Series {
  readonly dimensions: Readonly<Record<string, string>>;
  readonly includes: (metric: string, value: number) => boolean;
}

/**
 * Writes metrics to the function's log in CloudWatch's embedded metric format. This needs no API call, permission or
 * VPC endpoint, and the lines are searchable. Each reconcile writes one line (decisions/0100).
 */
export function emfMetrics({ namespace, cellId, clock, write = toStdout }: EmfOptions): MetricSink {
  const ofCell =
    cellId === undefined ? [] : [{ dimensions: { [cellDimension]: cellId }, includes: isInCellSeries }];
  const put = (
    values: Readonly<Record<string, number | undefined>>,
    infos: Readonly<Record<string, MetricInfo>>,
    own: Series,
  ): void => {
    const known = Object.entries(values).filter((entry): entry is [string, number] => entry[1] !== undefined);
    const directives = [own, ...ofCell]
      .map(({ dimensions, includes }) => ({
        Namespace: namespace,
        Dimensions: [Object.keys(dimensions)],
        Metrics: known
          .filter(([name, value]) => includes(name, value))
          .map(([Name]) => ({ Name, Unit: infos[Name]?.unit ?? 'None' })),
      }))
      .filter(({ Metrics }) => Metrics.length > 0);
    if (directives.length === 0) return;
    const now = clock.now();
    const document = {
      timestamp: now.toISOString(),
      level: 'INFO',
      message: 'metrics',
      _aws: {
        Timestamp: now.getTime(),
        CloudWatchMetrics: directives,
      },
      [cellDimension]: cellId,
      ...own.dimensions,
      ...Object.fromEntries(known),
    };
    write(`${JSON.stringify(document)}\n`);
  };
  return {
    tenant: (tenantId: string, values: TenantMetrics) =>
      put(values, allTenantMetrics, { dimensions: { [tenantDimension]: tenantId }, includes: () => true }),
    fleet: (values: FleetMetrics) =>
      put(values, deploymentMetrics, { dimensions: {}, includes: isInFleetSeries }),
  };
}

const toStdout = (line: string): void => void process.stdout.write(line);
