import type { PolicyStatement } from 'aws-cdk-lib/aws-iam';
import type { StateScope } from './scope.ts';
import { allow, listCells, listDue, listItems, listTenants, readItems } from './statements.ts';

/** Can only list cells and the names of tenants. */
export const guardPolicy = (state: StateScope): PolicyStatement[] => [
  listTenants(state),
  listDue(state),
  listCells(state),
];

/** Lists the tenants of a cell and reads their records and the manifests of their backups. */
export const versionGuardPolicy = (state: StateScope): PolicyStatement[] => [
  listDue(state),
  readItems(state),
  listItems(state),
];

export const settingsGuardPolicy = (stackArns: string[]): PolicyStatement[] => [
  allow('ReadStacks', ['cloudformation:DescribeStacks', 'cloudformation:GetTemplate'], stackArns),
];

/** Reads the deployed release, the name of the table, and the members of all tenants. */
export const releaseGuardPolicy = (
  stackArns: { readonly controlPlane: string; readonly state: string },
  tableArn: string,
): PolicyStatement[] => [
  ...settingsGuardPolicy([stackArns.controlPlane]),
  allow('ReadOutputs', ['cloudformation:DescribeStacks'], [stackArns.state]),
  allow('ReadDeployedTable', ['dynamodb:GetItem', 'dynamodb:Query'], [tableArn]),
];
