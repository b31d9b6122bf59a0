import { CfnOutput, Stack } from 'aws-cdk-lib';
import * as iam from 'aws-cdk-lib/aws-iam';
import { Construct } from 'constructs';
import { acknowledgeWildcards } from '../policies/wildcards.ts';

/**
 * The role with which `nanny check --full` tries an IAM policy for one tenant. It can only read tenants whose names
 * begin with `nanny-check-`, and a caller needs sts:AssumeRole for it in a policy of this account.
 */
export class CheckRole extends Construct {
  constructor(
    scope: Construct,
    id: string,
    { stageArn, usesIam }: { readonly stageArn: string; readonly usesIam: boolean },
  ) {
    super(scope, id);
    const stack = Stack.of(this);
    const role = new iam.Role(this, 'Role', {
      assumedBy: new iam.AccountRootPrincipal(),
      description: 'etcd-nanny: nanny check --full reads its own temporary tenants',
    });
    const statement = new iam.PolicyStatement({
      sid: 'ReadCheckTenants',
      actions: ['execute-api:Invoke'],
      resources: [`${stageArn}/GET/v1/tenants/nanny-check-*`],
    });
    role.addToPrincipalPolicy(statement);
    acknowledgeWildcards(role, [statement]);
    // With tokens the check has no use for the role. It stays, so that a change of the setting removes nothing.
    if (usesIam) new CfnOutput(stack, 'CheckRoleArn', { value: role.roleArn });
  }
}
