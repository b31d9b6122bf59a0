import { Aws } from 'aws-cdk-lib';
import * as iam from 'aws-cdk-lib/aws-iam';
import { Construct } from 'constructs';
import { acknowledge } from '../acknowledge.ts';
import { type NannyScope, nannyPolicy } from '../policies/nanny.ts';
import { forThisAccount, notForOtherAccounts } from '../policies/source-account.ts';
import { allow } from '../policies/statements.ts';
import { volumeKeysPolicy } from '../policies/volume-keys.ts';
import { acknowledgeWildcards } from '../policies/wildcards.ts';

export interface TaskRolesProps {
  readonly nanny: NannyScope;
}

const ecsTasks = (conditions: iam.Conditions) =>
  new iam.ServicePrincipal('ecs-tasks.amazonaws.com', { conditions });

/** The role with which ECS pulls a task's image and writes its logs. */
export function executionRole(scope: Construct, description: string): iam.Role {
  const role = new iam.Role(scope, 'Execution', {
    assumedBy: ecsTasks(notForOtherAccounts),
    description,
  });
  acknowledge(
    role,
    'ecr:GetAuthorizationToken supports no resource-level permissions; pulls are limited by repository.',
    'AwsSolutions-IAM5[Resource::*]',
  );
  // Runtime Monitoring adds its agent to each task, and ECS pulls it with this role (GuardDuty user guide,
  // "Prerequisites for AWS Fargate (Amazon ECS only) support"; aws/aws-cdk#32877).
  const agent = allow(
    'PullGuardDutyAgent',
    ['ecr:BatchCheckLayerAvailability', 'ecr:BatchGetImage', 'ecr:GetDownloadUrlForLayer'],
    [`arn:${Aws.PARTITION}:ecr:${Aws.REGION}:*:repository/aws-guardduty-agent-fargate`],
  );
  role.addToPrincipalPolicy(agent);
  acknowledgeWildcards(role, [agent]);
  return role;
}

/** The three roles of a member's task. */
export class TaskRoles extends Construct {
  /** Role of the nanny. The session name is the task id, by which join identifies the nanny. */
  readonly task: iam.Role;
  /** Role with which ECS pulls the image and writes logs. */
  readonly execution: iam.Role;
  /** Role with which ECS makes, attaches and deletes EBS volumes. */
  readonly infrastructure: iam.Role;

  constructor(scope: Construct, id: string, props: TaskRolesProps) {
    super(scope, id);
    // ECS is known to name the source only when it assumes a task role (awsdocs/amazon-ecs-developer-guide#208).
    this.task = new iam.Role(this, 'Task', {
      assumedBy: ecsTasks(forThisAccount),
      description: 'etcd-nanny: task role of members and workers',
    });
    const statements = nannyPolicy(props.nanny);
    for (const statement of statements) this.task.addToPrincipalPolicy(statement);
    acknowledgeWildcards(this.task, statements);
    this.execution = executionRole(this, 'etcd-nanny: ECS starts members');
    this.infrastructure = new iam.Role(this, 'Infrastructure', {
      assumedBy: new iam.ServicePrincipal('ecs.amazonaws.com'),
      description: 'etcd-nanny: ECS manages the disks of members',
      managedPolicies: [
        iam.ManagedPolicy.fromAwsManagedPolicyName(
          'service-role/AmazonECSInfrastructureRolePolicyForVolumes',
        ),
      ],
    });
    const keyStatements = volumeKeysPolicy();
    for (const statement of keyStatements) this.infrastructure.addToPrincipalPolicy(statement);
    acknowledgeWildcards(this.infrastructure, keyStatements);
    acknowledge(
      this.infrastructure,
      'AWS keeps this policy in step with what ECS does to volumes, and limits it to volumes that ECS tagged as its own.',
      'AwsSolutions-IAM4[Policy::arn:<AWS::Partition>:iam::aws:policy/service-role/AmazonECSInfrastructureRolePolicyForVolumes]',
    );
  }
}
