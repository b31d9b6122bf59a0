import * as cloudwatch from 'aws-cdk-lib/aws-cloudwatch';
import type { Construct } from 'constructs';
import { runbookOf } from '../../lambdas/features/5-oversight/monitoring/alarms.ts';
import type { Config } from '../config.ts';
import { type AlertRoute, notify } from '../constructs/alarm-topic.ts';
import { MetricAlarm } from '../constructs/metric-alarm.ts';

export interface EndpointAlarmProps {
  readonly config: Pick<Config, 'deploymentName' | 'runbookUrl'>;
  readonly cellId: string;
  readonly route: AlertRoute;
  readonly healthyProxies: cloudwatch.IMetric;
}

/**
 * Critical, because no alarm of a tenant notices that its clients cannot pass the endpoint. The loss of one proxy is left
 * to ECS, or to the alarm `zone-outage`.
 */
export function addEndpointAlarm(scope: Construct, { config, cellId, ...props }: EndpointAlarmProps): void {
  const kind = 'endpoint-at-risk';
  const says = `The endpoint of cell ${cellId} has fewer than two healthy proxies.`;
  const alarm = new MetricAlarm(scope, 'EndpointAtRisk', {
    alarmName: `${config.deploymentName}-${cellId}-${kind}`,
    alarmDescription: `${says} What to do: ${runbookOf(config.runbookUrl, kind)}`,
    metric: props.healthyProxies,
    comparisonOperator: cloudwatch.ComparisonOperator.LESS_THAN_THRESHOLD,
    threshold: 2,
    evaluationPeriods: 3,
    // The metric is reported only while targets are registered (Network Load Balancer guide, "CloudWatch metrics").
    treatMissingData: cloudwatch.TreatMissingData.BREACHING,
  });
  notify(alarm, props.route, true);
}
