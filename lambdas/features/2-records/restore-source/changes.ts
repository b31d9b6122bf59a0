import type { Discarded } from '../../../../contracts/api/restore/discarded.ts';
import type { Restore, RestoreSource } from '../../../model/record/restore-source.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

const changed = (tenant: TenantRecord, change: Partial<Restore>): TenantRecord => ({
  ...tenant,
  restore: { ...tenant.restore!, ...change },
});

/** Replaces what the record has of an earlier restore. */
export const withNewRestore = (tenant: TenantRecord, restore: Restore): TenantRecord => ({
  ...tenant,
  restore,
});

/** Records when the old cluster began to be stopped, and its highest revision. The restore's report needs both. */
export function withRestoreFenced(tenant: TenantRecord, at: string): TenantRecord {
  const { fencedAt = at, knownRevision } = tenant.restore!;
  return changed(tenant, { fencedAt, knownRevision: Math.max(knownRevision, tenant.highestRevision) });
}

/** The snapshot that the new cluster starts from, which may be a second copy of the prepared one. */
export const withRestoreSource = (
  tenant: TenantRecord,
  source: RestoreSource,
  discarded?: Discarded,
): TenantRecord =>
  changed(tenant, { prepared: { ...tenant.restore!.prepared!, source }, ...(discarded && { discarded }) });

export const withRestoreBegun = (tenant: TenantRecord, begunAt: string): TenantRecord =>
  changed(tenant, { begunAt });

export const withRestoreFailed = (tenant: TenantRecord, failed: string): TenantRecord =>
  changed(tenant, { failed });
