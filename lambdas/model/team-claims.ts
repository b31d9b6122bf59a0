import * as z from 'zod';
import { isoTimeSchema, tenantIdSchema } from '../../contracts/spec/names.ts';

/** The resources that a request was granted, just before it writes the tenant's record. */
const claimSchema = z.strictObject({
  tenantId: tenantIdSchema,
  /** The tenant's id and the version of its record that the request writes. */
  id: z.string(),
  recordVersion: z.int().min(1),
  /** All that the tenant has with that record. */
  vcpu: z.number(),
  storageGiB: z.number(),
  at: isoTimeSchema,
});

export type TeamClaim = z.infer<typeof claimSchema>;

/** One item for each team. Its conditional write puts concurrent requests in order (api-kit/team-limits.ts). */
export const teamClaimsSchema = z.strictObject({
  recordVersion: z.int().min(1),
  claims: z.array(claimSchema),
});

export type TeamClaims = z.infer<typeof teamClaimsSchema>;
