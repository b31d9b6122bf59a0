// @module-tag exhaustive

import { GetQueueAttributesCommand, SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { lambda, type SmallCloud, startSmallCloud, until } from './support/small-cloud.ts';

const getAtt = (id: string) => ({ 'Fn::GetAtt': [id, 'Arn'] });
const queues = ['One', 'Two'];
const resources = {
  Dead: { Type: 'AWS::SQS::Queue' },
  ...lambda('Slow', { Timeout: 2, ReservedConcurrentExecutions: 1 }, [
    {
      Effect: 'Allow',
      Action: ['sqs:ReceiveMessage', 'sqs:DeleteMessage', 'sqs:GetQueueAttributes'],
      Resource: '*',
    },
  ]),
  ...Object.fromEntries(
    queues.flatMap((name) => [
      [
        name,
        {
          Type: 'AWS::SQS::Queue',
          Properties: {
            VisibilityTimeout: 12,
            RedrivePolicy: { deadLetterTargetArn: getAtt('Dead'), maxReceiveCount: 1 },
          },
        },
      ],
      [
        `${name}Mapping`,
        {
          Type: 'AWS::Lambda::EventSourceMapping',
          Properties: { EventSourceArn: getAtt(name), FunctionName: getAtt('Slow'), BatchSize: 1 },
        },
      ],
    ]),
  ),
};

let small: SmallCloud;
let client: SQSClient;
beforeAll(async () => {
  const slow = 'export const handler = () => new Promise((resolve) => setTimeout(resolve, 700));';
  small = await startSmallCloud(4748, { slow }, resources);
  const { url: endpoint, region, credentials } = small.cloud;
  client = new SQSClient({ endpoint, region, credentials });
});
afterAll(async () => {
  client?.destroy();
  await small?.stop();
});

test('a message whose function is throttled waits for its turn, and is no dead letter', async () => {
  const urlOf = (id: string) =>
    small.cloud.registry.resourcesOfType('AWS::SQS::Queue').find(({ logicalId }) => logicalId === id)!.ref;
  const left = async (id: string) => {
    const { Attributes = {} } = await client.send(
      new GetQueueAttributesCommand({ QueueUrl: urlOf(id), AttributeNames: ['All'] }),
    );
    return (
      Number(Attributes.ApproximateNumberOfMessages) +
      Number(Attributes.ApproximateNumberOfMessagesNotVisible)
    );
  };
  for (const id of queues)
    for (const MessageBody of ['1', '2'])
      await client.send(new SendMessageCommand({ QueueUrl: urlOf(id), MessageBody }));
  await until('both queues to be empty', async () => (await left('One')) + (await left('Two')) === 0);
  expect(await left('Dead')).toBe(0);
});
