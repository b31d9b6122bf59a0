import { CloudFormationClient, paginateDescribeStacks, type Stack } from '@aws-sdk/client-cloudformation';
import { type AwsAccess, clientOf } from '../../system/aws-access.ts';
import { ask } from './ask.ts';

/** The fields of a CloudFormation stack that the checks use. */
export interface StackView {
  readonly name: string;
  /** A CloudFormation status, such as UPDATE_COMPLETE. */
  readonly status: string;
  readonly isProtected: boolean;
  readonly outputs: Readonly<Record<string, string>>;
  readonly parameters: Readonly<Record<string, string>>;
  readonly tags: Readonly<Record<string, string>>;
}

/** All stacks of the account in the Region. */
export async function readStacks(access: AwsAccess): Promise<StackView[]> {
  const client = new CloudFormationClient(clientOf(access));
  return ask('cloudformation:DescribeStacks', async () => {
    const found: StackView[] = [];
    for await (const { Stacks = [] } of paginateDescribeStacks({ client }, {}))
      found.push(...Stacks.map(viewOf));
    return found;
  });
}

/**
 * The stacks of one deployment, excluding those of another deployment with the same name prefix. Their names are in
 * lib/deployment.ts.
 */
export const ownStacks = (stacks: readonly StackView[], deploymentName: string): StackView[] =>
  stacks.filter(
    ({ name }) =>
      name.startsWith(`${deploymentName}-`) &&
      /^(guard|state|control-plane|c\d+-(network|fleet|functions|alarms))$/.test(
        name.slice(deploymentName.length + 1),
      ),
  );

const viewOf = (stack: Stack): StackView => ({
  name: stack.StackName ?? '',
  status: stack.StackStatus ?? '',
  isProtected: stack.EnableTerminationProtection ?? false,
  outputs: record(stack.Outputs, 'OutputKey', 'OutputValue'),
  parameters: record(stack.Parameters, 'ParameterKey', 'ParameterValue'),
  tags: record(stack.Tags, 'Key', 'Value'),
});

const record = <K extends string, V extends string>(
  list: readonly { readonly [key in K | V]?: string | undefined }[] | undefined,
  key: K,
  value: V,
): Record<string, string> =>
  Object.fromEntries((list ?? []).map((one) => [one[key] ?? '', one[value] ?? '']));
