import { Stack } from 'aws-cdk-lib';
import { sharedLine } from '../lambdas/functions/inputs/inputs.ts';

/** The output that repeats the shared outputs of a stack, one `name=value` per line. */
export const sharedOutputsName = 'SharedOutputs';

/**
 * The outputs that the CDK adds for references from other stacks are shared. Task definitions are not: they change with
 * every image, and the stacks that do not use them would be updated too.
 */
export const isShared = (outputName: string): boolean =>
  outputName.startsWith('PublishOutput') && !outputName.includes('TaskDefinition');

type Outputs = Readonly<Record<string, { readonly Value: unknown }>>;

/** A stack's outputs may have about 450,000 characters together, as measured in aws-amplify/amplify-backend#946. */
export function withSharedOutputs(outputs: Outputs): Outputs {
  const lines = Object.entries(outputs)
    .filter(([name]) => isShared(name))
    .flatMap(([name, { Value }]) => sharedLine(name, Value));
  if (lines.length === 0) return outputs;
  return { ...outputs, [sharedOutputsName]: { Value: { 'Fn::Join': ['', lines] } } };
}

/** A stack whose values other stacks can read with one lookup (docs/development/decisions/0030). */
export class SharingStack extends Stack {
  /**
   * The CDK turns references into outputs and lookups after aspects have run, and has no public hook after that. If a
   * later CDK no longer calls this method, the templates still work, with a lookup for each reference.
   */
  protected override _toCloudFormation() {
    const template = super._toCloudFormation();
    return template.Outputs ? { ...template, Outputs: withSharedOutputs(template.Outputs) } : template;
  }
}
