import * as z from 'zod';
import { isoTimeSchema } from '../../../contracts/spec/names.ts';

const sizeSchema = z.strictObject({
  at: isoTimeSchema,
  /** The largest database file of any member. This is the size that etcd compares with its quota. */
  sizeBytes: z.number(),
});

/** The last measurement of a tenant's database. */
export const databaseUsageSchema = sizeSchema.extend({
  /** The part of that file that holds keys and uncompacted history. */
  inUseBytes: z.number(),
  revision: z.int(),
  /** Absent until a member has reported it. */
  compactRevision: z.int().optional(),
  /** etcd's own alarms. */
  alarms: z.array(z.enum(['NOSPACE', 'CORRUPT'])).max(2),
  /** Up to two measurements since the file last shrank, oldest first. Growth is measured from the first. */
  baselines: z.array(sizeSchema).max(2),
});

export type DatabaseUsage = z.infer<typeof databaseUsageSchema>;
