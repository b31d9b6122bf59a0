import { CfnOutput, type StackProps } from 'aws-cdk-lib';
import type { Construct } from 'constructs';
import type { Config } from './config.ts';
import { inputsFunctionOf, inputsTimeout } from './constructs/stack-inputs.ts';
import { lookUpOnce } from './look-up-once.ts';
import { SharingStack } from './sharing-stack.ts';

export interface DependentStackProps extends StackProps {
  readonly config: Config;
}

/**
 * A stack that uses values of other stacks, and reads them with few lookups. Its constructs refer to other stacks as
 * usual (docs/development/decisions/0030).
 */
export class DependentStack extends SharingStack {
  readonly #serviceToken: string;

  constructor(scope: Construct, id: string, props: DependentStackProps) {
    super(scope, id, props);
    const { function: handler, logGroup } = inputsFunctionOf(this, props.config.logRetentionDays);
    this.#serviceToken = handler.functionArn;
    new CfnOutput(this, 'InputsLogGroup', { value: logGroup.logGroupName });
  }

  protected override _toCloudFormation() {
    const template = super._toCloudFormation();
    const Resources = lookUpOnce(template.Resources, {
      service: {
        ServiceToken: this.resolve(this.#serviceToken),
        ServiceTimeout: String(inputsTimeout.toSeconds()),
      },
      region: this.resolve(this.region),
      sharingStacks: this.dependencies
        .filter((stack) => stack instanceof SharingStack)
        .map(({ stackName }) => stackName),
    });
    return { ...template, Resources };
  }
}
