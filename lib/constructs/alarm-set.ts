import { Duration, RemovalPolicy } from 'aws-cdk-lib';
import * as cloudwatch from 'aws-cdk-lib/aws-cloudwatch';
import type { Construct } from 'constructs';
import { metricNamespace, tenantMetrics } from '../../contracts/api/monitoring/tenant-metrics.ts';
import { withDashboard } from '../../lambdas/features/5-oversight/monitoring/alarms.ts';
import { isEchoName } from '../../lambdas/features/5-oversight/monitoring/echo-alarms.ts';
import type { FleetAlarm, FleetAlarmSet } from '../../lambdas/model/alarm.ts';
import { type CellMetric, cellDimension, deploymentMetrics } from '../../lambdas/model/metric.ts';
import type { Config } from '../config.ts';
import { type AlertRoute, notify } from './alarm-topic.ts';
import { MetricAlarm } from './metric-alarm.ts';

const { GREATER_THAN_THRESHOLD, LESS_THAN_THRESHOLD } = cloudwatch.ComparisonOperator;
const { BREACHING, NOT_BREACHING } = cloudwatch.TreatMissingData;

/** Up to this many failed calls are no fault, because they are tried again. */
export const fewErrors = 4;

/** The series of one cell or, without `cellId`, of all cells together. */
export const fleetMetric = (deploymentName: string, metricName: CellMetric, cellId?: string) =>
  new cloudwatch.Metric({
    namespace: metricNamespace(deploymentName),
    metricName,
    ...(cellId !== undefined && { dimensionsMap: { [cellDimension]: cellId } }),
    statistic: { ...tenantMetrics, ...deploymentMetrics }[metricName].worst,
    period: Duration.minutes(1),
  });

export interface AlarmSetProps {
  readonly config: Pick<Config, 'deploymentName' | 'destroyWithTenants'>;
  readonly route: AlertRoute;
  /** Alarms on AWS's metrics that the rules of the composite alarms name. */
  readonly others: readonly cloudwatch.Alarm[];
}

export interface AddedAlarms {
  /** The alarms that tenants' composite alarms refer to. */
  readonly echoes: readonly cloudwatch.Alarm[];
  /** All other alarms, for a dashboard. */
  readonly shown: readonly cloudwatch.IAlarm[];
}

/** Creates alarms from their definitions (lambdas/features/5-oversight/monitoring/fleet-alarms.ts). */
export function addAlarmSet(scope: Construct, set: FleetAlarmSet, props: AlarmSetProps): AddedAlarms {
  const { config, route, others } = props;
  const metric = set.metric.map((definition) => {
    const description = withDashboard(
      definition.description,
      definition.pages ? route.dashboardUrl : undefined,
    );
    const alarm = addAlarm(scope, config.deploymentName, { ...definition, description });
    if (definition.pages) notify(alarm, route, definition.isCritical);
    return { name: definition.name, alarm };
  });
  const composites = set.composite.map(({ id, name, description, rule, isCritical }) => {
    const alarm = new cloudwatch.CompositeAlarm(scope, id, {
      compositeAlarmName: name,
      alarmDescription: withDashboard(description, route.dashboardUrl),
      alarmRule: cloudwatch.AlarmRule.fromString(rule),
    });
    // The rule has names instead of references, and CloudWatch refuses a rule whose alarms do not exist yet.
    const named = metric.filter((child) => rule.includes(`"${child.name}"`));
    alarm.node.addDependency(...others, ...named.map((child) => child.alarm));
    notify(alarm, route, isCritical);
    return alarm;
  });
  const echoes = metric.filter(({ name }) => isEchoName(name)).map(({ alarm }) => alarm);
  // CloudWatch refuses to delete an alarm that a composite alarm refers to (ekristen/aws-nuke#462).
  if (config.destroyWithTenants) for (const echo of echoes) echo.applyRemovalPolicy(RemovalPolicy.RETAIN);
  const rest = metric.map(({ alarm }) => alarm).filter((alarm) => !echoes.includes(alarm));
  return { echoes, shown: [...composites, ...others, ...rest] };
}

function addAlarm(scope: Construct, deploymentName: string, alarm: FleetAlarm): cloudwatch.Alarm {
  const { above, below, datapoints, statistic } = alarm;
  const period = Duration.seconds(alarm.periodSeconds);
  return new MetricAlarm(scope, alarm.id, {
    alarmName: alarm.name,
    alarmDescription: alarm.description,
    metric: fleetMetric(deploymentName, alarm.metric, alarm.cellId).with({ statistic, period }),
    threshold: above ?? below ?? 0,
    comparisonOperator: above === undefined ? LESS_THAN_THRESHOLD : GREATER_THAN_THRESHOLD,
    evaluationPeriods: alarm.periods,
    ...(datapoints !== undefined && { datapointsToAlarm: datapoints }),
    treatMissingData: alarm.missingData === 'breaching' ? BREACHING : NOT_BREACHING,
  });
}
