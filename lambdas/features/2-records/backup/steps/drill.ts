// The steps of a *drill*, a test restore. A live member, the *witness*, hashes its keys at a revision. A *worker* task
// restores the backup up to that revision, and the two hashes are compared. The result goes into the tenant's record and
// the backup's manifest. If the backup has not passed, an operator is paged and a new full snapshot is taken.

import { StillRunningError } from '../../../../../contracts/lib/errors.ts';
import type { Log } from '../../../../../contracts/lib/log.ts';
import type { HashKvAnswer } from '../../../../../contracts/wire/admin.ts';
import type { StreamGap } from '../../../../../contracts/wire/stream-gap.ts';
import { dispatch } from '../../../../engine/dispatch.ts';
import { targetOf } from '../../../../engine/nanny-calls.ts';
import type { Dispatcher } from '../../../../engine/ports/dispatcher.ts';
import type { NannyClient } from '../../../../engine/ports/nanny.ts';
import type { TenantStore } from '../../../../engine/ports/tenant-store.ts';
import { type Handlers, notYet, perform } from '../../../../engine/step-handler.ts';
import type { DrillOutcome } from '../../../../engine/steps/backup.ts';
import type { Backups } from '../../../../model/record/backup.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { deferredOf } from '../../../1-cluster/operations/deferred.ts';
import { type WorkDeps, workHandlers } from '../../../1-cluster/worker/steps.ts';
import { withVerificationShown } from '../conditions.ts';
import { describeOutcome, withDrill, withLoss } from '../plan/drill-result.ts';
import { withoutMismatch } from '../plan/mismatch.ts';
import { withGaps } from '../plan/stream-progress.ts';
import { withBackups } from '../plan/turn.ts';
import { markDamaged } from './damage.ts';

export interface DrillDeps extends WorkDeps {
  readonly store: Pick<TenantStore, 'getBackup' | 'putBackup'>;
  readonly nannies: Pick<NannyClient, 'hashKv' | 'forgetHashes'>;
  readonly dispatcher: Pick<Dispatcher, 'enqueue'>;
  readonly log: Pick<Log, 'error'>;
}

