import { createHash } from 'node:crypto';
import { Fn, Stack } from 'aws-cdk-lib';
import * as ec2 from 'aws-cdk-lib/aws-ec2';
import type { Construct } from 'constructs';
import { clientGroupOutput } from '../existing-vpc.ts';
import { ports } from '../ports.ts';
import { readInputs } from './stack-inputs.ts';

/**
 * Connections to the security group that admits clients to a deployment. The tenants of a stack share one import of
 * the group, because EC2 refuses the same rule twice (API reference, error code InvalidPermission.Duplicate).
 */
export function connectionsOf(scope: Construct, deploymentName: string): ec2.Connections {
  const stack = Stack.of(scope);
  const key = createHash('sha256')
    .update(JSON.stringify(stack.resolve(deploymentName)))
    .digest('hex');
  const id = `EtcdMembers${key.slice(0, 8)}`;
  const group =
    (stack.node.tryFindChild(id) as ec2.ISecurityGroup | undefined) ??
    ec2.SecurityGroup.fromSecurityGroupId(
      stack,
      id,
      readInputs(stack, `${id}Inputs`, {
        GroupId: Fn.getStackOutput(`${deploymentName}-c1-network`, clientGroupOutput, stack.region),
      }).GroupId,
    );
  return new ec2.Connections({ securityGroups: [group], defaultPort: ec2.Port.tcp(ports.client) });
}
