import * as cloudwatch from 'aws-cdk-lib/aws-cloudwatch';
import type { Construct } from 'constructs';

/** How long a new schedule or load balancer may take to report its first value. */
const firstValueMinutes = 5;

/**
 * An alarm that does not fire before its metric has begun. If missing data counts as breaching, a new alarm otherwise
 * pages within minutes of the deploy (hashicorp/terraform-provider-aws#49773). The warm-up ends as soon as data fills
 * the alarm's periods (CloudWatch API reference, WarmUpConfiguration).
 */
export class MetricAlarm extends cloudwatch.Alarm {
  constructor(scope: Construct, id: string, props: cloudwatch.AlarmProps) {
    super(scope, id, props);
    if (props.treatMissingData !== cloudwatch.TreatMissingData.BREACHING) return;
    const resource = this.node.defaultChild as cloudwatch.CfnAlarm;
    const windowMinutes = (resource.period! * props.evaluationPeriods) / 60;
    resource.warmUpConfiguration = { warmUpPeriodDurationInMinutes: windowMinutes + firstValueMinutes };
  }
}
