// Plans a *drill*, which verifies that the backups can be restored.
//
// A live member, the *witness*, computes etcd's hash of its keys at the last revision of the backups. A *worker*, a
// temporary task, then restores the newest snapshot and its deltas up to that revision, and must arrive at the same hash.
// Drills run on a schedule and on request. drill-result.ts records their outcomes.

import type { Catalogue } from '../../../../../contracts/api/backups/catalogue.ts';
import { retain } from '../../../../../contracts/api/backups/retention.ts';
import type { WorkResult } from '../../../../../contracts/wire/work-order.ts';
import { waitLong } from '../../../../engine/decide.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { showsAvailable } from '../../../../engine/phase.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { BackupStep } from '../../../../engine/step-sets.ts';
import type { DrillOutcome } from '../../../../engine/steps/backup.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import type { WorkerTask } from '../../../../model/record/worker.ts';
import { backupOperationOf, deferredOf } from '../../../1-cluster/operations/deferred.ts';
import type { QuorumView, Voter } from '../../../1-cluster/quorum/quorum-view.ts';
import { followWork, type WorkFailure } from '../../../1-cluster/worker/plan.ts';
import type { Choice } from './choice.ts';
import { chooseBackup, workOrderOf } from './choose.ts';
import { nextDrillAt } from './schedule.ts';
import { shippingMemberOf } from './turn.ts';

/** Seconds between checks of the worker, which also triggers the backup function when it reports. */
const recheckSeconds = 30;

/** Plans the drill that is in progress or due: a real restore that is compared with the live cluster. */
export function decideDrill(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
): Decision<BackupStep> | undefined {
  const { work, operation } = tenant;
  if (work?.purpose === 'drill') return followDrill(tenant, work, observation, now);
  const isRequested = backupOperationOf(tenant)?.kind === 'drill' && !hasDrillResult(tenant);
  if (isRequested && operation !== undefined) {
    return waitLong(
      'wait-for-operation',
      `the ${operation.kind} in progress takes precedence`,
      recheckSeconds,
    );
  }
  const { catalogue } = observation;
  if (work !== undefined || !isDrillDue(tenant, now) || catalogue === undefined) return undefined;
  return noteMissingSnapshot(tenant, catalogue, now) ?? beginDrill(tenant, catalogue, now, view);
}

function followDrill(
  tenant: TenantRecord,
  work: WorkerTask,
  observation: Observation,
  now: Date,
): Decision<BackupStep> {
  const { name } = work;
  const drill = tenant.backups?.drill;
  // The drill stores the name of its first worker. A later attempt has another name, but does the same drill.
  const isOfAnotherDrill = work.attempt === 1 && drill?.worker !== name;
  if (drill === undefined || isOfAnotherDrill)
    return step({ kind: 'end-work', name, reason: 'the drill is over' });
  const seen = followWork(tenant, observation, now);
  switch (seen.kind) {
    case 'decision':
      return seen.decision.kind === 'wait'
        ? waitLong(seen.decision.name, seen.decision.reason, recheckSeconds)
        : seen.decision;
    case 'done':
      return step({
        kind: 'note-drill',
        backupId: drill.backupId,
        outcome: outcomeOfResult(drill, seen.result),
      });
    case 'failed':
      return step({ kind: 'note-drill', backupId: drill.backupId, outcome: outcomeOfFailure(seen.failure) });
  }
}

/** Chooses the backup to restore and the witness. */
function beginDrill(
  tenant: TenantRecord,
  catalogue: Catalogue,
  now: Date,
  view: QuorumView,
): Decision<BackupStep> | undefined {
  const resumed = drillAwaitingHash(tenant, catalogue, now, view);
  const choice = resumed?.choice ?? chooseBackup({ kind: 'newest' }, catalogue);
  if (choice.kind === 'none') return failRequestedDrill(tenant, choice.problem);
  const { revision, full } = choice;
  if (full.incarnation !== tenant.incarnation.number) {
    return failRequestedDrill(tenant, 'this cluster has no full snapshot yet');
  }

  // A resumed drill ends before the newest delta on purpose.
  const gap = choice.gap ?? (resumed ? undefined : missingEnd(tenant, revision));
  if (gap !== undefined) {
    const missing = gap.from === gap.to ? `revision ${gap.from}` : `revisions ${gap.from} to ${gap.to}`;
    const problem = `no usable delta after it holds ${missing}, which had been stored`;
    return step({ kind: 'note-loss', backupId: full.backupId, problem });
  }

  const witness = resumed?.witness ?? witnessOf(tenant, view, full.member) ?? view.healthy[0];
  if (witness === undefined)
    return waitLong('wait-for-witness', 'no healthy member is available for comparison', 15);
  return step({
    kind: 'begin-drill',
    backupId: full.backupId,
    revision,
    witness: witness.name,
    zone: witness.zone,
    order: { ...workOrderOf(choice, tenant.cell, tenant.spec.version), until: { revision } },
  });
}

/**
 * A follower, and if possible not the member that took the snapshot, which would only confirm itself. After a failed drill
 * the members take turns, because the last witness may be the one that is wrong.
 */
function witnessOf({ backups }: TenantRecord, view: QuorumView, source: string) {
  const followers = view.healthy.filter((voter) => voter !== view.leader);
  const next = followers.filter(({ name }) => name !== backups?.failedDrill?.witness);
  return next.find(({ name }) => name !== source) ?? next[0] ?? followers[0];
}

