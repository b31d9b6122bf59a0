// The step that records a check of a hibernated tenant's only snapshot: the daily listing of the bucket, or a requested
// drill (a test restore). It pages an operator when the check begins to fail.

import type { Backup } from '../../../../../contracts/api/backups/backup.ts';
import type { Log } from '../../../../../contracts/lib/log.ts';
import { dispatch } from '../../../../engine/dispatch.ts';
import type { Dispatcher } from '../../../../engine/ports/dispatcher.ts';
import type { TenantStore } from '../../../../engine/ports/tenant-store.ts';
import type { Handlers } from '../../../../engine/step-handler.ts';
import { deferredOf } from '../../../1-cluster/operations/deferred.ts';
import { withVerification } from '../conditions.ts';
import { restingSnapshotOf, snapshotFailingSince } from '../plan/hibernated.ts';
import { withBackups } from '../plan/turn.ts';
import { markDamaged } from './damage.ts';

export interface HibernatedDeps {
  readonly store: Pick<TenantStore, 'listBackups' | 'getBackup' | 'putBackup'>;
  readonly dispatcher: Pick<Dispatcher, 'enqueue'>;
  readonly log: Pick<Log, 'error'>;
}

export function hibernatedHandlers(deps: HibernatedDeps) {
  return {
    async 'note-snapshot'({ result, isListed, isInconclusive, proof, damage }, { tenant, now }) {
      const { tenantId } = tenant;
      const { key } = restingSnapshotOf(tenant)!;
      if (proof !== undefined || damage !== undefined)
        await markManifest(deps, tenantId, key, { proof, damage }, now);

      const { message, status, reason } = result;
      const wasFailing = snapshotFailingSince(tenant) !== undefined;
      const isFailing = isInconclusive ? wasFailing : status === 'False';
      const hasChanged = isFailing !== wasFailing;
      if (hasChanged && isFailing) deps.log.error(message, { page: true, tenantId });
      // The sweep publishes the metric, and has the alarm created or removed.
      if (hasChanged) await dispatch(deps, tenant, now, { kind: 'wanted', controller: 'sweep', seconds: 1 });

      // The operation that has requested a drill finds its result in `drillTold`.
      const request = deferredOf(tenant, 'drill');
      const drillResult = request && {
        operationId: request.operationId,
        failed: reason !== 'Proven',
        message,
      };
      return {
        event: hasChanged || request ? 'done' : 'none',
        message,
        mutate: (stored) => {
          // The tenant may have been woken meanwhile.
          if (restingSnapshotOf(stored)?.key !== key) return undefined;
          const next = isInconclusive ? stored : withVerification(stored, result, now);
          return withBackups(next, {
            ...(isListed && { listedAt: now.toISOString() }),
            ...(drillResult && { drillTold: drillResult }),
          });
        },
      };
    },
  } satisfies Handlers;
}

/**
 * Records a drill's result in the snapshot's manifests. A successful drill also clears an earlier mark of damage. A
 * missing object is not marked, because an operator can bring it back.
 */
async function markManifest(
  { store }: HibernatedDeps,
  tenantId: string,
  key: string,
  { proof, damage }: { readonly proof: Backup['proof']; readonly damage: string | undefined },
  now: Date,
): Promise<void> {
  const manifests = (await store.listBackups(tenantId)).filter((each) => each.key === key);
  for (const { damaged: _damaged, ...backup } of manifests) {
    const { backupId } = backup;
    if (proof !== undefined) await store.putBackup({ ...backup, proof });
    if (damage !== undefined) await markDamaged(store, { tenantId, backupId, key, problem: damage }, now);
  }
}
