import { ReceiveMessageCommand, SQSClient } from '@aws-sdk/client-sqs';
import { clientOf } from '../../system/aws-access.ts';
import { ask } from '../aws/ask.ts';
import { type CheckStep, until } from './run.ts';

/** Reads the queue of lib/constructs/check-events.ts. It deletes nothing, because another run may need a message. */
export const eventArrives: CheckStep = {
  id: 'event',
  title: 'An event reaches a rule',
  isIndependent: true,
  async run(run) {
    const { CheckEventsUrl: QueueUrl } = run.deployment.outputs;
    const sqs = new SQSClient(clientOf(run.aws));
    const command = new ReceiveMessageCommand({ QueueUrl, MaxNumberOfMessages: 10, WaitTimeSeconds: 2 });
    await until(run, "the EventBridge event of the tenant's creation", 5, async () => {
      const { Messages = [] } = await ask('sqs:ReceiveMessage', () => sqs.send(command));
      return Messages.some(({ Body = '{}' }) => JSON.parse(Body).detail?.tenantId === run.tenants.first);
    });
    return "EventBridge delivered the event of the tenant's creation";
  },
};
