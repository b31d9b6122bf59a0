import * as iam from 'aws-cdk-lib/aws-iam';
import { eventSource } from '../../lambdas/features/5-oversight/notification/event.ts';
import type { StateScope } from './scope.ts';
import { allow, claimLanes, listDue, listItems, readItems, writeItems } from './statements.ts';

export interface AlarmScope {
  /** ARN pattern of the alarms of this deployment's tenants, and of no others. */
  readonly tenantAlarmArns: string;
  readonly eventBusArn: string;
  readonly hasTags: boolean;
}

/** Creates and removes tenants' alarms, reads their usage metrics, and publishes the events of operations. */
export const alarmsPolicy = (state: StateScope, scope: AlarmScope): iam.PolicyStatement[] => [
  readItems(state),
  // It records that a tenant's alarms are up to date, stores the recommended size, and starts resizes.
  writeItems(state),
  claimLanes(state),
  listDue(state),
  listItems(state),
  allow('ClaimEvents', ['dynamodb:UpdateItem'], [state.tableArn], {
    'ForAllValues:StringLike': { 'dynamodb:LeadingKeys': 'TENANT#*' },
  }),
  allow('PublishEvents', ['events:PutEvents'], [scope.eventBusArn], {
    // The key is multivalued (service authorization reference), and every event has a source. The EventBridge user guide
    // has this operator in "Example policy: Send events to a custom bus in a different account". If a
    // request lacks the key, the operator is true (IAM user guide, "Multivalued context keys").
    'ForAllValues:StringEquals': { 'events:source': eventSource },
  }),
  /**
   * With a narrower resource DescribeAlarms leaves composite alarms out of its answer, and PutCompositeAlarm is refused
   * (CloudWatch API reference, DescribeAlarms and PutCompositeAlarm: "scoped to *").
   */
  new iam.PolicyStatement({ sid: 'ListAlarms', actions: ['cloudwatch:DescribeAlarms'], resources: ['*'] }),
  new iam.PolicyStatement({ sid: 'WritePages', actions: ['cloudwatch:PutCompositeAlarm'], resources: ['*'] }),
  new iam.PolicyStatement({
    sid: 'WriteTenantAlarms',
    actions: [
      'cloudwatch:PutMetricAlarm',
      'cloudwatch:DeleteAlarms',
      ...(scope.hasTags ? ['cloudwatch:TagResource'] : []),
    ],
    resources: [scope.tenantAlarmArns],
  }),
  new iam.PolicyStatement({ sid: 'ReadMetrics', actions: ['cloudwatch:GetMetricData'], resources: ['*'] }),
];
