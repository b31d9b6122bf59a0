import { CustomResource, Duration } from 'aws-cdk-lib';
import type { ILogGroup } from 'aws-cdk-lib/aws-logs';
import { Construct } from 'constructs';
import { envSchema } from '../../lambdas/functions/guard/env.ts';
import { versionGuardType } from '../../lambdas/functions/guard/etcd-versions.ts';
import { versionGuardPolicy } from '../policies/guard.ts';
import type { StateStack } from '../state-stack.ts';
import { ControlFunction } from './control-function.ts';

export interface VersionGuardProps {
  readonly state: StateStack;
  readonly cellId: string;
  /** The etcd versions in the image. */
  readonly versions: readonly string[];
  readonly logRetentionDays: number;
}

/**
 * A custom resource that fails the deploy of a cell's fleet stack if one of its tenants could not run with the new
 * image. The cell's functions are deployed after that stack, so they keep launching the previous image.
 */
export class VersionGuard extends Construct {
  readonly logGroup: ILogGroup;
  readonly resource: CustomResource;

  constructor(
    scope: Construct,
    id: string,
    { state, cellId, versions, logRetentionDays }: VersionGuardProps,
  ) {
    super(scope, id);
    // Each fleet stack has its own Lambda resource, because it is deployed before the control plane, and CloudFormation
    // refuses to change the ServiceToken of a deployed custom resource.
    const guard = new ControlFunction(this, 'Guard', {
      name: 'guard',
      description: 'refuses a member image that lacks the etcd version of a tenant',
      envSchema,
      environment: { TABLE_NAME: state.table.tableName },
      timeout: Duration.seconds(120),
      statements: versionGuardPolicy({ tableArn: state.table.tableArn, keyArn: state.key.keyArn }),
      logRetentionDays,
    });
    this.logGroup = guard.logGroup;
    this.resource = new CustomResource(this, 'Resource', {
      resourceType: versionGuardType,
      serviceToken: guard.function.functionArn,
      serviceTimeout: Duration.minutes(5),
      properties: { Cell: cellId, EtcdVersions: versions.join() },
    });
  }
}
