import { describeBytes, plural } from '../../../../../contracts/api/amounts.ts';
import type { Backup } from '../../../../../contracts/api/backups/backup.ts';
import { describeTransfer } from '../../../../../contracts/api/transfer.ts';
import { fullPrefix, readDeltaName, withAuthors } from '../../../../../contracts/backup/keys.ts';
import { receiptKey } from '../../../../../contracts/backup/receipt.ts';
import { dispatch } from '../../../../engine/dispatch.ts';
import { targetOf } from '../../../../engine/nanny-calls.ts';
import { statusOf } from '../../../../engine/observe/nanny-status.ts';
import type { BackupObjects } from '../../../../engine/ports/buckets.ts';
import type { Clock, Ids } from '../../../../engine/ports/clock.ts';
import type { Dispatcher } from '../../../../engine/ports/dispatcher.ts';
import type { NannyClient } from '../../../../engine/ports/nanny.ts';
import type { TenantStore } from '../../../../engine/ports/tenant-store.ts';
import { type Handlers, notYet } from '../../../../engine/step-handler.ts';
import type { Cell } from '../../../../model/cell.ts';
import { withMessage } from '../../../../model/record/engine.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { runningOf, withBackups, withoutTrouble } from '../plan/turn.ts';
import { observedUsers, usersStateOf } from '../plan/users.ts';
import { streamHandlers } from './stream.ts';

/** Requests a full snapshot that an operation waits for. Every function with such operations has this step. */
export function wantBackupHandlers(deps: { readonly dispatcher: Pick<Dispatcher, 'enqueue'> }) {
  return {
    async 'want-backup'({ reason, operationId }, { tenant: known, now }) {
      // Sent before the record is saved, and delayed so that the backup function finds the request. The sweep would be
      // slower.
      await dispatch(deps, known, now, { kind: 'wanted', controller: 'backup', seconds: 1 });
      return {
        event: 'none',
        message: 'A full snapshot was requested.',
        mutate: (tenant) =>
          tenant.backups?.wanted?.operationId === operationId
            ? undefined
            : withBackups(tenant, { wanted: { reason, since: now.toISOString(), operationId } }),
      };
    },
  } satisfies Handlers;
}

/**
 * Triggers the backup function again after a message to it was lost. The message is sent before the record is saved, so
 * that the record never refers to a message that was not sent.
 */
export function callForBackupHandlers(deps: { readonly dispatcher: Pick<Dispatcher, 'enqueue'> }) {
  return {
    async 'call-for-backup'(_step, { tenant: known, now }) {
      await dispatch(deps, known, now, { kind: 'wanted', controller: 'backup' });
      return {
        event: 'none',
        message: 'The backup was requested again.',
        mutate: (tenant) => withMessage(tenant, 'backup', now),
      };
    },
  } satisfies Handlers;
}

export interface BackupDeps {
  readonly cell: Cell;
  readonly store: Pick<TenantStore, 'putBackup' | 'removeBackup'>;
  readonly objects: Pick<BackupObjects, 'remove'>;
  readonly nannies: Pick<NannyClient, 'snapshot' | 'backup'>;
  readonly dispatcher: Pick<Dispatcher, 'enqueue'>;
  readonly clock: Clock;
  readonly ids: Pick<Ids, 'ulid'>;
}

