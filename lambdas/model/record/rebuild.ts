import * as z from 'zod';
import { isoTimeSchema, tenantIdSchema, ulidSchema } from '../../../contracts/spec/names.ts';

/** S3 user guide, "General purpose bucket naming rules". */
export const bucketNameSchema = z
  .string()
  .regex(/^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/, 'must be the name of an S3 bucket, not its ARN or URL');

/** The expected result and data loss of a restore from another deployment. */
export const failoverEstimateSchema = z.strictObject({
  backupId: z.string(),
  revision: z.int(),
  /** Everything that was written before this time is restored. */
  coveredUntil: isoTimeSchema,
  /** The tenant was hibernated, and its last snapshot is restored: no write is lost. */
  isComplete: z.boolean(),
  /** Revisions that are known to have existed and are not restored. More may have been written. */
  lostRevisions: z.int(),
  /** Revisions that are missing in the bucket. Later ones cannot be restored. */
  gap: z.strictObject({ from: z.int(), to: z.int() }).nullable(),
  /** Why the backup is suspect. */
  doubt: z.string().nullable(),
  /** When the newest change in the bucket was saved. */
  lastWriteAt: isoTimeSchema,
  bytes: z.int(),
  seconds: z.int(),
});

export type FailoverEstimate = z.infer<typeof failoverEstimateSchema>;

/** The tenant of another deployment that a tenant was restored from. */
export const originSchema = z.strictObject({
  bucket: bucketNameSchema,
  tenantId: tenantIdSchema,
  id: ulidSchema,
  operationId: z.string(),
  estimate: failoverEstimateSchema,
  /** Present while the bucket is watched for writes of the old cluster. `revision`: the highest one seen there. */
  watch: z
    .strictObject({ revision: z.int(), at: isoTimeSchema, reportedAt: isoTimeSchema.optional() })
    .optional(),
});

export type Origin = z.infer<typeof originSchema>;

const watchEveryMs = 5 * 60_000;

export const isWatchDue = (origin: Origin | undefined, now: Date): boolean =>
  origin?.watch !== undefined && now.getTime() - Date.parse(origin.watch.at) >= watchEveryMs;
