import { Stack, Token } from 'aws-cdk-lib';
import * as ec2 from 'aws-cdk-lib/aws-ec2';
import * as iam from 'aws-cdk-lib/aws-iam';
import { Construct } from 'constructs';
import { isPrivateUrl, privateStage } from '../../contracts/api/access/stage.ts';
import { acknowledge } from '../acknowledge.ts';
import { networkInterfaces } from '../policies/network-interfaces.ts';
import type { EtcdPrivateApiAccess, EtcdTenantProps } from './etcd-tenant-input.ts';
import { NetworkRelease } from './network-release.ts';

/** Puts the function of a stack's EtcdTenants into the VPC from which it reaches a private API. */
export class EtcdTenantNetwork extends Construct {
  /** For the properties of the function. */
  readonly placement: {
    readonly vpc: ec2.IVpc;
    readonly vpcSubnets: ec2.SubnetSelection;
    readonly securityGroups: ec2.ISecurityGroup[];
  };
  readonly #release: NetworkRelease;
  readonly #policy: iam.Policy;

  constructor(scope: Construct, id: string, access: EtcdPrivateApiAccess, role: iam.IRole) {
    super(scope, id);
    const { vpc, vpcSubnets = {}, securityGroups = [] } = access;
    const securityGroup = new ec2.SecurityGroup(this, 'SecurityGroup', {
      vpc,
      description: 'etcd-nanny: the function that manages the tenants of this stack',
    });
    this.placement = { vpc, vpcSubnets, securityGroups: [securityGroup, ...securityGroups] };
    // A separate policy, so that it outlasts the network interfaces also if only the property `privateApi` is removed.
    this.#policy = new iam.Policy(this, 'Interfaces', { statements: networkInterfaces(), roles: [role] });
    this.#release = new NetworkRelease(this, 'Release', { securityGroup, logRetentionDays: 30 });
    acknowledge(
      this,
      'Lambda manages network interfaces with actions that cannot be limited to a resource.',
      'AwsSolutions-IAM5[Resource::*]',
    );
  }

  /** Creates the function after its permissions for the VPC, and deletes those after its network interfaces. */
  contains(lambdaFunction: Construct): void {
    this.#release.goesBetween(lambdaFunction, this.#policy);
  }
}

/** Equal for two values of `privateApi` that one function can serve. */
export function networkKeyOf(scope: Construct, access: EtcdPrivateApiAccess | undefined): string {
  if (access === undefined) return '';
  const { vpc, vpcSubnets, securityGroups = [], account } = access;
  const groupIds = securityGroups.map(({ securityGroupId }) => securityGroupId);
  return JSON.stringify(
    Stack.of(scope).resolve([vpc.selectSubnets(vpcSubnets).subnetIds, groupIds, account ?? '']),
  );
}

export function privateApiProblems({
  privateApi,
  apiUrl,
}: Pick<EtcdTenantProps, 'privateApi' | 'apiUrl'>): string[] {
  const isPrivate =
    typeof apiUrl === 'string' && !Token.isUnresolved(apiUrl) ? isPrivateUrl(apiUrl) : undefined;
  if (privateApi === undefined)
    return isPrivate
      ? ['privateApi is needed: apiUrl is a private API, which can be called only from a VPC']
      : [];
  if (typeof privateApi?.vpc?.selectSubnets !== 'function')
    return ['privateApi must be { vpc }, with a VPC that has an endpoint for the API'];
  const { vpc, vpcSubnets, securityGroups, account, ...unknown } = privateApi;
  return [
    ...Object.keys(unknown).map((name) => `privateApi.${name} is not a known property`),
    isPrivate === false && `apiUrl must end in /${privateStage} with privateApi: use the output ApiUrl`,
    account !== undefined &&
      !Token.isUnresolved(account) &&
      !/^\d{12}$/.test(account) &&
      'privateApi.account must have 12 digits',
    account !== undefined &&
      apiUrl === undefined &&
      "apiUrl is needed with privateApi.account, because another account's stack outputs cannot be read",
  ].filter((problem) => problem !== false);
}
