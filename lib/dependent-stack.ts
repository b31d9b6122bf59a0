import { CfnOutput, Stack, type StackProps } from 'aws-cdk-lib';
import type { Construct } from 'constructs';
import type { Config } from './config.ts';
import { inputsFunctionOf, inputsTimeout } from './constructs/stack-inputs.ts';
import { lookUpOnce } from './look-up-once.ts';

export interface DependentStackProps extends StackProps {
  readonly config: Config;
}

/**
 * A stack that uses values of other stacks, and looks up each of them once. Its constructs refer to other stacks as
 * usual (docs/development/decisions/0030).
 */
export class DependentStack extends Stack {
  readonly #serviceToken: string;

  constructor(scope: Construct, id: string, props: DependentStackProps) {
    super(scope, id, props);
    const { function: handler, logGroup } = inputsFunctionOf(this, props.config.logRetentionDays);
    this.#serviceToken = handler.functionArn;
    new CfnOutput(this, 'InputsLogGroup', { value: logGroup.logGroupName });
  }

  /**
   * The CDK turns references into lookups after aspects have run, and has no public hook after that. If a later CDK no
   * longer calls this method, the template still works, with repeated lookups.
   */
  protected override _toCloudFormation(): unknown {
    const template = super._toCloudFormation();
    const service = {
      ServiceToken: this.resolve(this.#serviceToken),
      ServiceTimeout: String(inputsTimeout.toSeconds()),
    };
    return { ...template, Resources: lookUpOnce(template.Resources, service, this.resolve(this.region)) };
  }
}
