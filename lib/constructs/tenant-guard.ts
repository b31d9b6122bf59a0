import { CustomResource, Duration, Stack } from 'aws-cdk-lib';
import type { ILogGroup } from 'aws-cdk-lib/aws-logs';
import { Construct } from 'constructs';
import { envSchema } from '../../lambdas/functions/guard/env.ts';
import { tenantGuardType } from '../../lambdas/functions/guard/tenants.ts';
import type { Config } from '../config.ts';
import { firstCells } from '../first-cells.ts';
import { guardPolicy } from '../policies/guard.ts';
import type { StateStack } from '../state-stack.ts';
import { ControlFunction } from './control-function.ts';

export interface TenantGuardProps {
  readonly state: StateStack;
  readonly config: Pick<Config, 'cells' | 'destroyWithTenants' | 'logRetentionDays'>;
}

/**
 * A custom resource whose deletion fails while there are tenants. It protects the API, without which the tenants
 * could not be deleted any more. Each cell has a guard of its own (CellRegistration).
 */
export class TenantGuard extends Construct {
  readonly logGroup: ILogGroup;
  readonly #resource: CustomResource;

  constructor(scope: Construct, id: string, { state, config }: TenantGuardProps) {
    super(scope, id);
    // The stack has its own Lambda resource, whose role cannot read records. A move to another one would replace the
    // custom resource, whose deletion fails while there are tenants.
    const guard = new ControlFunction(this, 'Guard', {
      name: 'guard',
      description: 'refuses the deletion of the control plane while tenants exist',
      envSchema,
      environment: { TABLE_NAME: state.table.tableName },
      timeout: Duration.seconds(60),
      statements: guardPolicy({ tableArn: state.table.tableArn, keyArn: state.key.keyArn }),
      logRetentionDays: config.logRetentionDays,
    });
    this.logGroup = guard.logGroup;
    this.#resource = new CustomResource(this, 'Resource', {
      resourceType: tenantGuardType,
      serviceToken: guard.function.functionArn,
      serviceTimeout: Duration.minutes(5),
      properties: {
        DestroyWithTenants: config.destroyWithTenants,
        CellsWithoutRoutes: firstCells.slice(config.cells.length).join(),
      },
    });
  }

  /**
   * CloudFormation deletes resources in parallel if they do not depend on each other. The guard depends on everything
   * that has been built in its stack until now, so that it is deleted first.
   */
  goesFirst(): void {
    const others = Stack.of(this).node.children.filter((child) => child !== this);
    this.#resource.node.addDependency(...others);
  }
}
