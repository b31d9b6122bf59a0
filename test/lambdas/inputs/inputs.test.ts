import { expect, test } from 'vitest';
import { inputs } from '../../../lambdas/functions/inputs/inputs.ts';

test('an update returns the new values under the same ID, so that nothing is replaced', () => {
  const created = inputs({ RequestType: 'Create', ResourceProperties: { Values: { ebs: 'task:1' } } });
  const updated = inputs({ RequestType: 'Update', ResourceProperties: { Values: { ebs: 'task:2' } } });
  expect(created).toMatchObject({ status: 'SUCCESS', data: { ebs: 'task:1' } });
  expect(updated).toEqual({ ...created, data: { ebs: 'task:2' } });
});

test('invalid values fail a deploy with a reason, but never its rollback', () => {
  const ResourceProperties = { Values: ['task:1'] };
  expect(inputs({ RequestType: 'Create', ResourceProperties })).toMatchObject({
    status: 'FAILED',
    reason: expect.stringContaining('Values'),
  });
  expect(inputs({ RequestType: 'Delete', ResourceProperties }).status).toBe('SUCCESS');
});

test('only the named shared outputs are returned, whole', () => {
  const Shared = 'TableArn=arn:table\nTable=a=b c\nKey=key\n';
  const ResourceProperties = { Shared, Names: ['Table'], Values: { Bucket: 'bucket' } };
  expect(inputs({ RequestType: 'Create', ResourceProperties }).data).toEqual({
    Table: 'a=b c',
    Bucket: 'bucket',
  });
});

test('an output that the other stack does not share yet fails the deploy, with advice', () => {
  const ResourceProperties = { Shared: 'Key=key\n', Names: ['Key', 'Table'] };
  expect(inputs({ RequestType: 'Update', ResourceProperties })).toMatchObject({
    status: 'FAILED',
    reason: expect.stringMatching(/does not share Table.*cdk deploy --all/),
  });
});