export function drillHandlers(deps: DrillDeps) {
  const workers = workHandlers(deps);
  return {
    ...workers,

    /** Gets the witness's hash, and then orders the worker. */
    async 'begin-drill'({ backupId, revision, witness, zone, order }, context) {
      const { tenant, now } = context;
      const member = tenant.members[witness];
      if (member?.state !== 'voting') throw new Error(`${witness} is no longer a voter`);
      let live: HashKvAnswer;
      try {
        live = await deps.nannies.hashKv({ tenant, ip: member.ip }, revision);
      } catch (error) {
        if (!(error instanceof StillRunningError)) throw error;
        // The drill stays at this revision, because the member would restart its hash for each newer one.
        const hashing = { backupId, revision, witness, since: now.toISOString() };
        return {
          event: 'none',
          message: `${witness} is still computing the hash of revision ${revision}, which the drill has to match.`,
          mutate: (stored) =>
            stored.backups?.hashing?.revision === revision ? undefined : withBackups(stored, { hashing }),
        };
      }
      // A mismatch is checked by asking the witness again, and that answer must not come from its nanny's cache.
      await deps.nannies.forgetHashes({ tenant, ip: member.ip });
      // The hash covers the history since the last compaction, so the worker has to compact at the same revision.
      const compacted = live.compactRevision > 0 ? { compactRevision: live.compactRevision } : {};
      const ordered = await perform(
        workers,
        { kind: 'order-work', purpose: 'drill', zone, order: { ...order, ...compacted } },
        context,
      );
      return {
        event: 'none',
        message: `Drill: restoring backup ${backupId} and its deltas up to revision ${revision}.`,
        mutate: (stored) => {
          const next = ordered.mutate?.(stored);
          if (next?.work === undefined) return undefined;
          const { hash, keys } = live;
          const request = deferredOf(stored, 'drill');
          return withDrillBegun(next, {
            worker: next.work.name,
            backupId,
            revision,
            hash,
            ...(keys !== undefined && { keys }),
            witness,
            ...(request && { operationId: request.operationId }),
          });
        },
      };
    },

    /** Records the outcome that follows from the worker's report. */
    async 'note-drill'({ backupId, outcome: reported }, { tenant, now }) {
      const outcome = await withMismatchRechecked(reported, tenant);
      if (outcome === undefined) return notYet('the witness is computing its hash again');
      const { tenantId } = tenant;
      if (outcome.kind === 'proven') await markVerified(backupId, outcome, tenant, now);
      if (outcome.kind === 'damaged') {
        const { problem } = outcome;
        const key = outcome.key ?? restoredSnapshotOf(tenant);
        if (key) await markDamaged(deps.store, { tenantId, backupId, key, problem }, now);
      }
      if (outcome.kind === 'differs') await noteMismatch(backupId, outcome.problem, tenant, now);
      const message = describeOutcome(backupId, outcome);
      const isInconclusive = outcome.kind === 'failed';
      if (outcome.kind !== 'proven' && !isInconclusive) await pageAndQueueSnapshot(message, tenant, now);
      return {
        message,
        mutate: (stored) =>
          stored.backups?.drill?.backupId === backupId
            ? withVerificationShown(withDrill(stored, backupId, outcome, now), now)
            : undefined,
      };
    },

    /** Records a loss that the bucket's listing has shown: of the snapshot `key`, or without a key, of deltas after it. */
    async 'note-loss'({ backupId, key, problem }, { tenant, now }) {
      const { tenantId } = tenant;
      if (key !== undefined) await markDamaged(deps.store, { tenantId, backupId, key, problem }, now);
      const outcome = { kind: 'damaged', problem, ...(key && { key }) } as const;
      const message = describeOutcome(backupId, outcome);
      await pageAndQueueSnapshot(message, tenant, now);
      const areDeltasMissing = key === undefined;
      const gaps = areDeltasMissing ? await gapsAfterSnapshot(tenantId, backupId, now) : [];
      return {
        message,
        mutate: (stored) =>
          withVerificationShown(withLoss(withGaps(stored, gaps), backupId, outcome, now), now),
      };
    },
  } satisfies Handlers;

  /** The deltas are missing somewhere after this snapshot. The full snapshot that is taken now ends the gap. */
  async function gapsAfterSnapshot(tenantId: string, backupId: string, now: Date): Promise<StreamGap[]> {
    const snapshot = await deps.store.getBackup(tenantId, backupId);
    if (snapshot === undefined) return [];
    const { revision: afterRevision, contentAt: since } = snapshot;
    return [{ cause: 'missing', afterRevision, since, until: now.toISOString() }];
  }

  /**
   * Before a mismatch counts, the witness hashes the revision again. If it contradicts itself, the drill is inconclusive.
   * The mismatch stands if the witness can no longer compute that hash.
   * @returns undefined while the witness is computing
   */
  async function withMismatchRechecked(
    outcome: DrillOutcome,
    tenant: TenantRecord,
  ): Promise<DrillOutcome | undefined> {
    if (outcome.kind !== 'differs') return outcome;
    const { witness, revision, hash } = tenant.backups!.drill!;
    const target = targetOf(tenant, witness);
    if (target === undefined) return outcome;
    try {
      const again = await deps.nannies.hashKv(target, revision);
      const hasSameCompaction =
        Math.max(0, again.compactRevision) === (tenant.work?.order.compactRevision ?? 0);
      return hasSameCompaction && again.hash !== hash
        ? { kind: 'failed', problem: `${witness} has given two different hashes for revision ${revision}` }
        : outcome;
    } catch (error) {
      return error instanceof StillRunningError ? undefined : outcome;
    }
  }

  async function pageAndQueueSnapshot(message: string, tenant: TenantRecord, now: Date): Promise<void> {
    deps.log.error(message, { page: true, tenantId: tenant.tenantId });
    // This reconcile may end when it closes a requested drill, so another one is queued to take the snapshot.
    await dispatch(deps, tenant, now, { kind: 'wanted', controller: 'backup', seconds: 1 });
  }

  async function noteMismatch(
    backupId: string,
    problem: string,
    tenant: TenantRecord,
    now: Date,
  ): Promise<void> {
    const backup = await deps.store.getBackup(tenant.tenantId, backupId);
    const revision = tenant.backups?.drill?.revision;
    if (backup === undefined || backup.mismatch !== undefined || revision === undefined) return;
    await deps.store.putBackup({ ...backup, mismatch: { at: now.toISOString(), revision, problem } });
  }

  async function markVerified(
    backupId: string,
    { kind: _kind, ...proof }: Extract<DrillOutcome, { kind: 'proven' }>,
    { tenantId, backups }: TenantRecord,
    now: Date,
  ): Promise<void> {
    const witness = backups?.drill?.witness;
    const backup = await deps.store.getBackup(tenantId, backupId);
    if (backup)
      await deps.store.putBackup({
        ...withoutMismatch(backup),
        proof: { at: now.toISOString(), ...proof, ...(witness && { witness }) },
      });
  }
}

/** Records the drill in progress, and that the witness is no longer computing its hash. */
function withDrillBegun(tenant: TenantRecord, drill: NonNullable<Backups['drill']>): TenantRecord {
  const { hashing: _finished, ...backups } = tenant.backups ?? {};
  return withBackups({ ...tenant, backups }, { drill });
}

/** The key of the full snapshot that the drill's worker restores. */
function restoredSnapshotOf({ work }: TenantRecord): string | undefined {
  const source = work?.order.source;
  return source?.kind === 'full' ? source.key : undefined;
}
