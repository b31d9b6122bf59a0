import type { Duration, RemovalPolicy } from 'aws-cdk-lib';
import type * as ec2 from 'aws-cdk-lib/aws-ec2';
import type * as kms from 'aws-cdk-lib/aws-kms';
import type { TenantSpecProps } from './generated/spec-props.ts';

/** Days on which a maintenance window opens. */
export type WindowDay = NonNullable<TenantSpecProps['maintenanceWindow']>['days'][number];

/** Where the function that manages a stack's tenants runs, so that it reaches a private API. */
export interface EtcdPrivateApiAccess {
  /** A VPC that reaches one of the API's endpoints, and also Secrets Manager, Lambda and S3. */
  readonly vpc: ec2.IVpc;
  /** @default the private subnets */
  readonly vpcSubnets?: ec2.SubnetSelection;
  /** Groups in addition to the function's own, such as one that the endpoint admits. @default none */
  readonly securityGroups?: readonly ec2.ISecurityGroup[];
  /** The deployment's account. Requires `apiUrl`. @default the stack's account */
  readonly account?: string;
}

/**
 * A tenant of an etcd-nanny deployment. Omitted properties take the deployment's defaults.
 *
 * `deletionProtection` also holds against this stack, so deploy with `false` before you remove the tenant. A deploy does
 * not wait for a later `maintenanceWindow`.
 */
export interface EtcdTenantProps extends TenantSpecProps {
  /**
   * 2 to 39 characters: a lower-case letter, then lower-case letters, digits or hyphens, with no hyphen at the end.
   * Changing the name creates a
   * new, empty tenant and then removes the old one according to `removalPolicy`.
   * @default the id of the construct
   */
  readonly tenantName?: string;

  /**
   * The client's etcd user. If the tenant restricts any user, list this one in `users`. Otherwise it can use all keys.
   * Only `root`, which Kubernetes needs, can administer the cluster.
   * @default the user that the secret already has, or else `client`
   */
  readonly user?: string;
  /**
   * False: a certificate without a common name, and a field `password` in the secret. For clients of etcd's JSON gateway
   * (Patroni, APISIX), which rejects common names while authentication is on.
   * @default true
   */
  readonly commonName?: boolean;
  /**
   * Lifetime of the client certificate, 3 to 365 days. The secret gets a new one after two thirds of it. @default 90
   * days
   */
  readonly credentialsLife?: Duration;
  /** Encrypts the secret. @default the account's key for Secrets Manager */
  readonly encryptionKey?: kms.IKey;

  /**
   * What happens to the tenant when it is removed from the stack. SNAPSHOT: it is deleted after a final backup, which
   * is kept for 35 days. DESTROY: it is deleted. RETAIN: it keeps running, and incurring costs, without a stack.
   * @default RemovalPolicy.SNAPSHOT
   */
  readonly removalPolicy?: RemovalPolicy.SNAPSHOT | RemovalPolicy.DESTROY | RemovalPolicy.RETAIN;
  /** Takes over an existing tenant, also after you have moved the construct. @default false: the deploy fails if the tenant exists */
  readonly adopt?: boolean;
  /** How long one deployment waits for the tenant, up to 55 minutes. @default 50 minutes */
  readonly timeout?: Duration;

  /** Name of the etcd-nanny deployment in this account and Region. @default etcd-nanny */
  readonly deploymentName?: string;
  /**
   * Base URL of the deployment's API, if the stack `<deploymentName>-control-plane` cannot be referenced.
   * @default that stack's output ApiUrl
   */
  readonly apiUrl?: string;
  /**
   * Required if the deployment has the setting `privateApi`. All tenants of a stack and deployment need the same value.
   * @default the API is public
   */
  readonly privateApi?: EtcdPrivateApiAccess;
}

type NameWithUnit = `${string}${'KiB' | 'MiB' | 'GiB' | 'Seconds' | 'Minutes' | 'Hours'}`;
type NameWithText = 'dnsNames' | 'clientCas' | 'maintenanceWindow' | 'autoscale' | 'labels';
type OrText<T> = {
  [K in keyof T]: K extends NameWithUnit | NameWithText
    ? T[K] | string
    : K extends 'autoCompaction'
      ? T[K] | string | number
      : K extends 'backup'
        ? OrText<NonNullable<T[K]>>
        : T[K];
};

/**
 * The same, where a value may be written as on the command line: `storageGiB: '20 GB'`, `autoCompaction: 'off'`,
 * `backup: { intervalMinutes: '1h' }`, `maintenanceWindow: 'sat,sun 03:30 2h'`.
 */
export type EtcdTenantInput = OrText<EtcdTenantProps>;
