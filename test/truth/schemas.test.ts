// @module-tag exhaustive

import { expect, test } from 'vitest';
import { schemaProblems } from './schemas.ts';

const queue = { Type: 'AWS::SQS::Queue', Properties: { VisibilityTimeout: 30 } };
const template = (resources: object, more: object = {}) => ({
  Resources: { Queue: queue, ...resources },
  ...more,
});

test.each([
  ['a type that does not exist', { A: { Type: 'AWS::SQS::Queu' } }, 'A: there is no AWS::SQS::Queu'],
  [
    'a misspelt property',
    { A: { ...queue, Properties: { VisibiltyTimeout: 30 } } },
    'A (AWS::SQS::Queue): there is no VisibiltyTimeout',
  ],
  [
    'a misspelt property further in',
    { A: { Type: 'AWS::EC2::VPCEndpoint', Properties: { VpcId: 'v', DnsOptions: { Type: 'ipv4' } } } },
    'A (AWS::EC2::VPCEndpoint).DnsOptions: there is no Type',
  ],
  [
    'a missing property that is required',
    { A: { Type: 'AWS::SNS::Subscription', Properties: { Protocol: 'email' } } },
    'A (AWS::SNS::Subscription): TopicArn is missing',
  ],
  [
    'a value of another kind',
    { A: { ...queue, Properties: { VisibilityTimeout: '30 s' } } },
    'A (AWS::SQS::Queue).VisibilityTimeout: "30 s" is no integer',
  ],
  [
    'an attribute that does not exist',
    { A: { ...queue, Properties: { QueueName: { 'Fn::GetAtt': ['Queue', 'Name'] } } } },
    'Queue (AWS::SQS::Queue): there is no attribute Name',
  ],
])('%s is found', (_, resources, problem) => {
  expect(schemaProblems(template(resources))).toEqual([problem]);
});

test('a value that is known only at the deployment is accepted', () => {
  const own = { A: { ...queue, Properties: { VisibilityTimeout: { Ref: 'Seconds' } } } };
  expect(schemaProblems(template(own))).toEqual([]);
});
