import * as z from 'zod';

/** Environment of the function at the second site. The CDK stack sets exactly these. */
export const envSchema = z.object({
  BUCKET: z.string().min(1),
  RETENTION_DAYS: z.coerce.number().int().min(1),
  METRICS_NAMESPACE: z.string().min(1),
});
