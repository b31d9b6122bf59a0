// Records the result of a drill, a test restore that is compared with the cluster. There are five outcomes:
//
// - `proven`: the backup is verified.
// - `failed`: the drill was inconclusive for a transient reason. It says nothing about the backup, and is retried.
// - `differs`, `unusable`, `damaged`: the backup has not passed. The record notes that in `failedDrill`, and a new full
//   snapshot is taken.
//
// If an operation has requested the drill, it finds the result in `drillTold`.

import { plural } from '../../../../../contracts/api/amounts.ts';
import { withoutFullStop } from '../../../../../contracts/lib/full-stop.ts';
import type { DrillOutcome } from '../../../../engine/steps/backup.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { deferredOf } from '../../../1-cluster/operations/deferred.ts';
import { withSuspectBackup } from './damage.ts';
import { withBackups } from './turn.ts';

export function withDrill(
  tenant: TenantRecord,
  backupId: string,
  outcome: DrillOutcome,
  now: Date,
): TenantRecord {
  const at = now.toISOString();
  const { drill, retryDrill: _retry, failedDrill, ...backups } = tenant.backups ?? {};
  const resultForOperation = drill?.operationId && {
    drillTold: {
      operationId: drill.operationId,
      failed: outcome.kind !== 'proven',
      message: describeOutcome(backupId, outcome),
    },
  };
  const next = { ...tenant, backups: { ...backups, ...resultForOperation, drilledAt: at } };
  switch (outcome.kind) {
    case 'proven': {
      const { kind: _kind, ...proof } = outcome;
      return withBackups(next, { proof: { at, backupId, ...proof } });
    }
    case 'failed':
      return withBackups(next, { ...(failedDrill && { failedDrill }), retryDrill: true });
    case 'differs':
    case 'unusable':
    case 'damaged':
      return withSuspectBackup(
        failedDrill ? withBackups(next, { failedDrill }) : next,
        backupId,
        outcome.problem,
        now,
        drill?.witness,
      );
  }
}

/** Records a loss that the listing has shown. The drill then ends without a worker. */
export function withLoss(
  tenant: TenantRecord,
  backupId: string,
  outcome: Extract<DrillOutcome, { kind: 'damaged' }>,
  now: Date,
): TenantRecord {
  const asked = deferredOf(tenant, 'drill');
  const message = describeOutcome(backupId, outcome);
  const resultForOperation = asked
    ? { drillTold: { operationId: asked.operationId, failed: true, message } }
    : {};
  const next = withBackups(tenant, { ...resultForOperation, drilledAt: now.toISOString() });
  return withSuspectBackup(next, backupId, outcome.problem, now);
}

/** The message for the timeline and for the end of the operation. */
export function describeOutcome(backupId: string, outcome: DrillOutcome): string {
  switch (outcome.kind) {
    case 'proven':
      return `Drill: backup ${backupId} is verified: ${plural(outcome.keys, 'key')} at revision ${outcome.revision}, the same hash as in the cluster, in ${outcome.seconds.toFixed(1)} s.`;
    case 'differs':
      return `Drill: backup ${backupId} and the cluster differ: ${outcome.problem}. Either side may be wrong, so this backup and all older ones are kept. A new full snapshot is taken immediately.`;
    case 'unusable':
      return `Drill: backup ${backupId} cannot be restored: ${withoutFullStop(outcome.problem)}. A new full snapshot is taken immediately.`;
    case 'damaged':
      return `Drill: backup ${backupId} cannot be restored: ${withoutFullStop(outcome.problem)}${outcome.key && !outcome.problem.includes(outcome.key) ? ` (${outcome.key})` : ''}. A new full snapshot is taken immediately.`;
    case 'failed':
      return `Drill of backup ${backupId} was inconclusive: ${withoutFullStop(outcome.problem)}. It will be retried.`;
  }
}
