import * as z from 'zod';
import { tenantIdSchema } from '../../contracts/spec/names.ts';
import { rolloutSchema } from '../features/5-oversight/fleet/rollout.ts';
import { operationSchema, timelineEventSchema } from '../model/operation.ts';
import { tenantDefaultsSchema } from './tenant-defaults.ts';
import { tenantDocumentSchema } from './tenant-document.ts';

export const tenantParams = z.strictObject({ tenantId: tenantIdSchema });

const limitText = 'must be a whole number from 1 to 100';

export const pageQuery = z.strictObject({
  limit: z
    .string()
    .regex(/^[1-9]\d{0,2}$/, limitText)
    .transform(Number)
    .refine((limit) => limit <= 100, limitText)
    .default(50),
  /** From the previous page. */
  cursor: z.string().min(1, 'must not be empty: leave it out for the first page').max(1024).optional(),
});

export const pageOf = <S extends z.ZodType>(item: S) =>
  z.strictObject({
    items: z.array(item),
    /** For the next page; absent on the last one. */
    cursor: z.string().optional(),
  });

export const operationAnswerSchema = z.strictObject({ operation: operationSchema });
export const fleetPatchAnswerSchema = z.strictObject({ rollout: rolloutSchema });
export const tenantAnswerSchema = z.strictObject({
  tenant: tenantDocumentSchema,
  operation: operationSchema,
});
export const tenantPageSchema = pageOf(tenantDocumentSchema).extend({
  /** Tenants of this page that exist but whose records cannot be read. Absent if there are none. */
  unreadable: z.array(z.strictObject({ tenantId: z.string(), problem: z.string() })).optional(),
});
export type TenantPage = z.infer<typeof tenantPageSchema>;
export type UnreadableTenant = NonNullable<TenantPage['unreadable']>[number];
export const operationPageSchema = pageOf(operationSchema);
export const timelinePageSchema = pageOf(timelineEventSchema);

export const fleetSchema = z.strictObject({
  tenants: z.int(),
  maxTenants: z.int(),
  cells: z.array(
    z.strictObject({
      cell: z.string(),
      tenants: z.int(),
      /** Members that the specs of its tenants ask for. */
      members: z.int(),
      maxTenantsPerCell: z.int(),
      /** Present if the cell takes no new tenants. */
      closed: z.literal(true).optional(),
    }),
  ),
});

export const versionsSchema = z.strictObject({
  release: z.string().optional().describe('The release of etcd-nanny, such as `0.9`. Release 0.8 omits it.'),
  default: z.string(),
  /** Newest first. */
  offered: z.array(
    z.strictObject({
      version: z.string(),
      minor: z.string(),
      state: z.string(),
      /** Why it is not `supported`. */
      reason: z.string().nullable(),
      unsafe: z
        .literal(true)
        .optional()
        .describe('It can lose or expose data. A new tenant cannot choose it, unless it is the default.'),
      /** Present if the image lacks the version: the later patch release that new members run instead. */
      runsAs: z.string().optional(),
    }),
  ),
  refused: z.array(z.strictObject({ version: z.string(), reason: z.string() })),
  /** The deployment's other defaults for a new tenant. Absent unless they differ from the usual ones, as in a trial. */
  tenantDefaults: tenantDefaultsSchema.optional(),
});

export const credentialsAnswerSchema = z.strictObject({
  user: z.string(),
  /** PEM. */
  certificate: z.string(),
  /** PEM. */
  caBundle: z.string(),
  /** PKCS#8 PEM, only when the request had no csr. Returned once, never stored. */
  privateKey: z.string().optional(),
  notAfter: z.string(),
});
