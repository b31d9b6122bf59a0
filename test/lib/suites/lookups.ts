import { describe, expect, it } from 'vitest';
import { inputs, inputsType } from '../../../lambdas/inputs/inputs.ts';
import { customResourceResponse } from '../../../lambdas/model/custom-resource.ts';
import { lookupProblems, lookupsIn } from '../lookups.ts';
import {
  existingVpcContext,
  fullContext,
  type Json,
  lastingContext,
  secondSiteContext,
  synthesize,
  trialContext,
} from '../synth.ts';

/** `npm run cfn-lint` checks the lookups of every other kind of deployment. */
const variants = { lastingContext, fullContext, existingVpcContext, secondSiteContext, trialContext };

describe.each(Object.entries(variants))('the lookups of other stacks (%s)', (_name, context) => {
  it('read no output twice, and are fewer than 75 in each stack', async () => {
    const { written } = await synthesize(context);
    expect(lookupsIn(written).length).toBeGreaterThan(50);
    for (const [stack, template] of Object.entries(written))
      expect([stack, lookupProblems(template)]).toEqual([stack, []]);
  });

  it('name outputs that exist', async () => {
    const { written } = await synthesize(context);
    const missing = lookupsIn(written).filter((lookup) => {
      const [stack = '', output = ''] = lookup.split(' ');
      return written[stack]?.Outputs[output] === undefined;
    });
    expect(missing).toEqual([]);
  });

  it('fit into the 4 KB of a response, if each value has 220 characters', async () => {
    const all = Object.values((await synthesize(context)).written)
      .flatMap(({ Resources }) => Object.entries<Json>(Resources))
      .filter(([, { Type }]) => Type === inputsType);
    expect(all.length).toBeGreaterThan(5);
    for (const [LogicalResourceId, { Properties }] of all) {
      const Values = Object.fromEntries(
        Object.keys(Properties.Values).map((name) => [name, 'x'.repeat(220)]),
      );
      const event = { StackId: 'x'.repeat(220), RequestId: 'x'.repeat(36), LogicalResourceId };
      const answer = inputs({ RequestType: 'Create', ResourceProperties: { Values } });
      expect(JSON.stringify(customResourceResponse(event, answer)).length, LogicalResourceId).toBeLessThan(
        4096,
      );
    }
  });
});

it('the check of lookups finds a repeated one, and too many', () => {
  const lookup = (OutputName: string) => ({ 'Fn::GetStackOutput': { StackName: 'state', OutputName } });
  expect(lookupProblems([lookup('A'), { 'Fn::Join': ['', [lookup('A'), lookup('B')]] }])).toEqual([
    'state A is looked up more than once',
  ]);
  expect(lookupProblems(Array.from({ length: 75 }, (_, index) => lookup(`A${index}`)))).toEqual([
    '75 lookups',
  ]);
});
