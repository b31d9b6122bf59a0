import { CfnOutput, Duration, Stack } from 'aws-cdk-lib';
import * as events from 'aws-cdk-lib/aws-events';
import * as targets from 'aws-cdk-lib/aws-events-targets';
import * as sqs from 'aws-cdk-lib/aws-sqs';
import { Construct } from 'constructs';
import { eventSource } from '../../lambdas/features/5-oversight/notification/event.ts';
import { acknowledge } from '../acknowledge.ts';

/** The queue in which `nanny check --full` receives an event about its own tenant, as a user's rule would. */
export class CheckEvents extends Construct {
  constructor(scope: Construct, id: string, deploymentName: string) {
    super(scope, id);
    const queue = new sqs.Queue(this, 'Queue', {
      enforceSSL: true,
      encryption: sqs.QueueEncryption.SQS_MANAGED,
      retentionPeriod: Duration.minutes(30),
    });
    acknowledge(queue, 'Its messages are only looked at, and then expire.', 'AwsSolutions-SQS3');
    new events.Rule(this, 'Rule', {
      description: 'etcd-nanny: the creation of a temporary tenant of nanny check --full',
      eventPattern: {
        source: [eventSource],
        detail: { deployment: [deploymentName], kind: ['create'], tenantId: [{ prefix: 'nanny-check-' }] },
      },
      targets: [new targets.SqsQueue(queue)],
    });
    new CfnOutput(Stack.of(this), 'CheckEventsUrl', { value: queue.queueUrl });
  }
}
