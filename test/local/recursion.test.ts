// @module-tag exhaustive

import { GetQueueAttributesCommand, SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { lambda, type SmallCloud, startSmallCloud, until } from './support/small-cloud.ts';

/** Counts up in messages to itself, to 20. */
const source = `
const { SQSClient, SendMessageCommand } = await import(${JSON.stringify(import.meta.resolve('@aws-sdk/client-sqs'))});
const client = new SQSClient({});
export const handler = async ({ Records: [{ body }] }) => {
  const turn = Number(body) + 1;
  console.log('turn ' + turn);
  if (turn < 20) await client.send(new SendMessageCommand({ QueueUrl: process.env.QUEUE_URL, MessageBody: String(turn) }));
};`;
const getAtt = (id: string) => ({ 'Fn::GetAtt': [id, 'Arn'] });
const loop = (name: string, properties: object) => ({
  [`${name}Dead`]: { Type: 'AWS::SQS::Queue' },
  [`${name}Queue`]: {
    Type: 'AWS::SQS::Queue',
    Properties: {
      VisibilityTimeout: 60,
      RedrivePolicy: { deadLetterTargetArn: getAtt(`${name}Dead`), maxReceiveCount: 5 },
    },
  },
  ...lambda(
    name,
    { Timeout: 10, Environment: { Variables: { QUEUE_URL: { Ref: `${name}Queue` } } }, ...properties },
    [
      {
        Effect: 'Allow',
        Action: ['sqs:ReceiveMessage', 'sqs:DeleteMessage', 'sqs:GetQueueAttributes', 'sqs:SendMessage'],
        Resource: getAtt(`${name}Queue`),
      },
    ],
  ),
  [`${name}Mapping`]: {
    Type: 'AWS::Lambda::EventSourceMapping',
    Properties: { EventSourceArn: getAtt(`${name}Queue`), FunctionName: getAtt(name), BatchSize: 1 },
  },
});

let small: SmallCloud;
let client: SQSClient;
beforeAll(async () => {
  small = await startSmallCloud(
    4749,
    { stopped: source, allowed: source },
    { ...loop('Stopped', {}), ...loop('Allowed', { RecursiveLoop: 'Allow' }) },
  );
  const { url: endpoint, region, credentials } = small.cloud;
  client = new SQSClient({ endpoint, region, credentials });
});
afterAll(async () => {
  client?.destroy();
  await small?.stop();
});

const urlOf = (logicalId: string) =>
  small.cloud.registry.resourcesOfType('AWS::SQS::Queue').find((queue) => queue.logicalId === logicalId)!.ref;
const messagesIn = async (logicalId: string) => {
  const { Attributes } = await client.send(
    new GetQueueAttributesCommand({ QueueUrl: urlOf(logicalId), AttributeNames: ['All'] }),
  );
  return Number(Attributes!.ApproximateNumberOfMessages);
};
const turns = (name: string) =>
  small.cloud.faults.calls({ function: name }).filter(({ operation }) => operation === 'SendMessage').length;

test('a function that sends messages to itself is stopped after 16 of them, unless its RecursiveLoop is Allow', async () => {
  for (const name of ['Stopped', 'Allowed'])
    await client.send(new SendMessageCommand({ QueueUrl: urlOf(`${name}Queue`), MessageBody: '0' }));
  await until('the 17th message to be a dead letter', async () => (await messagesIn('StoppedDead')) === 1);
  expect(turns('Stopped')).toBe(16);
  await until('the other one to count to the end', () => turns('Allowed') === 19);
  expect(await messagesIn('AllowedDead')).toBe(0);
});
