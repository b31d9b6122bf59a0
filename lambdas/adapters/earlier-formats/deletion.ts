import { withPhaseOfHealth } from '../../engine/phase.ts';
import type { TenantRecord } from '../../model/record/tenant.ts';

/**
 * Release 0.7 enters the phase `deleting` at once, and asks the backup function for the final backup. It removes nothing
 * while that request is open, so such a deletion is in its first stage.
 */
export function withStagedDeletion(tenant: TenantRecord): TenantRecord {
  const { status } = tenant;
  const { wanted, ...backups } = tenant.backups ?? {};
  if (status.phase !== 'deleting' || wanted?.reason !== 'before-delete') return tenant;
  return withPhaseOfHealth({ ...tenant, backups }, status.since, 'it is being deleted');
}
