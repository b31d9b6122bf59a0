import * as z from 'zod';
import { billedSchema } from '../../../../contracts/api/cost/billed.ts';
import { labelsSchema } from '../../../../contracts/spec/labels.ts';
import { isoTimeSchema, tenantIdSchema } from '../../../../contracts/spec/names.ts';

/** Keeps a deleted tenant in the reports of availability and usage, for as long as its history is kept. */
export const deletedTenantSchema = z.strictObject({
  /** Tells apart tenants that have had the same name (`tenantId`). */
  id: z.string(),
  tenantId: tenantIdSchema,
  createdAt: isoTimeSchema,
  deletedAt: isoTimeSchema,
  labels: labelsSchema.optional(),
  /** Its last resources. */
  billed: billedSchema.optional(),
});

export type DeletedTenant = z.infer<typeof deletedTenantSchema>;
