import type { Log } from '../../../../contracts/lib/log.ts';
import { dispatch } from '../../../engine/dispatch.ts';
import type { Handlers } from '../../../engine/step-handler.ts';
import type { Dispatcher, TenantStore } from '../../../ports/index.ts';
import { deferredOf } from '../../operations/deferred.ts';
import type { Backup } from '../backup.ts';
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
      const [{ tenantId }, { key }] = [tenant, restingSnapshotOf(tenant)!];
      if ((proof ?? damage) !== undefined) await markManifest(deps, tenantId, key, { proof, damage }, now);
      const { message, status, reason } = result;
      const isChange =
        !isInconclusive && (status === 'False') !== (snapshotFailingSince(tenant) !== undefined);
      if (isChange && status === 'False') deps.log.error(message, { page: true, tenantId });
      // The sweep publishes the metric, and has the alarm created or removed.
      if (isChange) await dispatch(deps, tenant, now, { kind: 'wanted', controller: 'sweep', seconds: 1 });
      const asked = deferredOf(tenant, 'drill');
      const drillTold = asked && { operationId: asked.operationId, failed: reason !== 'Proven', message };
      return {
        event: isChange || asked ? 'done' : 'none',
        message,
        mutate: (stored) => {
          if (restingSnapshotOf(stored)?.key !== key) return undefined;
          const noted = { ...(isListed && { listedAt: now.toISOString() }), ...(drillTold && { drillTold }) };
          return withBackups(isInconclusive ? stored : withVerification(stored, result, now), noted);
        },
      };
    },
  } satisfies Handlers;
}

/** Records a drill's result. A missing object is not marked, because an operator can bring it back. */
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
