import type { TenantRecord } from '../../../model/record/tenant.ts';

/**
 * Copies `descriptor` from a newer version of the record. That field says when the tenant's items were last copied to
 * the backup bucket.
 */
export const withDescriptorOf = (tenant: TenantRecord, { descriptor }: TenantRecord): TenantRecord => ({
  ...tenant,
  ...(descriptor && { descriptor }),
});
