import { ArnFormat, Stack } from 'aws-cdk-lib';
import { memberContainerName } from '../lambdas/features/3-maintenance/membership/member-tasks.ts';
import type { ApiCell, Cell } from '../lambdas/model/cell.ts';
import type { ControllerQueues } from './constructs/controller-queues.ts';
import type { FleetStack } from './fleet-stack.ts';
import type { NetworkStack } from './network-stack.ts';
import type { CellScope } from './policies/scope.ts';

/** The cell's description for its functions (environment variable CELL). */
export function cellDocument(
  { id, deploymentName }: Pick<Cell, 'id' | 'deploymentName'>,
  network: NetworkStack,
  fleet: FleetStack,
  { taskDefinitions, queues }: Pick<Cell, 'taskDefinitions' | 'queues'>,
  backups: { readonly bucket: string; readonly roleArn: string },
): Cell {
  return {
    id,
    deploymentName,
    clusterArn: fleet.cluster.clusterArn,
    taskDefinitions,
    containerName: memberContainerName,
    subnets: network.zones,
    securityGroupId: network.taskSecurityGroup.securityGroupId,
    ...(network.clientSecurityGroup && {
      clientSecurityGroupId: network.clientSecurityGroup.securityGroupId,
    }),
    infrastructureRoleArn: fleet.roles.infrastructure.roleArn,
    namespaceId: fleet.namespace.namespaceId,
    namespaceName: fleet.namespace.namespaceName,
    queues,
    backupBucket: backups.bucket,
    backupRoleArn: backups.roleArn,
  };
}

/** The cell's description for the api function, which the cell stores in the table. */
export function apiCellDocument(
  id: string,
  fleet: FleetStack,
  parts: Pick<
    ApiCell,
    'taskDefinitions' | 'zones' | 'queues' | 'backupBucket' | 'restoreFunction' | 'closed' | 'image'
  >,
): ApiCell {
  return {
    id,
    namespaceName: fleet.namespace.namespaceName,
    logGroup: fleet.logGroup.logGroupName,
    ...parts,
    ...(fleet.endpoint && { endpoint: fleet.endpoint.description }),
  };
}

/** The cell's ARNs for IAM policies. */
export function cellScope(
  { id: cellId, deploymentName }: Pick<Cell, 'id' | 'deploymentName'>,
  fleet: FleetStack,
  queues: ControllerQueues,
  backupRoleArn: string,
): CellScope {
  const stack = Stack.of(fleet);
  const { NO_RESOURCE_NAME, SLASH_RESOURCE_NAME } = ArnFormat;
  const arn = (service: string, resource: string, resourceName: string) =>
    stack.formatArn({ service, resource, resourceName, arnFormat: SLASH_RESOURCE_NAME });
  return {
    cellId,
    deploymentName,
    clusterArn: fleet.cluster.clusterArn,
    taskArns: arn('ecs', 'task', '*'),
    taskDefinitionArns: fleet.taskDefinitionFamilies.map((family) =>
      arn('ecs', 'task-definition', `${family}:*`),
    ),
    taskRoleArns: [fleet.roles.task.roleArn, fleet.roles.execution.roleArn],
    infrastructureRoleArn: fleet.roles.infrastructure.roleArn,
    namespaceArn: fleet.namespace.namespaceArn,
    nameServiceArns: arn('servicediscovery', 'service', '*'),
    hostedZoneArn: stack.formatArn({
      service: 'route53',
      region: '',
      account: '',
      resource: `hostedzone/${fleet.namespace.namespaceHostedZoneId}`,
      arnFormat: NO_RESOURCE_NAME,
    }),
    volumeArns: arn('ec2', 'volume', '*'),
    snapshotArns: stack.formatArn({
      service: 'ec2',
      account: '',
      resource: 'snapshot',
      resourceName: '*',
      arnFormat: SLASH_RESOURCE_NAME,
    }),
    backupRoleArn,
    logGroupArn: fleet.logGroup.logGroupArn,
    queueArns: queues.all.map((queue) => queue.queueArn),
  };
}
