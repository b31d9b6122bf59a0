import { beforeDeltaOf, deltaPrefix } from '../../../../../contracts/backup/keys.ts';
import type { ApiDeps } from '../../../../api-kit/deps.ts';
import { cellOf } from '../../../../api-kit/tenant-access.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { listDeltas } from '../../../2-records/backup/steps/catalogue.ts';
import {
  pollMs,
  type RestorePoint,
  shippingWaitMs,
} from '../../../4-lifecycle/restore/routes/restore-point.ts';

/**
 * A new full snapshot can have changes that the change stream is still about to ship. It suffices for a restore, but only
 * deltas have the author and the time of a change. This waits for them during the seconds in which they are due.
 * @param begunMs when the request began
 */
export async function awaitOvertakenDeltas(
  deps: ApiDeps,
  tenant: TenantRecord,
  { pin: { incarnation, backupId, revision }, catalogue }: RestorePoint,
  begunMs: number,
): Promise<void> {
  const snapshots = catalogue.backups.filter((each) => each.incarnation === incarnation);
  const takenAt = snapshots.find((each) => each.backupId === backupId)?.contentAt;
  // The change stream begins after the first snapshot.
  if (takenAt === undefined || !snapshots.some((each) => each.revision < revision)) return;
  const prefix = deltaPrefix(tenant.cell, tenant.tenantId, incarnation);
  const objects = deps.objectsOf(cellOf(deps, tenant));
  const dueMs = Math.min(Date.parse(takenAt), begunMs) + shippingWaitMs;
  for (let leftMs = dueMs - deps.clock.now().getTime(); leftMs > 0; leftMs -= pollMs) {
    const deltas = await listDeltas(objects, prefix, beforeDeltaOf(prefix, revision), revision);
    if (deltas.some(({ last }) => last >= revision) || deps.clock.now().getTime() >= dueMs) return;
    await deps.clock.sleep(pollMs);
  }
}
