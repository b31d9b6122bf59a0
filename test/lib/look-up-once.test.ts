import { expect, test } from 'vitest';
import { lookUpOnce } from '../../lib/look-up-once.ts';
import { lookupProblems, lookupsIn, withoutInputs } from './lookups.ts';

const Region = { Ref: 'AWS::Region' };
const lookup = (StackName: unknown, OutputName: string, where: object = { Region }) => ({
  'Fn::GetStackOutput': { StackName, ...where, OutputName },
});
const using = (...values: object[]) => ({ Thing: { Type: 'Test::Thing', Properties: { values } } });
const once = (resources: Record<string, unknown>) =>
  lookUpOnce(resources, { service: { ServiceToken: 'arn' }, region: Region, sharingStacks: ['sharing'] });

test('outputs of the same name in two stacks keep their own values', () => {
  const [first, second] = [lookup('a-c1-fleet', 'Api'), lookup('a-c2-fleet', 'Api')];
  const Resources = using(first, { 'Fn::Join': ['', [second, first]] }, second);
  const rewritten = { Resources: once(Resources) };
  expect(lookupProblems(rewritten)).toEqual([]);
  expect(withoutInputs(rewritten)).toEqual({ Resources });
});

test('shared outputs take one lookup for every sixteen', () => {
  const Resources = using(
    ...Array.from({ length: 17 }, (_, index) => lookup('sharing', `PublishOutput${index}`)),
  );
  const rewritten = { Resources: once(Resources) };
  expect(lookupsIn(rewritten)).toEqual(['sharing SharedOutputs', 'sharing SharedOutputs']);
  expect(withoutInputs(rewritten)).toEqual({ Resources });
});

test.each([
  ['reads a stack that shares nothing', [lookup('vpc-of-the-user', 'PublishOutputVpc')]],
  ['reads a task definition', [lookup('sharing', 'PublishOutputRefEbsTaskDefinition')]],
  ['identifies its resource', [{ Vpc: lookup('sharing', 'PublishOutputVpc') }]],
  ['occurs once', [lookup('state', 'A'), lookup('state', 'B')]],
  ['is for another Region', Array(2).fill(lookup('state', 'A', { Region: 'us-west-2' }))],
  ['is for another account', Array(2).fill(lookup('state', 'A', { Region, RoleArn: 'arn' }))],
  ['has a computed name', Array(2).fill(lookup({ Ref: 'Name' }, 'A'))],
])('a lookup that %s stays as it is written', (_what, lookups) => {
  expect(once(using(...lookups))).toEqual(using(...lookups));
});
