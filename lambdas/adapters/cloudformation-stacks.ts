import {
  CloudFormationClient,
  DescribeStacksCommand,
} from '@aws-sdk/client-cloudformation';
import { callAws, clientDefaults } from './aws-errors.ts';

/**
 * | method | AWS actions | resource |
 * |---|---|---|
 * | isRollingBack | cloudformation:DescribeStacks | the stack |
 */
export class CloudFormationStacks {
  readonly #client = new CloudFormationClient(clientDefaults);

  /** Every status of a rollback has this word (CloudFormation User Guide, "Stack status codes"). */
  async isRollingBack(StackName: string): Promise<boolean> {
    const { Stacks } = await callAws('cloudformation:DescribeStacks', () =>
      this.#client.send(new DescribeStacksCommand({ StackName })),
    );
    return Stacks![0]!.StackStatus!.includes('ROLLBACK');
  }
}
