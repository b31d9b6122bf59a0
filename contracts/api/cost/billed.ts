import * as z from 'zod';
import { specFields } from '../../spec/spec.ts';

/** What the cost of a tenant depends on. */
export const billedSchema = z.strictObject({
  /** 0 without a cluster, as in a hibernation. */
  members: z.int().min(0),
  size: specFields.size.schema,
  volume: specFields.volume.schema,
  storageGiB: z.int(),
  backup: specFields.backup.schema,
  monthlyBackups: z.int(),
  /** Absent if it has not been measured. */
  databaseMiB: z.int().optional(),
});

export type Billed = z.infer<typeof billedSchema>;
