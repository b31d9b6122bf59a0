import { Duration } from 'aws-cdk-lib';
import * as cloudwatch from 'aws-cdk-lib/aws-cloudwatch';
import { Construct } from 'constructs';
import { testAlarmName } from '../../contracts/api/monitoring/alarm-names.ts';
import { anyAlarm, runbookOf } from '../../lambdas/features/5-oversight/monitoring/alarms.ts';
import { deploymentAlarms } from '../../lambdas/features/5-oversight/monitoring/fleet-alarms.ts';
import type { ApiMetrics } from '../api-metrics.ts';
import type { Config } from '../config.ts';
import { addAlarmSet, fewErrors } from './alarm-set.ts';
import type { AlertRoute } from './alarm-topic.ts';

export interface FleetAlarmsProps {
  readonly config: Config;
  readonly route: AlertRoute;
  readonly apiMetrics: ApiMetrics;
}

/** The alarms of the whole deployment. They refer to no cell; see `addCellAlarms` for those. */
export class FleetAlarms extends Construct {
  /** The alarms that the fleet dashboard shows. */
  readonly shown: readonly cloudwatch.IAlarm[];

  constructor(scope: Construct, id: string, { config, route, apiMetrics }: FleetAlarmsProps) {
    super(scope, id);
    const { deploymentName, runbookUrl } = config;
    const alarmName = `${deploymentName}-api-errors`;
    const apiErrors = new cloudwatch.Alarm(this, 'ApiErrors', {
      alarmName,
      alarmDescription: `The tenant API is returning 5xx errors. What to do: ${runbookOf(runbookUrl, 'api-errors')}`,
      metric: new cloudwatch.Metric({
        namespace: 'AWS/ApiGateway',
        metricName: apiMetrics.serverErrors,
        dimensionsMap: apiMetrics.dimensionsMap,
        statistic: 'Sum',
        period: Duration.minutes(5),
      }),
      threshold: fewErrors,
      comparisonOperator: cloudwatch.ComparisonOperator.GREATER_THAN_THRESHOLD,
      evaluationPeriods: 1,
      treatMissingData: cloudwatch.TreatMissingData.NOT_BREACHING,
    });
    const controlPlane = {
      id: 'ControlPlane',
      name: `${deploymentName}-control-plane`,
      description: `The shared part of the control plane needs attention. Check which of its alarms is firing. What to do: ${runbookOf(runbookUrl, 'README')}`,
      rule: anyAlarm([alarmName]),
    };
    // A tenant's own alarm would hide a real outage if an interrupted test left it firing.
    const testAlert = {
      id: 'TestAlert',
      name: testAlarmName(deploymentName),
      description: `This is a test of the route for outages, and needs no action. What to do: ${runbookOf(runbookUrl, 'README')}`,
      rule: 'FALSE',
      isCritical: true as const,
    };
    const set = { ...deploymentAlarms(config), composite: [controlPlane, testAlert] };
    this.shown = addAlarmSet(this, set, { config, route, others: [apiErrors] }).shown;
  }
}
