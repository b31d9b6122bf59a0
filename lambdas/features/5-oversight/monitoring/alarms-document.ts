import * as z from 'zod';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { databaseUsageOf } from '../../1-cluster/space/usage-document.ts';
import { wantsAlarms } from './alarms.ts';

export const alarmsDocumentSchema = z.strictObject({
  etcd: z.array(z.string()).describe("etcd's own alarms: `NOSPACE` or `CORRUPT`."),
  cloudWatch: z
    .array(z.string())
    .nullable()
    .describe(
      "The tenant's CloudWatch alarms that are firing, such as `space`; null until they have been read.",
    ),
});

export const alarmsDocument = (tenant: TenantRecord): z.infer<typeof alarmsDocumentSchema> => ({
  etcd: databaseUsageOf(tenant)?.alarms ?? [],
  cloudWatch: wantsAlarms(tenant) ? (tenant.alarms?.firing ?? null) : [],
});
