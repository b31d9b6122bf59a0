import { CfnOutput, Stack } from 'aws-cdk-lib';
import type * as logs from 'aws-cdk-lib/aws-logs';
import { Construct } from 'constructs';
import type { Config } from '../config.ts';
import type { FleetStack } from '../fleet-stack.ts';
import type { CellFunctions } from './cell-functions.ts';
import { functionLogGroup } from './control-function.ts';
import { JoinRoutes } from './join-routes.ts';
import { readInputs } from './stack-inputs.ts';
import { addSweepTriggers } from './sweep-triggers.ts';

export interface FirstCellProps {
  readonly config: Config;
  readonly cellId: string;
  readonly fleet: FleetStack;
  readonly functions: CellFunctions;
  /** The api function. */
  readonly api: Construct;
}

/** The functions that have an output and a log group in this stack. */
const previousFunctions =
  'Join Release Create Delete Scale Patch Restore Remediate Backup Sweep Alarms'.split(' ');

/**
 * The resources that one of the first three cells keeps in the control-plane stack, under the logical IDs that existing
 * deployments have. A deploy cannot move a resource to another stack, and each of these would be missed (docs/development/decisions/0160).
 */
export class FirstCell extends Construct {
  /** The names of the log groups that the cell's functions use. */
  readonly functionLogs: string[];

  constructor(scope: Construct, id: string, props: FirstCellProps) {
    super(scope, id);
    this.start(props);
    this.functionLogs = this.keepLogGroups(props);
  }

  /**
   * Running members call the join API's stage for as long as they live, and an API cannot have a route or stage twice.
   * The sweep starts last, when members can join.
   */
  private start({ api, config, fleet, functions }: FirstCellProps): void {
    const routes = new JoinRoutes(this, 'JoinRoutes', {
      address: fleet.joinAddress,
      handler: functions.join,
    });
    routes.stage.node.addDependency(api);
    for (const trigger of addSweepTriggers(this, functions.sweep, config))
      trigger.node.addDependency(routes.stage);
  }

  /** The previous log groups keep their lines until these expire. The outputs name the groups that are in use. */
  private keepLogGroups({ cellId, config, functions }: FirstCellProps): string[] {
    // Fn::GetStackOutput works in a resource's properties, but CloudFormation has refused it in an output
    // (aws-cloudformation/cfn-lint#4495). So the names, which CloudFormation generates, pass through an inputs resource.
    const names = previousFunctions.map((name) => [
      name,
      (functions.logGroups[name] as logs.ILogGroup).logGroupName,
    ]);
    const inUse = readInputs<string>(this, 'LogGroupNames', Object.fromEntries(names));
    for (const [name, value] of Object.entries(inUse)) {
      const parent = name === 'Release' ? new Construct(this, 'Network') : this;
      functionLogGroup(new Construct(parent, name), 'Logs', config.logRetentionDays);
      new CfnOutput(Stack.of(this), `${cellId.toUpperCase()}${name}LogGroup`, { value });
    }
    return Object.values(inUse);
  }
}
