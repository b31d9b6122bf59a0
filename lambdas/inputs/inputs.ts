import * as z from 'zod';
import type { CustomResourceAnswer, CustomResourceEvent } from '../model/custom-resource.ts';

export const inputsType = 'Custom::StackInputs';
/** It never changes, so CloudFormation never replaces the resource. */
export const inputsId = 'stack-inputs';

const valuesSchema = z.record(z.string(), z.string());

/** Returns the property `Values` as the resource's attributes (lib/constructs/stack-inputs.ts). */
export function inputs({
  RequestType,
  ResourceProperties,
}: Pick<CustomResourceEvent, 'RequestType' | 'ResourceProperties'>): CustomResourceAnswer {
  if (RequestType === 'Delete') return { status: 'SUCCESS', physicalId: inputsId };
  const { data } = valuesSchema.safeParse(ResourceProperties.Values);
  return data === undefined
    ? { status: 'FAILED', physicalId: inputsId, reason: 'The property Values must map names to strings.' }
    : { status: 'SUCCESS', physicalId: inputsId, data };
}
