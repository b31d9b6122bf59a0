import { retain } from '../../../../../contracts/api/backups/retention.ts';
import { firstOf, waitLong } from '../../../../engine/decide.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { BackupStep } from '../../../../engine/step-sets.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { decideComparison } from '../../../1-cluster/consistency/plan/compare.ts';
import { backupOperationOf } from '../../../1-cluster/operations/deferred.ts';
import { quorumView } from '../../../1-cluster/quorum/quorum-view.ts';
import { leftoversOf } from '../catalogue/leftovers.ts';
import { keysOf } from '../catalogue/pruning.ts';
import { decideDrill, endDrill } from './drill.ts';
import { isPruneDue } from './due.ts';
import { decideFull } from './full.ts';
import { decideStream } from './stream.ts';

/**
 * Plans full snapshots, the change stream, retention and drills. These parts do not wait for each other, and none of
 * them changes the cluster.
 */
export function planBackup(tenant: TenantRecord, observation: Observation, now: Date): Decision<BackupStep> {
  const view = quorumView(tenant, observation, now);
  const unlisted = observation.unread?.catalogue;
  return (
    followRequestedBackup(tenant) ??
    endDrill(tenant) ??
    firstOf(
      decideStream(tenant, observation, now, view),
      decideFull(tenant, observation, now, view),
      decideComparison(tenant, observation, now, view),
      decideDrill(tenant, observation, now, view),
      prune(tenant, observation, now),
      unlisted === undefined ? undefined : waitLong('wait-for-listing', unlisted, 30),
    ) ?? {
      kind: 'done',
    }
  );
}

/** Drives a backup that a user has requested: asks for its snapshot, and ends the operation once that has been taken. */
function followRequestedBackup(tenant: TenantRecord): Decision<BackupStep> | undefined {
  const { backups } = tenant;
  const asked = backupOperationOf(tenant);
  if (asked?.kind !== 'backup') return undefined;
  const { operationId } = asked;
  if (backups?.taken?.operationId === operationId) {
    return step({ kind: 'close-operation', message: `Backup ${backups.taken.backupId} is taken.` });
  }
  // A snapshot that another operation waits for goes first. The requested one follows right after.
  return (backups?.wanted ?? backups?.running) !== undefined
    ? undefined
    : step({ kind: 'want-backup', reason: 'on-demand', operationId });
}

/** Objects removed per reconcile. S3 deletes 1,000 per request, and a reconcile has only seconds. */
const keysAtOnce = 5_000;

/** Removes what retention no longer needs. If there is nothing, an empty step records that this was checked. */
function prune(
  tenant: TenantRecord,
  { catalogue }: Observation,
  now: Date,
): Decision<BackupStep> | undefined {
  if (catalogue === undefined || !isPruneDue(tenant, now)) return undefined;
  const { drop } = retain(catalogue, tenant.spec, now);
  const snapshots = drop.backups.slice(0, keysAtOnce);
  const others = [...drop.deltas, ...leftoversOf(catalogue, tenant, now)];
  const othersNow = others.slice(0, keysAtOnce - snapshots.length);
  // Only the oldest page of deltas was listed. If it is removed completely, the next page may have expired too.
  const lastListedKeys = Object.values(catalogue.cutAfter ?? {});
  const hasMore = drop.deltas.some(({ key }) => lastListedKeys.includes(key));
  return step({
    kind: 'prune-backups',
    backupIds: snapshots.map(({ backupId }) => backupId),
    keys: [...keysOf(snapshots, catalogue.backups), ...othersNow.map(({ key }) => key)],
    // Unless everything is removed now, pruning stays due and continues with the next batch.
    whole: !hasMore && snapshots.length + othersNow.length === drop.backups.length + others.length,
  });
}
