import * as z from 'zod';

/**
 * An `EtcdTenant` of a CloudFormation stack that manages the tenant. While the construct moves, the tenant has two, and
 * only the deletion of the last one deletes the tenant.
 */
export const stackResourceSchema = z.strictObject({
  /** `<stack ID>/<logical ID>` */
  resource: z.string().min(1).max(600),
  /** The name of the role of the stack's function. */
  role: z.string().min(1).max(64),
  /** The tenant existed before the resource. */
  adopted: z.boolean(),
  /** CloudFormation does not report the removal of such a resource. */
  retained: z.boolean(),
});

export type StackResource = z.infer<typeof stackResourceSchema>;

export const mostStackResources = 10;
export const stackResourcesSchema = z.array(stackResourceSchema).max(mostStackResources);

/** The construct ID of a stack's function begins with this, and CloudFormation keeps it in the name of the role. */
export const tenantHandlerId = 'EtcdTenantHandler';

/** The role of which the caller is a session. Undefined for a user or a token. */
export const roleOf = (arn: string | undefined): string | undefined =>
  /^arn:[a-z-]+:sts::\d{12}:assumed-role\/([^/]+)\/[^/]+$/.exec(arn ?? '')?.[1];
