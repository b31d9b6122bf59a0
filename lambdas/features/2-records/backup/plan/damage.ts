import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { withBackups } from './turn.ts';

/**
 * Records that a backup has failed its drill (a test restore). The backups then count as suspect until a drill succeeds.
 * It also requests a new full snapshot, which does not depend on the damaged object.
 * @param witness the member that the drill compared the backup with
 */
export function withSuspectBackup(
  tenant: TenantRecord,
  backupId: string,
  problem: string,
  now: Date,
  witness?: string,
): TenantRecord {
  const at = now.toISOString();
  const { failedDrill, wanted } = tenant.backups ?? {};
  return withBackups(tenant, {
    failedDrill: { at, backupId, problem, ...(witness && { witness }), ...(failedDrill && { again: true }) },
    wanted: wanted ?? { reason: 'replacement', since: at },
  });
}
