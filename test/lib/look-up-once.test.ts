import { expect, test } from 'vitest';
import { lookUpOnce } from '../../lib/look-up-once.ts';
import { lookupProblems, withoutInputs } from './lookups.ts';

const Region = { Ref: 'AWS::Region' };
const lookup = (StackName: unknown, OutputName: string, where: object = { Region }) => ({
  'Fn::GetStackOutput': { StackName, OutputName, ...where },
});
const using = (...values: object[]) => ({ Thing: { Type: 'Test::Thing', Properties: { values } } });
const once = (resources: Record<string, unknown>) => lookUpOnce(resources, { ServiceToken: 'arn' }, Region);

test('outputs of the same name in two stacks keep their own values', () => {
  const [first, second] = [lookup('a-c1-fleet', 'Api'), lookup('a-c2-fleet', 'Api')];
  const Resources = using(first, { 'Fn::Join': ['', [second, first]] }, second);
  const rewritten = { Resources: once(Resources) };
  expect(lookupProblems(rewritten)).toEqual([]);
  expect(withoutInputs(rewritten)).toEqual({ Resources });
});

test.each([
  ['occurs once', [lookup('state', 'A'), lookup('state', 'B')]],
  ['is for another Region', Array(2).fill(lookup('state', 'A', { Region: 'us-west-2' }))],
  ['is for another account', Array(2).fill(lookup('state', 'A', { Region, RoleArn: 'arn' }))],
  ['has a computed name', Array(2).fill(lookup({ Ref: 'Name' }, 'A'))],
])('a lookup that %s stays as it is written', (_what, lookups) => {
  expect(once(using(...lookups))).toEqual(using(...lookups));
});
