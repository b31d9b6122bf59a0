import { CustomResource, Duration, Stack } from 'aws-cdk-lib';
import * as events from 'aws-cdk-lib/aws-events';
import * as targets from 'aws-cdk-lib/aws-events-targets';
import type * as lambda from 'aws-cdk-lib/aws-lambda';
import type { ILogGroup } from 'aws-cdk-lib/aws-logs';
import { Construct } from 'constructs';
import { envSchema } from '../../lambdas/functions/register/env.ts';
import { admissionType, registrationType } from '../../lambdas/functions/register/register.ts';
import type { Config } from '../config.ts';
import { listDue, registerCell } from '../policies/statements.ts';
import type { StateStack } from '../state-stack.ts';
import { ControlFunction } from './control-function.ts';

export interface CellRegistrationProps {
  readonly config: Pick<Config, 'destroyWithTenants' | 'logRetentionDays'>;
  readonly state: StateStack;
  /** ApiCell as JSON. */
  readonly document: string;
}

const serviceTimeout = Duration.minutes(5);

/**
 * Registers a cell in the table. Its custom resources depend on all that their stack contains when they are added. So
 * they are created last, and they are deleted first, which fails while the cell has tenants.
 */
export class CellRegistration extends Construct {
  readonly logGroup: ILogGroup;
  readonly #function: lambda.Function;
  readonly #guard: { readonly DestroyWithTenants: boolean };

  constructor(scope: Construct, id: string, { config, state, document }: CellRegistrationProps) {
    super(scope, id);
    const stateScope = { tableArn: state.table.tableArn, keyArn: state.key.keyArn };
    const register = new ControlFunction(this, 'Register', {
      name: 'register',
      description: 'registers the cell, and refuses its deletion while it has tenants',
      envSchema,
      environment: { TABLE_NAME: state.table.tableName, REGISTRATION: document },
      timeout: Duration.seconds(60),
      statements: [registerCell(stateScope), listDue(stateScope)],
      logRetentionDays: config.logRetentionDays,
    });
    this.logGroup = register.logGroup;
    this.#function = register.function;
    this.#guard = { DestroyWithTenants: config.destroyWithTenants };
    const resource = new CustomResource(this, 'Resource', {
      resourceType: registrationType,
      serviceToken: this.#function.functionArn,
      serviceTimeout,
      // The function reads its environment. These properties make CloudFormation call it after each change.
      properties: { ...this.#guard, Document: document },
    });
    resource.node.addDependency(...Stack.of(this).node.children.filter((child) => child !== this));
    new events.Rule(this, 'Renewal', {
      description: 'etcd-nanny: restores the registration of the cell after a loss of the table',
      schedule: events.Schedule.rate(Duration.minutes(1)),
      targets: [new targets.LambdaFunction(this.#function)],
    }).node.addDependency(resource);
  }

  /** Opens the cell for new tenants once `stack`, the cell's last, is complete. */
  admitAfter(stack: Stack): void {
    const others = [...stack.node.children];
    new CustomResource(stack, 'Admission', {
      resourceType: admissionType,
      serviceToken: this.#function.functionArn,
      serviceTimeout,
      properties: this.#guard,
    }).node.addDependency(...others);
  }
}
