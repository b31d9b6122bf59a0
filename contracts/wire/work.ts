import * as z from 'zod';
import { isoTimeSchema, memberNameSchema, tenantIdSchema } from '../spec/names.ts';
import { workProgressSchema } from './work-order.ts';

/** POST work. Repeated until it is answered; `leave`: the task may end. */
export const workReportSchema = z.strictObject({
  tenantId: tenantIdSchema,
  memberName: memberNameSchema,
  orderId: z.string(),
  progress: workProgressSchema,
});
export type WorkReport = z.infer<typeof workReportSchema>;
export const workReportAnswerSchema = z.strictObject({ leave: z.boolean() });
export type WorkReportAnswer = z.infer<typeof workReportAnswerSchema>;

/**
 * POST storage: credentials for the tenant's own prefix of the bucket, an hour long (STS AssumeRole with a session
 * policy: IAM itself keeps tenants apart). A worker of a clone may read the source's prefix too.
 */
export const storageRequestSchema = z.strictObject({
  tenantId: tenantIdSchema,
  memberName: memberNameSchema,
});
export const storageAnswerSchema = z.strictObject({
  accessKeyId: z.string(),
  secretAccessKey: z.string(),
  sessionToken: z.string(),
  expiration: isoTimeSchema,
});
export type StorageAnswer = z.infer<typeof storageAnswerSchema>;
