import type { Duration, RemovalPolicy } from 'aws-cdk-lib';
import type * as kms from 'aws-cdk-lib/aws-kms';

/** Days on which a maintenance window opens. */
export type WindowDay = 'mon' | 'tue' | 'wed' | 'thu' | 'fri' | 'sat' | 'sun';

/** A tenant of an etcd-nanny deployment. Omitted properties take the deployment's defaults. */
export interface EtcdTenantProps {
  /**
   * 2 to 39 characters: a lower-case letter, then lower-case letters, digits or hyphens, with no hyphen at the end.
   * Changing the name creates a
   * new, empty tenant and then removes the old one according to `removalPolicy`.
   * @default the id of the construct
   */
  readonly tenantName?: string;
  /** @default 3 */
  readonly members?: 1 | 3 | 5;
  /**
   * An exact version (`3.6.16`), or a minor version (`3.6`), which matches any of its patch releases.
   * @default the deployment's default version when the tenant is created
   */
  readonly version?: string;
  /** @default small */
  readonly size?: 'micro' | 'mini' | 'small' | 'medium' | 'large' | 'xlarge' | '2xlarge' | '4xlarge';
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
  /** Maximum request size in KiB: 1536 to 10240. @default 1536 */
  readonly maxRequestKiB?: number;
  /** Maximum number of operations in a transaction: 128 to 10000. @default 128 */
  readonly maxTxnOps?: number;
  /**
   * `native` is faster for gRPC clients such as Kubernetes, and moves HTTP from port 2379 to 2377. A change replaces the
   * members. @default 'shared'
   */
  readonly grpc?: 'shared' | 'native';
  /**
   * Additional DNS names in the server certificates, for your own CNAME. A change replaces the members. @default none
   */
  readonly dnsNames?: readonly string[];
  /**
   * Up to two CA certificates of your own, in PEM. etcd also accepts their client certificates, under any user name
   * including `root`. A change replaces the members. @default none
   */
  readonly clientCas?: readonly string[];
  /** If true, nothing can delete the tenant, not even this stack. Deploy with `false` first. @default false */
  readonly deletionProtection?: boolean;
  /**
   * Whether recovery from a permanent loss of quorum starts automatically or waits for `nanny approve`. @default auto
   */
  readonly recovery?: 'auto' | 'approve';
  /** @default 60 */
  readonly quorumLossConfirmSeconds?: number;
  /** @default 20 */
  readonly unreachableSeconds?: number;
  /** @default 30 */
  readonly zoneOutageHoldMinutes?: number;
  /**
   * How long clients may take to discover new members, 0 to 600. During planned changes, a member that they know keeps
   * serving for this long. @default 300
   */
  readonly clientRefreshSeconds?: number;
  readonly backup?: {
    /** Interval between full snapshots. Deltas are uploaded continuously in between. @default 60 */
    readonly intervalMinutes?: number;
    /** How far back point-in-time restore reaches. @default 24 */
    readonly pointInTimeHours?: number;
    /** Interval between drills, which verify the backups by restoring them. @default 24 */
    readonly drillHours?: number;
  };
  /** When upgrades and resizes may start, in UTC. A deploy does not wait for a later window. @default always */
  readonly maintenanceWindow?: {
    readonly days: readonly WindowDay[];
    /** Such as `03:30`. */
    readonly start: string;
    readonly minutes: number;
  };
  /** Resizes members automatically between these two sizes, according to the load. @default off */
  readonly autoscale?: {
    readonly min: NonNullable<EtcdTenantProps['size']>;
    readonly max: NonNullable<EtcdTenantProps['size']>;
  };
  /**
   * Your own labels, such as `{ team: 'payments' }`. They also tag tasks and volumes, for cost allocation. @default
   * none
   */
  readonly labels?: Readonly<Record<string, string>>;

  /** CN of the client certificate: the etcd user, once the tenant has enabled etcd's authentication. @default root */
  readonly user?: string;
  /**
   * False: a certificate without a common name, and a field `password` in the secret. For clients of etcd's JSON gateway
   * (Patroni, APISIX), which rejects common names once the tenant has enabled etcd's authentication.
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
  /** Adopts an existing tenant that this stack did not create. @default false: the deploy fails if the tenant exists */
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
