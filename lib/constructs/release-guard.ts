import { CfnOutput, CustomResource, Duration, Stack } from 'aws-cdk-lib';
import { Construct } from 'constructs';
import { release } from '../../contracts/release.ts';
import { envSchema } from '../../lambdas/release-guard/env.ts';
import { releaseGuardType } from '../../lambdas/release-guard/guard.ts';
import { releaseGuardPolicy } from '../policies/guard.ts';
import { ControlFunction } from './control-function.ts';

export interface ReleaseGuardProps {
  readonly state: Stack;
  readonly controlPlane: Stack;
  readonly logRetentionDays: number;
}

/**
 * A custom resource that fails a deploy over stacks or members that are too old. It runs before the other stacks, so it
 * knows them by their names only.
 */
export class ReleaseGuard extends Construct {
  constructor(scope: Construct, id: string, { state, controlPlane, logRetentionDays }: ReleaseGuardProps) {
    super(scope, id);
    const stack = Stack.of(this);
    const arnOf = ({ stackName }: Stack) =>
      stack.formatArn({ service: 'cloudformation', resource: 'stack', resourceName: `${stackName}/*` });
    // A generated name begins with those of its stack and its resource (CloudFormation template reference, "Name type").
    // The pattern covers the table's indexes too.
    const tableArn = stack.formatArn({
      service: 'dynamodb',
      resource: 'table',
      resourceName: `${state.stackName}-Table*`,
    });
    const guard = new ControlFunction(this, 'Guard', {
      name: 'release-guard',
      description: 'refuses a deploy over stacks or members that are older than the previous release',
      envSchema,
      environment: {},
      timeout: Duration.minutes(4),
      statements: releaseGuardPolicy({ controlPlane: arnOf(controlPlane), state: arnOf(state) }, tableArn),
      logRetentionDays,
    });
    new CustomResource(this, 'Resource', {
      resourceType: releaseGuardType,
      serviceToken: guard.function.functionArn,
      serviceTimeout: Duration.minutes(5),
      properties: {
        Release: release,
        ControlPlaneStack: controlPlane.stackName,
        StateStack: state.stackName,
      },
    });
    new CfnOutput(stack, 'ReleaseGuardLogGroup', { value: guard.logGroup.logGroupName });
  }
}
