import { CfnOutput, CustomResource, Duration, Stack } from 'aws-cdk-lib';
import { Construct } from 'constructs';
import { release } from '../../contracts/release.ts';
import { emptyEnvSchema } from '../../lambdas/functions/guard/env.ts';
import { releaseGuardType } from '../../lambdas/functions/guard/release.ts';
import { teamGuardType, teamsText } from '../../lambdas/functions/guard/teams.ts';
import type { Team } from '../../lambdas/model/team.ts';
import { releaseGuardPolicy } from '../policies/guard.ts';
import { ControlFunction } from './control-function.ts';

export interface ReleaseGuardProps {
  readonly state: Stack;
  readonly controlPlane: Stack;
  readonly logRetentionDays: number;
  readonly teams: readonly Team[];
}

/**
 * Custom resources that fail a deploy over stacks or members that are too old, and one that takes tenants from their team.
 * They run before the other stacks, so they know them by their names only.
 */
export class ReleaseGuard extends Construct {
  constructor(scope: Construct, id: string, props: ReleaseGuardProps) {
    super(scope, id);
    const { state, controlPlane, logRetentionDays, teams } = props;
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
    // Not the Lambda resource of the settings check, whose role must not read the table. CloudFormation also refuses to
    // change the ServiceToken of a deployed custom resource.
    const guard = new ControlFunction(this, 'Guard', {
      name: 'guard',
      description:
        'refuses a deploy over stacks or members that are older than the previous release, or that removes a team with tenants',
      envSchema: emptyEnvSchema,
      environment: {},
      timeout: Duration.minutes(4),
      statements: releaseGuardPolicy({ controlPlane: arnOf(controlPlane), state: arnOf(state) }, tableArn),
      logRetentionDays,
    });
    const common = { serviceToken: guard.function.functionArn, serviceTimeout: Duration.minutes(5) };
    const stacks = { ControlPlaneStack: controlPlane.stackName, StateStack: state.stackName };
    new CustomResource(this, 'Resource', {
      ...common,
      resourceType: releaseGuardType,
      properties: { Release: release, ...stacks },
    });
    new CustomResource(this, 'Teams', {
      ...common,
      resourceType: teamGuardType,
      properties: { Teams: teamsText(teams), ...stacks },
    });
    new CfnOutput(stack, 'ReleaseGuardLogGroup', { value: guard.logGroup.logGroupName });
  }
}