/** A member that takes longer than this to hash a revision has lost the request or will never finish. */
const longestHashMs = 30 * 60_000;

/**
 * Hashing a large database takes longer than one reconcile. While a witness is at it, the drill stays with that witness
 * and that revision, because each newer revision would make it start again.
 */
function drillAwaitingHash(
  tenant: TenantRecord,
  catalogue: Catalogue,
  now: Date,
  view: QuorumView,
): { choice: Choice; witness: Voter } | undefined {
  const hashing = tenant.backups?.hashing;
  if (hashing === undefined || now.getTime() - Date.parse(hashing.since) > longestHashMs) return undefined;
  const witness = view.healthy.find(({ name }) => name === hashing.witness);
  if (witness === undefined) return undefined;
  const choice = chooseBackup({ kind: 'revision', revision: hashing.revision }, catalogue);
  return choice.kind === 'chosen' ? { choice, witness } : undefined;
}

/**
 * No drill is due during an operation or while a worker runs, because it would have to yield. A requested drill follows
 * right after.
 */
export const isDrillDue = (tenant: TenantRecord, now: Date): boolean => {
  const { operation, work } = tenant;
  if ((work ?? operation) !== undefined) return false;
  if (isDrillWanted(tenant)) return true;
  const at = nextDrillAt(tenant);
  return showsAvailable(tenant) && at !== undefined && at <= now;
};

/** The result of the drill that an operation has requested, once there is one. */
function requestedResultOf(tenant: TenantRecord) {
  const request = deferredOf(tenant, 'drill');
  const result = tenant.backups?.drillTold;
  return request !== undefined && result?.operationId === request.operationId ? result : undefined;
}

export const hasDrillResult = (tenant: TenantRecord): boolean => requestedResultOf(tenant) !== undefined;

/** Whether an operation has requested a drill and is still waiting for its result. */
export const isDrillWanted = (tenant: TenantRecord): boolean =>
  deferredOf(tenant, 'drill') !== undefined && !hasDrillResult(tenant);

/** Closes the operation that asked for a drill with the drill's result, once the worker has ended. */
export function endDrill(tenant: TenantRecord): Decision<BackupStep> | undefined {
  if (backupOperationOf(tenant)?.kind !== 'drill') return undefined;
  const result = requestedResultOf(tenant);
  if (result === undefined || tenant.work?.purpose === 'drill') return undefined;
  const { failed, message } = result;
  return step({ kind: 'close-operation', message, ...(failed && { failed }) });
}

function failRequestedDrill(tenant: TenantRecord, problem: string): Decision<BackupStep> | undefined {
  if (backupOperationOf(tenant)?.kind !== 'drill') return undefined;
  return step({ kind: 'close-operation', failed: true, message: `There is nothing to restore: ${problem}.` });
}

/**
 * A full snapshot that should be retained but is missing in the bucket. The listing shows that; a worker may not be
 * able to tell, because S3 answers 403 for a missing object without permission to list the whole bucket.
 */
function noteMissingSnapshot(
  tenant: TenantRecord,
  catalogue: Catalogue,
  now: Date,
): Decision<BackupStep> | undefined {
  const keysInBucket = new Set(catalogue.objects.map(({ key }) => key));
  const { keep } = retain(catalogue, tenant.spec, now);
  const gone = keep.backups.find(({ key, damaged }) => damaged === undefined && !keysInBucket.has(key));
  if (gone === undefined) return undefined;
  const { backupId, key } = gone;
  return step({ kind: 'note-loss', backupId, key, problem: 'its object is no longer in the bucket' });
}

/** Revisions that the shipping nanny has reported as stored, but that no delta holds. */
function missingEnd(tenant: TenantRecord, revision: number): { from: number; to: number } | undefined {
  const to = shippingMemberOf(tenant)?.shippedRevision ?? 0;
  return to > revision ? { from: revision + 1, to } : undefined;
}

type Drill = NonNullable<NonNullable<TenantRecord['backups']>['drill']>;

function outcomeOfResult(drill: Drill, result: WorkResult): DrillOutcome {
  const { revision, keys, hash, seconds } = result;
  if (revision === drill.revision && hash === drill.hash) {
    return { kind: 'proven', revision, keys, hash, seconds };
  }
  if (revision !== drill.revision) {
    return {
      kind: 'unusable',
      problem: `the restored data ends at revision ${revision} instead of ${drill.revision}`,
    };
  }
  const describe = (count: number | undefined, sum: number) =>
    `${count === undefined ? '' : `${count} ${count === 1 ? 'key' : 'keys'} and `}hash ${sum}`;
  const problem = `at revision ${revision}, the backup has ${describe(keys, hash)}, but member ${drill.witness} has ${describe(drill.keys, drill.hash)}`;
  return { kind: 'differs', problem };
}

function outcomeOfFailure({ code, problem, key }: WorkFailure): DrillOutcome {
  const isTransient = code === 'passing';
  // The outcome `failed` means that the drill was inconclusive, not that the backup is bad.
  if (isTransient) return { kind: 'failed', problem };
  if (code !== 'damaged') return { kind: 'unusable', problem };
  return { kind: 'damaged', problem, ...(key !== undefined && { key }) };
}
