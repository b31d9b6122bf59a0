import type { TenantRecord } from '../../model/tenant.ts';

/** Takes over the last write of the descriptor from a newer version of the record. */
export const withDescriptorOf = (tenant: TenantRecord, { descriptor }: TenantRecord): TenantRecord => ({
  ...tenant,
  ...(descriptor && { descriptor }),
});