/** The backup steps. Each is recorded before or while a nanny is called, and is idempotent by its key. */
export function backupHandlers(deps: BackupDeps) {
  const { cell, nannies } = deps;
  return {
    ...wantBackupHandlers(deps),
    ...streamHandlers(deps),

    /** Only records the snapshot. The member is called in the next step, `follow-backup`. */
    async 'begin-backup'({ member, reason }, { tenant: known, observation, now }) {
      const backupId = deps.ids.ulid();
      const users = observedUsers(known, observation);
      return {
        event: 'none',
        message: `Requested a full snapshot from ${member}.`,
        mutate: (tenant) => {
          if (runningOf(tenant) !== undefined) return undefined;
          const operationId = tenant.backups?.wanted?.operationId;
          const { number: incarnation } = tenant.incarnation;
          const key = `${fullPrefix(tenant.cell, tenant.tenantId, incarnation)}${backupId}.snap`;
          const begun = { backupId, key, incarnation, member, reason, startedAt: now.toISOString() };
          const running = { ...begun, ...(operationId && { operationId }), ...users };
          return withBackups(tenant, { running });
        },
      };
    },

    /** Starts the upload or asks for its progress, and writes the manifest once it is complete. */
    async 'follow-backup'({ backupId }, { tenant, observation, now }) {
      const running = runningOf(tenant);
      const target = running && targetOf(tenant, running.member);
      if (running?.backupId !== backupId || target === undefined)
        return notYet('another snapshot is in progress');
      const { key, member, reason } = running;
      const request = { bucket: cell.backupBucket, key };
      const progress = await nannies.snapshot(target, tenant.fence, request);
      const tookMs = now.getTime() - Date.parse(running.startedAt);
      if (progress.state === 'running') {
        return notYet(
          `${member} is uploading the snapshot to S3: ${describeTransfer(progress.bytes, progress.totalBytes, tookMs)}`,
        );
      }
      if (progress.state === 'failed') throw new Error(`${member}: ${progress.problem}`);
      const { bytes, sha256, revision } = progress;
      const contentAt = progress.contentAt ?? running.startedAt;
      const endedAt = now.toISOString();
      const etcdVersion =
        statusOf(member, tenant, observation)?.self?.version ?? tenant.members[member]?.made?.version;
      const backup: Backup = {
        backupId,
        tenantId: tenant.tenantId,
        incarnation: running.incarnation,
        key,
        sha256,
        bytes,
        revision,
        etcdVersion: etcdVersion ?? tenant.spec.version,
        member,
        reason,
        startedAt: running.startedAt,
        contentAt,
        endedAt,
        ...retentionMarks(tenant, running.operationId, now),
      };
      await deps.store.putBackup(backup);
      // The manifest replaces the receipt. One that stays is removed with the other leftovers a day later.
      await deps.objects.remove([receiptKey(backup)]).catch(() => undefined);
      await announceBackup(deps, tenant, running.operationId, now);
      return {
        message: `Backup ${backupId} (${reason}): revision ${revision}, ${describeBytes(bytes)} in ${seconds(tookMs)}, by ${member}.`,
        mutate: (stored) => {
          if (runningOf(stored)?.backupId !== backupId) return undefined;
          const { running: _running, wanted, ...rest } = withoutTrouble(stored.backups!);
          // A request that arrived after this snapshot had begun needs another snapshot.
          const isWantedAgain =
            wanted !== undefined && Date.parse(wanted.since) > Date.parse(running.startedAt);
          const { operationId, incarnation, startedAt } = running;
          return {
            ...stored,
            backups: {
              ...rest,
              ...(isWantedAgain && { wanted }),
              ...(operationId && { taken: { operationId, backupId } }),
              last: {
                backupId,
                incarnation,
                revision,
                bytes,
                reason,
                startedAt,
                contentAt,
                endedAt,
                ...usersStateOf(running),
              },
            },
          };
        },
      };
    },

    async 'abandon-backup'({ backupId, reason }) {
      return {
        message: `Backup ${backupId} was abandoned: ${reason}. Another one will be taken.`,
        mutate: (tenant) => {
          if (tenant.backups?.running?.backupId !== backupId) return undefined;
          const { running: _running, ...backups } = withoutTrouble(tenant.backups);
          return { ...tenant, backups };
        },
      };
    },

    async 'stop-shipping'({ member }, { tenant }) {
      const target = targetOf(tenant, member);
      if (target === undefined) return notYet(`${member} is no longer a voter`);
      await nannies.backup(target, tenant.fence, { ship: false });
      return { message: `${member} stopped shipping changes: another member has taken over.` };
    },

    async 'prune-backups'({ backupIds, keys, whole }, { tenant, now }) {
      const own = `${tenant.cell}/${tenant.tenantId}/`;
      const foreign = keys.find((key) => !key.startsWith(own));
      if (foreign !== undefined) throw new Error(`${foreign} is not below ${own}`);
      await deps.objects.remove(withAuthors(keys));
      for (const backupId of backupIds) await deps.store.removeBackup(tenant.tenantId, backupId);
      const isDelta = (key: string): boolean => readDeltaName(key, 0) !== undefined;
      const deltas = keys.filter(isDelta).length;
      const leftovers = keys.length - backupIds.length - deltas;
      const more = leftovers > 0 ? `, and ${leftovers} other objects that are no longer needed` : '';
      return {
        event: keys.length > 0 ? 'done' : 'none',
        message: `Retention: deleted ${plural(backupIds.length, 'full snapshot')} and ${plural(deltas, 'delta')}${more}.`,
        ...(whole && { mutate: (stored) => withBackups(stored, { prunedAt: now.toISOString() }) }),
      };
    },
  } satisfies Handlers;
}

/**
 * The fields of the manifest that depend on the operation for which the snapshot was taken, and that affect its
 * retention.
 */
function retentionMarks(
  { backups, operation }: TenantRecord,
  operationId: string | undefined,
  now: Date,
): Partial<Backup> {
  if (operation?.kind === 'hibernate' && operation.operationId === operationId)
    return { beforeHibernation: true };
  if (backups?.keep === undefined || backups.keep.operationId !== operationId) return {};
  const { name, seconds } = backups.keep;
  return {
    kept: {
      ...(name && { name }),
      at: now.toISOString(),
      until: new Date(now.getTime() + seconds * 1000).toISOString(),
    },
  };
}

/** Queues the reconciles that wait for a full snapshot. */
async function announceBackup(
  deps: BackupDeps,
  tenant: TenantRecord,
  operationId: string | undefined,
  now: Date,
): Promise<void> {
  if (operationId !== undefined && operationId === tenant.operation?.operationId) {
    await dispatch(deps, tenant, now, { kind: 'changed', seconds: 1 });
  }
  // The sweep brings the condition `BackupFresh` up to date at once.
  if (!isFresh(tenant))
    await dispatch(deps, tenant, now, { kind: 'wanted', controller: 'sweep', seconds: 1 });
}

const isFresh = ({ status }: TenantRecord): boolean =>
  status.conditions.some((entry) => entry.type === 'BackupFresh' && entry.status === 'True');

const seconds = (ms: number): string => `${Math.max(0, ms / 1_000).toFixed(1)} s`;
