import * as iam from 'aws-cdk-lib/aws-iam';
import type { KeyPurpose } from '../../lambdas/engine/ports/pki.ts';
import type { CellScope, StateScope } from './scope.ts';

/**
 * One statement per permission. Each has a Sid, because the CDK merges statements without one, and merged statements
 * cannot be reviewed or removed individually.
 */
export const allow = (
  sid: string,
  actions: string[],
  resources: string[],
  conditions?: Record<string, Record<string, string | string[]>>,
) => new iam.PolicyStatement({ sid, actions, resources, ...(conditions ? { conditions } : {}) });

const inCluster = (cell: CellScope) => ({ ArnEquals: { 'ecs:cluster': cell.clusterArn } });

/** Table. */
export const readItems = (state: StateScope) => allow('ReadItems', ['dynamodb:GetItem'], [state.tableArn]);
export const listItems = (state: StateScope) => allow('ListItems', ['dynamodb:Query'], [state.tableArn]);
export const writeItems = (state: StateScope) => allow('WriteItems', ['dynamodb:PutItem'], [state.tableArn]);
/**
 * The item that lists the tenants of a cell. Only such items are changed in place, so that DynamoDB itself checks the
 * limit in the same write.
 */
export const changeReservations = (state: StateScope) =>
  allow('ChangePlaces', ['dynamodb:UpdateItem'], [state.tableArn], {
    'ForAllValues:StringLike': { 'dynamodb:LeadingKeys': 'CELL#*' },
  });
/** The partition in which cells register. */
const ofCells = { 'ForAllValues:StringEquals': { 'dynamodb:LeadingKeys': 'CELLS' } };
export const listCells = (state: StateScope) =>
  allow('ListCells', ['dynamodb:Query'], [state.tableArn], ofCells);
export const registerCell = (state: StateScope) =>
  allow('RegisterCell', ['dynamodb:UpdateItem'], [state.tableArn], ofCells);
/** The token buckets of the API budgets and of the queue, which are changed in place by all functions. */
export const claimLanes = (state: StateScope) =>
  allow('ClaimLanes', ['dynamodb:UpdateItem'], [state.tableArn], {
    'ForAllValues:StringLike': { 'dynamodb:LeadingKeys': 'LANE#*' },
  });
export const deleteItems = (state: StateScope) =>
  allow('DeleteItems', ['dynamodb:DeleteItem'], [state.tableArn]);
export const listTenants = (state: StateScope) =>
  allow('ListTenants', ['dynamodb:Query'], [`${state.tableArn}/index/names`]);
export const listDue = (state: StateScope) =>
  allow('ListDue', ['dynamodb:Query'], [`${state.tableArn}/index/due`]);

/** Key. `purpose` is part of the encryption context, so that access to one kind of secret does not grant the other. */
const forPurpose = (purposes: readonly KeyPurpose[]) => ({
  StringEquals: {
    'kms:EncryptionContext:purpose': purposes.length === 1 ? (purposes[0] as string) : [...purposes],
  },
});
export const encryptFor = (state: StateScope, ...purposes: KeyPurpose[]) =>
  allow('Encrypt', ['kms:Encrypt'], [state.keyArn], forPurpose(purposes));
export const decryptFor = (state: StateScope, ...purposes: KeyPurpose[]) =>
  allow('Decrypt', ['kms:Decrypt'], [state.keyArn], forPurpose(purposes));

/** Queues. */
export const sendToControllers = (cells: readonly CellScope[]) =>
  allow('SendLooks', ['sqs:SendMessage'], [...cells.flatMap((cell) => cell.queueArns)]);

/** Backups. */
export const grantBackups = (cell: CellScope) =>
  allow('LendBackups', ['sts:AssumeRole'], [cell.backupRoleArn]);

/** Tasks. ListTasks supports no resource type except container instances, so it is scoped only by the cluster. */
export const runTasks = (cell: CellScope) =>
  allow('RunTasks', ['ecs:RunTask'], [...cell.taskDefinitionArns], inCluster(cell));
/** The tags of etcd-nanny and the tenant's labels. ECS itself tags the volumes, with the infrastructure role. */
export const tagNewTasks = (cell: CellScope) =>
  allow('TagNewTasks', ['ecs:TagResource'], [cell.taskArns], {
    StringEquals: { 'ecs:CreateAction': 'RunTask' },
  });
export const passTaskRoles = (cell: CellScope) =>
  allow('PassTaskRoles', ['iam:PassRole'], [...cell.taskRoleArns], {
    StringEquals: { 'iam:PassedToService': 'ecs-tasks.amazonaws.com' },
  });
export const passInfrastructureRole = (cell: CellScope) =>
  allow('PassInfrastructureRole', ['iam:PassRole'], [cell.infrastructureRoleArn], {
    StringEquals: { 'iam:PassedToService': 'ecs.amazonaws.com' },
  });
export const describeTasks = (cell: CellScope) =>
  allow('DescribeTasks', ['ecs:DescribeTasks'], [cell.taskArns], inCluster(cell));
export const listTasks = (cell: CellScope) => allow('ListTasks', ['ecs:ListTasks'], ['*'], inCluster(cell));
export const stopTasks = (cell: CellScope) =>
  allow('StopTasks', ['ecs:StopTask'], [cell.taskArns], inCluster(cell));
