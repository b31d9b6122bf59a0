import type { Duration, RemovalPolicy } from 'aws-cdk-lib';
import type * as kms from 'aws-cdk-lib/aws-kms';

/** Days on which a maintenance window opens. */
export type WindowDay = 'mon' | 'tue' | 'wed' | 'thu' | 'fri' | 'sat' | 'sun';

/** A tenant of an etcd-nanny deployment. What is left out is left to the deployment's defaults. */
export interface EtcdTenantProps {
  /**
   * 2 to 39 characters: a lower-case letter, then lower-case letters, digits or hyphens. One that is changed later makes a
   * new, empty tenant, and then deletes the old one by `removalPolicy`.
   * @default the id of the construct
   */
  readonly tenantName?: string;
  /** @default 3 */
  readonly members?: 1 | 3 | 5;
  /** Exact (`3.6.16`) or a minor (`3.6`), which any of its patches meets. @default the deployment's, kept from then on */
  readonly version?: string;
  /** @default small */
  readonly size?: 'micro' | 'small' | 'medium' | 'large' | 'xlarge';
  /** Disk of each member. @default 10 (volume ebs), 21 (ephemeral) */
  readonly storageGiB?: number;
  /** @default ebs */
  readonly volume?: 'ebs' | 'ephemeral';
  /** etcd's quota-backend-bytes. Needs 2.2 × quota + 0.5 GiB of storage. @default 2048 */
  readonly quotaMiB?: number;
  /** `off` for Kubernetes, which compacts by itself. @default periodic, 60 minutes */
  readonly autoCompaction?:
    | { readonly mode: 'off' }
    | { readonly mode: 'periodic'; readonly retentionMinutes: number }
    | { readonly mode: 'revision'; readonly retentionRevisions: number };
  /** Largest request that etcd takes, KiB: 1536 to 10240. @default 1536 */
  readonly maxRequestKiB?: number;
  /** Most operations of a transaction: 128 to 10000. @default 128 */
  readonly maxTxnOps?: number;
  /** More DNS names in the server certificates, for a CNAME of your own. A change replaces the members. @default none */
  readonly dnsNames?: readonly string[];
  /** If true, nothing can delete the tenant, not even this stack. Deploy with `false` first. @default false */
  readonly deletionProtection?: boolean;
  /** What happens when quorum is lost for good: by itself, or after `nanny approve`. @default auto */
  readonly recovery?: 'auto' | 'approve';
  /** @default 60 */
  readonly quorumLossConfirmSeconds?: number;
  /** @default 20 */
  readonly unreachableSeconds?: number;
  /** @default 30 */
  readonly zoneOutageHoldMinutes?: number;
  /**
   * How long a client may go on with the members that it knows: planned work leaves it one of them for this long. 0 to
   * 600. @default 300
   */
  readonly clientRefreshSeconds?: number;
  readonly backup?: {
    /** Between full backups; changes in between are shipped all the time. @default 60 */
    readonly intervalMinutes?: number;
    /** How far back each revision and each second can be restored. @default 24 */
    readonly pointInTimeHours?: number;
    /** Between real restores that prove the backups. @default 24 */
    readonly drillHours?: number;
  };
  /** When patch and resize may begin, UTC. A deployment does not wait for one that opens later. @default always */
  readonly maintenanceWindow?: {
    readonly days: readonly WindowDay[];
    /** Such as `03:30`. */
    readonly start: string;
    readonly minutes: number;
  };
  /** The size follows the load between these two. @default off */
  readonly autoscale?: {
    readonly min: NonNullable<EtcdTenantProps['size']>;
    readonly max: NonNullable<EtcdTenantProps['size']>;
  };
  /** Tags of your own, such as `{ team: 'payments' }`: also on tasks and volumes, for cost allocation. @default none */
  readonly labels?: Readonly<Record<string, string>>;

  /** CN of the client certificate: the etcd user, once the tenant has enabled etcd's authentication. @default root */
  readonly user?: string;
  /**
   * False: a certificate without a common name, and a field `password` in the secret. For clients of etcd's JSON gateway
   * (Patroni, APISIX), which refuses names once the tenant has enabled etcd's authentication.
   * @default true
   */
  readonly commonName?: boolean;
  /** Life of the client certificate, 3 to 365 days. A new one is written into the secret at two thirds of it. @default 90 days */
  readonly credentialsLife?: Duration;
  /** Encrypts the secret. @default the account's key for Secrets Manager */
  readonly encryptionKey?: kms.IKey;

  /**
   * What becomes of the tenant when it leaves the stack. SNAPSHOT: deleted after a final backup, which stays for 35 days.
   * DESTROY: deleted. RETAIN: goes on (and costs) without a stack.
   * @default RemovalPolicy.SNAPSHOT
   */
  readonly removalPolicy?: RemovalPolicy.SNAPSHOT | RemovalPolicy.DESTROY | RemovalPolicy.RETAIN;
  /** Take a tenant over that is there already and was not made by this stack. @default false: that fails */
  readonly adopt?: boolean;
  /** How long one deployment waits for the tenant, up to 55 minutes. @default 50 minutes */
  readonly timeout?: Duration;

  /** Name of the etcd-nanny deployment in this account and Region. @default etcd-nanny */
  readonly deploymentName?: string;
  /** Base URL of its API, where the stack `<deploymentName>-control-plane` cannot be referred to. @default its output ApiUrl */
  readonly apiUrl?: string;
}

type NameWithUnit = `${string}${'KiB' | 'MiB' | 'GiB' | 'Seconds' | 'Minutes' | 'Hours'}`;
type OrText<T> = {
  [K in keyof T]: K extends NameWithUnit | 'maintenanceWindow'
    ? T[K] | string
    : K extends 'backup'
      ? OrText<NonNullable<T[K]>>
      : T[K];
};

/**
 * The same, where text may stand for a number with a unit: `storageGiB: '20 GB'`, `backup: { intervalMinutes: '1h' }`,
 * `maintenanceWindow: 'sat,sun 03:30 2h'`.
 */
export type EtcdTenantInput = OrText<EtcdTenantProps>;
