import { CfnOutput, type StackProps } from 'aws-cdk-lib';
import type { Construct } from 'constructs';
import { CellFunctions, type CellFunctionsProps } from './constructs/cell-functions.ts';
import { CellRegistration } from './constructs/cell-registration.ts';
import { DependentStack } from './dependent-stack.ts';
import { cellConstructId } from './first-cells.ts';

export interface FunctionsStackProps extends StackProps, CellFunctionsProps {}

/** The queues and functions of one cell, and its registration in the table (docs/development/decisions/0160). */
export class FunctionsStack extends DependentStack {
  readonly cell: CellFunctions;
  readonly registration: CellRegistration;

  constructor(scope: Construct, id: string, props: FunctionsStackProps) {
    super(scope, id, { ...props, suppressTemplateIndentation: true });
    const { config, state, cellId } = props;
    this.cell = new CellFunctions(this, cellConstructId(cellId), props);
    this.registration = new CellRegistration(this, 'Registration', {
      config,
      state,
      document: this.cell.apiDocument,
    });
    const logGroups = { ...this.cell.logGroups, Register: this.registration.logGroup };
    for (const [name, { logGroupName }] of Object.entries(logGroups))
      new CfnOutput(this, `${name}LogGroup`, { value: logGroupName });
  }
}
