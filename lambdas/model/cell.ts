import * as z from 'zod';
import type { ControllerName } from './controller-name.ts';

/** A cell as the stacks pass it to its functions (environment variable CELL). */
export const cellSchema = z.strictObject({
  id: z.string().min(1),
  deploymentName: z.string().min(1),
  clusterArn: z.string().min(1),
  taskDefinitions: z.strictObject({ ebs: z.string().min(1), ephemeral: z.string().min(1) }),
  containerName: z.string().min(1),
  subnets: z.array(z.strictObject({ zone: z.string().min(1), subnetId: z.string().min(1) })).length(3),
  securityGroupId: z.string().min(1),
  clientSecurityGroupId: z.string().min(1).optional(),
  infrastructureRoleArn: z.string().min(1),
  namespaceId: z.string().min(1),
  namespaceName: z.string().min(1),
  queues: z.strictObject({
    create: z.url(),
    delete: z.url(),
    sweep: z.url(),
    scale: z.url(),
    patch: z.url(),
    remediate: z.url(),
    backup: z.url(),
    restore: z.url(),
    alarms: z.url(),
  }),
  backupBucket: z.string().min(1),
  backupRoleArn: z.string().min(1),
  urgentQueue: z.url().optional(),
  tags: z.record(z.string(), z.string()).optional(),
  apiBudgetPercent: z.number().positive().optional(),
}) satisfies z.ZodType<Cell>;

const cellEndpointSchema = z.object({
  /** The PrivateLink service. */
  serviceName: z.string().min(1),
  /** The load balancer, for clients that have a route into the cell's VPC. */
  dnsName: z.string().min(1),
  /** The tenants' own DNS names that the endpoint accepts, each with its tenant. */
  dnsNames: z.record(z.string(), z.string()),
});
export type CellEndpoint = z.infer<typeof cellEndpointSchema>;

/** The data that the api function needs about a cell. The cell's `register` function stores it in the table. */
export const apiCellSchema = z.object({
  id: z.string().min(1),
  taskDefinitions: z.object(cellSchema.shape.taskDefinitions.shape),
  namespaceName: z.string().min(1),
  backupBucket: z.string().min(1),
  queues: z.object(cellSchema.shape.queues.shape),
  zones: z.array(z.string().min(1)).optional(),
  /** Name of the cell's restore function. */
  restoreFunction: z.string().min(1),
  /** Name of the members' log group. */
  logGroup: z.string().min(1),
  /** Whether placement skips the cell. */
  closed: z.boolean().optional(),
  endpoint: cellEndpointSchema.optional(),
  image: z.object({ release: z.string(), etcdVersions: z.array(z.string()) }).optional(),
}) satisfies z.ZodType<ApiCell>;

export type ApiCell = Pick<Cell, 'id' | 'taskDefinitions' | 'namespaceName' | 'backupBucket' | 'queues'> & {
  /** The names of the cell's Availability Zones. */
  readonly zones?: readonly string[] | undefined;
  readonly restoreFunction: string;
  readonly logGroup: string;
  readonly closed?: boolean | undefined;
  /** Present with the setting `cellEndpoint`. */
  readonly endpoint?: CellEndpoint | undefined;
  /** The image that new members get. Absent in a registration that release 0.7 or earlier has stored. */
  readonly image?: { readonly release: string; readonly etcdVersions: readonly string[] } | undefined;
};

/** Names the cell uniquely within an account and Region, which may hold several deployments. */
export const qualifiedId = ({ deploymentName, id }: Pick<Cell, 'deploymentName' | 'id'>): string =>
  `${deploymentName}/${id}`;

/** One data-plane unit, as the stacks built it. */
export interface Cell {
  /** Unique within its deployment only. */
  readonly id: string;
  readonly deploymentName: string;
  readonly clusterArn: string;
  /** One task definition per volume kind: a configuredAtLaunch volume must be configured at every launch. */
  readonly taskDefinitions: { readonly ebs: string; readonly ephemeral: string };
  readonly containerName: string;
  /** Exactly three private subnets, one per zone. */
  readonly subnets: readonly { readonly zone: string; readonly subnetId: string }[];
  readonly securityGroupId: string;
  /** In an existing VPC, a second security group of the tasks, which admits clients. */
  readonly clientSecurityGroupId?: string | undefined;
  /** Role with which ECS manages the EBS volume. */
  readonly infrastructureRoleArn: string;
  readonly namespaceId: string;
  /** Cloud Map namespace, e.g. `etcd-nanny.internal`; a tenant's name is `<tenantId>.<namespaceName>`. */
  readonly namespaceName: string;
  /** S3 bucket of snapshots. */
  readonly backupBucket: string;
  /** Role for the cell's part of the bucket. The join function hands out its credentials, narrowed to one tenant. */
  readonly backupRoleArn: string;
  /** The URL of each controller's SQS queue for reconcile requests. */
  readonly queues: Readonly<Record<ControllerName, string>>;
  /** The URL of the remediate function's second queue, for tenants without quorum. */
  readonly urgentQueue?: string | undefined;
  /** The setting `tags`. */
  readonly tags?: Readonly<Record<string, string>> | undefined;
  /** The share of AWS's request limits that the deployment may use. @default `defaultBudgetPercent` */
  readonly apiBudgetPercent?: number | undefined;
}

/** The cell's Availability Zones, in the order of its subnets. */
export const zonesOf = (cell: Pick<Cell, 'subnets'>): string[] => cell.subnets.map((subnet) => subnet.zone);
