import { CustomResource, Duration, Stack } from 'aws-cdk-lib';
import type { Construct } from 'constructs';
import { envSchema } from '../../lambdas/functions/inputs/env.ts';
import { inputsType } from '../../lambdas/functions/inputs/inputs.ts';
import { ControlFunction } from './control-function.ts';

export const inputsTimeout = Duration.minutes(5);

/**
 * The one function of a stack behind its inputs: custom resources that look up values of other stacks once and return
 * them as attributes. CloudFormation has throttled `Fn::GetStackOutput` (aws/aws-cdk#38010), and its fix is known to work
 * only for a few distinct outputs. An SSM parameter would need no function, but `Fn::GetAtt` of a new parameter fails
 * in about 1 % of deploys (aws/aws-cdk-cli#830).
 */
export function inputsFunctionOf(scope: Construct, logRetentionDays = 30): ControlFunction<typeof envSchema> {
  const stack = Stack.of(scope);
  const id = 'NannyInputs';
  return (
    (stack.node.tryFindChild(id) as ControlFunction<typeof envSchema> | undefined) ??
    new ControlFunction(stack, id, {
      name: 'inputs',
      description: 'passes values of other stacks to this stack during a deploy',
      envSchema,
      environment: {},
      timeout: Duration.seconds(90),
      statements: [],
      logRetentionDays,
    })
  );
}

/**
 * Looks up values of other stacks, and returns tokens that can be used any number of times. Together, the values must
 * fit into the 4 KB of a custom resource's response.
 * @param changesWith a text that changes whenever the values do, so that CloudFormation looks them up again
 */
export function readInputs<Name extends string>(
  scope: Construct,
  id: string,
  values: Readonly<Record<Name, string>>,
  changesWith?: string,
): Record<Name, string> {
  const resource = new CustomResource(scope, id, {
    resourceType: inputsType,
    serviceToken: inputsFunctionOf(scope).function.functionArn,
    serviceTimeout: inputsTimeout,
    properties: { Values: values, ...(changesWith !== undefined && { ChangesWith: changesWith }) },
  });
  const tokens = Object.keys(values).map((name) => [name, resource.getAttString(name)]);
  return Object.fromEntries(tokens);
}
