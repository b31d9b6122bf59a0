import * as z from 'zod';
import { etcdIdSchema } from '../spec/names.ts';

/** A one-member cluster that a surviving member has built from its own data and has not started yet. */
export const seedSchema = z.strictObject({
  /** The revision of the data, before the bump. */
  revision: z.int(),
  bumpRevision: z.int().min(1),
  token: z.string(),
  clusterId: etcdIdSchema,
  etcdId: etcdIdSchema,
  /** Confirms the order's `reissueLeases`: how many leases have a new ID. */
  reissuedLeases: z.int().optional(),
});

export type Seed = z.infer<typeof seedSchema>;
