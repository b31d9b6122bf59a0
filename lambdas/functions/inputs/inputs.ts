import * as z from 'zod';
import type { CustomResourceAnswer, CustomResourceEvent } from '../../model/custom-resource.ts';

export const inputsType = 'Custom::StackInputs';
/** It never changes, so CloudFormation never replaces the resource. */
export const inputsId = 'stack-inputs';

const propertiesSchema = z.object({
  Values: z.record(z.string(), z.string()).default({}),
  /** The shared outputs of another stack (lib/sharing-stack.ts). */
  Shared: z.string().default(''),
  /** The shared outputs to return. */
  Names: z.array(z.string()).default([]),
});

/** The parts of one line of a stack's shared outputs. */
export const sharedLine = <Value>(name: string, value: Value): (string | Value)[] => [
  `${name}=`,
  value,
  '\n',
];

const sharedValue = (shared: string, name: string): string | undefined =>
  shared
    .split('\n')
    .find((line) => line.startsWith(`${name}=`))
    ?.slice(name.length + 1);

const failed = (reason: string): CustomResourceAnswer => ({ status: 'FAILED', physicalId: inputsId, reason });

/** Returns `Values` and the named shared outputs as the resource's attributes (lib/constructs/stack-inputs.ts). */
export function inputs({
  RequestType,
  ResourceProperties,
}: Pick<CustomResourceEvent, 'RequestType' | 'ResourceProperties'>): CustomResourceAnswer {
  if (RequestType === 'Delete') return { status: 'SUCCESS', physicalId: inputsId };
  const properties = propertiesSchema.safeParse(ResourceProperties).data;
  if (properties === undefined)
    return failed(
      'The property Values must map names to strings, Shared must be a string, and Names a list.',
    );
  const data = { ...properties.Values };
  for (const name of properties.Names) {
    const value = sharedValue(properties.Shared, name);
    if (value === undefined)
      return failed(`The stack that this resource reads does not share ${name}. Run "cdk deploy --all".`);
    data[name] = value;
  }
  return { status: 'SUCCESS', physicalId: inputsId, data };
}
