import * as z from 'zod';
import { isoTimeSchema } from '../../../../contracts/spec/names.ts';
import { hasActivity } from '../../../engine/activity-of.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { forecastOf, quotaBytesOf } from './observe-usage.ts';

export const usageDocumentSchema = z.strictObject({
  at: isoTimeSchema.describe(
    'When this was measured. A healthy tenant is measured about every three minutes.',
  ),
  sizeBytes: z.number().describe('The largest database file of any member, which counts against the quota.'),
  inUseBytes: z.number().describe('The part of that file that holds keys and uncompacted history.'),
  quotaBytes: z.number(),
  revision: z.int(),
  compactRevision: z
    .int()
    .nullable()
    .describe('0 before the first compaction; null with an older member image.'),
  fullInSeconds: z
    .int()
    .nullable()
    .describe(
      'From `at` until the quota is reached at the recent rate; null if the file is not growing or is full.',
    ),
});

/** The last measurement of a hibernated tenant describes members that no longer exist. */
export const databaseUsageOf = (tenant: TenantRecord) =>
  hasActivity(tenant, 'hibernated', 'moved', 'vacating') ? undefined : tenant.space?.usage;

export function usageDocument(tenant: TenantRecord): z.infer<typeof usageDocumentSchema> | null {
  const usage = databaseUsageOf(tenant);
  if (usage === undefined) return null;
  const { at, sizeBytes, inUseBytes, revision, compactRevision = null } = usage;
  const quotaBytes = quotaBytesOf(tenant);
  const fullInSeconds = forecastOf(usage, quotaBytes)?.fullInSeconds ?? null;
  return { at, sizeBytes, inUseBytes, quotaBytes, revision, compactRevision, fullInSeconds };
}
