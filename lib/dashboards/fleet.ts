import { Duration } from 'aws-cdk-lib';
import * as cloudwatch from 'aws-cdk-lib/aws-cloudwatch';
import { metricNamespace, tenantDimension } from '../../contracts/api/monitoring/tenant-metrics.ts';
import { cellDimension, type FleetMetric } from '../../lambdas/model/metric.ts';
import type { ApiMetrics } from '../api-metrics.ts';
import { fleetMetric } from '../constructs/alarm-set.ts';
import { fullWidth, graph, healthQuery, logTable, note, TaggedResources } from './widgets.ts';

export interface FleetSources {
  readonly deploymentName: string;
  readonly cellIds: readonly string[];
  readonly alarms: cloudwatch.IAlarm[];
  readonly functionLogs: string[];
  readonly apiMetrics: ApiMetrics | undefined;
  readonly tenantDashboardUrl: string;
}

const minute = Duration.minutes(1);

/** Which tenants are unhealthy, why, and whether the control plane works. */
export function fleetWidgets(sources: FleetSources): cloudwatch.IWidget[] {
  const { deploymentName, cellIds, alarms, functionLogs, apiMetrics, tenantDashboardUrl } = sources;
  const namespace = metricNamespace(deploymentName);
  const search = (metricName: FleetMetric, statistic: string) =>
    `SEARCH('{"${namespace}",${cellDimension}} MetricName="${metricName}"', '${statistic}', 60)`;
  const math = (expression: string, period = minute) =>
    new cloudwatch.MathExpression({ expression, label: '', period });
  // The series of a cell exists only during a fault. That of all cells has zeros.
  const byCell = (title: string, metricName: FleetMetric, statistic = 'Maximum') =>
    graph(title, [
      fleetMetric(deploymentName, metricName).with({
        statistic,
        label: statistic === 'Sum' ? 'All cells' : 'Worst cell',
      }),
      math(search(metricName, statistic)),
    ]);
  return [
    note(
      `The alarms and tables cover ${cellIds.join(', ')}, and the graphs cover all cells. ` +
        `For one tenant, open the [tenant dashboard](${tenantDashboardUrl}). "nanny check" diagnoses the control plane.`,
    ),
    new cloudwatch.AlarmStatusWidget({
      title: 'Alarms of the control plane, last change first',
      alarms,
      sortBy: cloudwatch.AlarmStatusWidgetSortBy.STATE_UPDATED_TIMESTAMP,
      width: fullWidth,
      height: 4,
    }),
    logTable(
      'Tenants, worst first (3: outage, 2: unknown, 1: warning, 0: healthy)',
      functionLogs,
      healthQuery,
      8,
    ),
    // CloudWatch User Guide, "Query components and syntax in CloudWatch Metrics Insights".
    graph('Tenants with the fewest members to spare (-1: no writes)', [
      math(
        `SELECT MIN(WriteMargin) FROM SCHEMA("${namespace}", ${tenantDimension}) GROUP BY ${tenantDimension} ORDER BY MIN() ASC LIMIT 10`,
        Duration.minutes(5),
      ),
    ]),
    byCell('Tenants with an unhealthy member', 'SickTenants'),
    graph('Sweep rounds per minute (0: no health checks)', [
      math(`FILL(${search('SweepRounds', 'Sum')}, 0)`),
    ]),
    byCell('Longest unobserved tenant, seconds', 'UnseenSeconds'),
    byCell('Wait of a newly queued repair, seconds', 'QueuedSeconds'),
    byCell('Failed operations', 'OperationsFailed', 'Sum'),
    byCell('Throttled AWS calls', 'ApiThrottled', 'Sum'),
    graph('Tenants in the fullest cell', [fleetMetric(deploymentName, 'Tenants')]),
    ...(apiMetrics === undefined ? [] : [apiGraph(apiMetrics)]),
    logTable('Warnings and errors of the functions (none is normal)', functionLogs, [
      'filter level in ["WARN", "ERROR"]',
      'fields @timestamp, function, tenantId, message, @message',
      'sort @timestamp desc',
      'limit 50',
    ]),
    new TaggedResources(deploymentName, 'Queues', 'AWS::SQS::Queue', {
      ApproximateNumberOfMessagesVisible: 'Maximum',
      ApproximateAgeOfOldestMessage: 'Maximum',
    }),
    new TaggedResources(deploymentName, 'Functions', 'AWS::Lambda::Function', {
      Invocations: 'Sum',
      Errors: 'Sum',
      Duration: 'Maximum',
    }),
  ];
}

function apiGraph({ dimensionsMap, clientErrors, serverErrors }: ApiMetrics): cloudwatch.IWidget {
  const series = ['Count', clientErrors, serverErrors].map((metricName, n) => {
    const metric = new cloudwatch.Metric({
      namespace: 'AWS/ApiGateway',
      metricName,
      dimensionsMap,
      statistic: 'Sum',
      period: minute,
    });
    return new cloudwatch.MathExpression({
      expression: `FILL(api${n}, 0)`,
      usingMetrics: { [`api${n}`]: metric },
      label: metricName,
      period: minute,
    });
  });
  return graph('API requests', series);
}
