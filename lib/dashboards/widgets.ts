import { Aws } from 'aws-cdk-lib';
import * as cloudwatch from 'aws-cdk-lib/aws-cloudwatch';
import { healthMessage } from '../../lambdas/features/5-oversight/monitoring/health-log.ts';

export const fullWidth = 24;

export const graph = (title: string, left: cloudwatch.IMetric[]) =>
  new cloudwatch.GraphWidget({ title, left, width: 8, height: 6 });

export const note = (markdown: string) =>
  new cloudwatch.TextWidget({ markdown, width: fullWidth, height: 2 });

/**
 * A query names each of its log groups, at most 50. `SOURCE logGroups(namePrefix: …)` has failed in a deployed dashboard
 * (Readplace/readplace.com#440).
 */
export const logTable = (title: string, logGroupNames: string[], queryLines: string[], height = 6) =>
  new cloudwatch.LogQueryWidget({ title, logGroupNames, queryLines, width: fullWidth, height });

export const logGraph = (title: string, logGroupNames: string[], queryLines: string[]) =>
  new cloudwatch.LogQueryWidget({
    title,
    logGroupNames,
    queryLines,
    width: 8,
    height: 6,
    view: cloudwatch.LogQueryVisualizationType.LINE,
  });

/** The last known state of each tenant. */
export const healthQuery = [
  `filter message = "${healthMessage}"`,
  'stats latest(severity) as Severity, latest(timestamp) as LastSeen, latest(cell) as CellId, latest(phase) as Phase, latest(alarms) as Alarms, latest(problems) as Problems by tenantId',
  'sort Severity desc',
  'limit 100',
];

/**
 * A metrics explorer widget, which finds the resources of all cells by the deployment's tag (CloudWatch API reference,
 * "Dashboard Body Structure and Syntax", "Properties of a Metrics Explorer Widget Object"). The CDK has no class for it.
 * The reference omits `region`, but deployed dashboards have it (`jitbit_rds` of the UK Ministry of Justice).
 */
export class TaggedResources extends cloudwatch.ConcreteWidget {
  readonly #properties: object;

  constructor(
    deploymentName: string,
    title: string,
    resourceType: string,
    statistics: Record<string, string>,
  ) {
    super(24, 8);
    this.#properties = {
      title,
      period: 60,
      region: Aws.REGION,
      metrics: Object.entries(statistics).map(([metricName, stat]) => ({ metricName, resourceType, stat })),
      labels: [{ key: 'etcd-nanny:deployment', value: deploymentName }],
      widgetOptions: { legend: { position: 'bottom' }, view: 'timeSeries', rowsPerPage: 1, widgetsPerRow: 2 },
    };
  }

  toJson(): object[] {
    const { width, height, x, y } = this;
    return [{ type: 'explorer', width, height, x, y, properties: this.#properties }];
  }
}
