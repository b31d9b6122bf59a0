import * as z from 'zod';
import { realTiming } from '../../../contracts/lib/timing.ts';
import { S3Client } from '../../../contracts/s3/client.ts';
import { emfMetrics } from '../../adapters/emf-metrics.ts';
import { jsonLog } from '../../adapters/json-log.ts';
import { s3Buckets } from '../../adapters/s3-buckets.ts';
import { systemClock as clock } from '../../adapters/system-clock.ts';
import { deadlineOf, type InvocationContext } from '../../reconciler/invocation.ts';
import { type CopyDeps, drillCopy, measureLag } from './copy.ts';
import { envSchema } from './env.ts';
import { verifyBackup } from './verify.ts';

const env = envSchema.parse(process.env);
/** Lambda developer guide, "Defined runtime environment variables". */
const runtime = z
  .object({
    AWS_REGION: z.string(),
    AWS_ENDPOINT_URL: z.string().optional(),
    AWS_ACCESS_KEY_ID: z.string(),
    AWS_SECRET_ACCESS_KEY: z.string(),
    AWS_SESSION_TOKEN: z.string(),
  })
  .parse(process.env);

const log = jsonLog({ clock, fields: { function: 'copy' } });
const s3 = new S3Client({
  region: runtime.AWS_REGION,
  endpoint: runtime.AWS_ENDPOINT_URL,
  credentials: async () => ({
    accessKeyId: runtime.AWS_ACCESS_KEY_ID,
    secretAccessKey: runtime.AWS_SECRET_ACCESS_KEY,
    sessionToken: runtime.AWS_SESSION_TOKEN,
  }),
  timing: realTiming,
});
const deps: CopyDeps = {
  ...s3Buckets()(env.BUCKET),
  verify: (pin, timeoutMs) =>
    verifyBackup({ s3, log, timing: realTiming }, env.BUCKET, pin, AbortSignal.timeout(timeoutMs)),
  retentionDays: env.RETENTION_DAYS,
  clock,
  log,
  metrics: emfMetrics({ namespace: env.METRICS_NAMESPACE, clock }),
};

/** Two schedules invoke the function. An operator can send `{"task": "drill", "all": true}`. */
export const handler = (event: { task?: string; all?: boolean } | null, context: InvocationContext) =>
  event?.task === 'drill'
    ? drillCopy(deps, deadlineOf(context, clock), event.all === true)
    : measureLag(deps);
