import { describe, expect, it } from 'vitest';
import { inputs, inputsType } from '../../../lambdas/functions/inputs/inputs.ts';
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

const inputsOf = (templates: Readonly<Record<string, Json>>) =>
  Object.values(templates)
    .flatMap(({ Resources }) => Object.entries<Json>(Resources))
    .filter(([, { Type }]) => Type === inputsType);

describe.each(Object.entries(variants))('the lookups of other stacks (%s)', (_name, context) => {
  it('read no output twice, and are a handful in each stack', async () => {
    const { written } = await synthesize(context);
    expect(lookupsIn(written).length).toBeGreaterThan(15);
    for (const [stack, template] of Object.entries(written)) {
      expect([stack, lookupProblems(template)]).toEqual([stack, []]);
      if (!stack.endsWith('-control-plane')) expect(lookupsIn(template).length, stack).toBeLessThanOrEqual(7);
    }
  });

  it('name outputs that exist', async () => {
    const { written } = await synthesize(context);
    const missing = lookupsIn(written).filter((lookup) => {
      const [stack = '', output = ''] = lookup.split(' ');
      return written[stack]?.Outputs[output] === undefined;
    });
    expect(missing).toEqual([]);
  });

  it('give each shared output the value that a lookup of its own would give', async () => {
    const { written } = await synthesize(context);
    const readers = inputsOf(written).filter(([, { Properties }]) => Properties.Shared);
    expect(readers.length).toBeGreaterThan(5);
    for (const [, { Properties }] of readers) {
      const { StackName, OutputName } = Properties.Shared['Fn::GetStackOutput'];
      const { Outputs } = written[StackName];
      const text = (value: Json): string => (typeof value === 'string' ? value : JSON.stringify(value));
      const Shared = Outputs[OutputName].Value['Fn::Join'][1].map(text).join('');
      const { data } = inputs({
        RequestType: 'Create',
        ResourceProperties: { Shared, Names: Properties.Names },
      });
      expect(data).toEqual(
        Object.fromEntries(Properties.Names.map((name: string) => [name, text(Outputs[name].Value)])),
      );
    }
  });

  // The longest values are ARNs of queues, whose names have up to 80 characters.
  it('fit into the 4 KB of a response, if each value has 140 characters', async () => {
    const all = inputsOf((await synthesize(context)).written);
    expect(all.length).toBeGreaterThan(5);
    for (const [LogicalResourceId, { Properties }] of all) {
      const names = [...Object.keys(Properties.Values ?? {}), ...(Properties.Names ?? [])];
      const Values = Object.fromEntries(names.map((name) => [name, 'x'.repeat(140)]));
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
  expect(lookupProblems(Array.from({ length: 12 }, (_, index) => lookup(`A${index}`)))).toEqual([
    '12 lookups',
  ]);
});
