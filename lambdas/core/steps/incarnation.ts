import { bumpFor } from '../../../contracts/etcd/revisions.ts';
import { plural } from '../lib/amounts.ts';
import { withDisksKept } from '../model/left-disks.ts';
import type { Member } from '../model/member.ts';
import { bootWhenComplete, leaving, membersOf, nextMembers } from '../model/members.ts';
import type { Remediation } from '../model/remediation.ts';
import type { Pin, RestoreSource } from '../model/restore.ts';
import type { TenantRecord } from '../model/tenant.ts';
import { statusOf } from '../observe/nanny-status.ts';
import { taskState } from '../observe/observation.ts';
import { withoutBackoff } from '../plan/backoff.ts';
import { markDamaged, markSuspect, withSuspectBackup } from '../plan/backup/damage.ts';
import { fencingOf } from '../plan/restore/source.ts';
import type { Clock, Ids, TenantStore } from '../ports.ts';
import { type ClaimDeps, claimIncarnation } from './claim-incarnation.ts';
import type { Performers } from './perform.ts';

export interface IncarnationDeps {
  readonly ids: Pick<Ids, 'clusterToken'>;
  readonly clock: Pick<Clock, 'now'>;
  readonly store: Pick<TenantStore, 'getOperation' | 'putOperation' | 'getBackup' | 'putBackup'>;
}

/** The steps to a new incarnation: keep the source that a worker has prepared, give up the old cluster, begin. */
export function incarnationPerformers(deps: IncarnationDeps) {
  return {
    async 'keep-prepared'({ operationId, result }, { now }) {
      const { revision, keys, hash, leases, replayed, lastSeenAt, seconds, output } = result;
      const at = now.toISOString();
      const sourceFor = (tenant: TenantRecord, { from, incarnation, bucket }: Pin): RestoreSource => ({
        kind: 'backup',
        ...output,
        revision,
        bumpRevision: bumpFor(tenant, revision),
        madeOf: { tenantId: from, incarnation, ...(bucket !== undefined && { bucket }) },
      });
      return {
        message: `Prepared: revision ${revision}, ${plural(keys, 'key')}, ${plural(replayed, 'revision')} replayed, ${output.bytes} bytes, in ${seconds} s.`,
        recordsWhatExists: true,
        mutate: (tenant) => {
          const { restore, remediation, incarnation } = tenant;
          if (restore?.operationId === operationId && restore.prepared === undefined) {
            const source = sourceFor(tenant, restore.pin);
            const seen = lastSeenAt === undefined ? {} : { lastSeenAt };
            const prepared = { at, source, keys, hash, leases, replayed, ...seen, seconds };
            // A clone has no cluster to replace. Its members start from this source.
            const begin =
              tenant.status.phase === 'creating' && incarnation.state === 'gathering'
                ? { incarnation: { ...incarnation, restore: source } }
                : {};
            return { ...tenant, ...begin, restore: { ...restore, prepared } };
          }
          const recovery = remediation?.recovery;
          if (remediation?.operationId !== operationId || !recovery?.pin || recovery.source) return undefined;
          const source = sourceFor(tenant, recovery.pin);
          return { ...tenant, remediation: { ...remediation, recovery: { ...recovery, source } } };
        },
      };
    },

    async 'begin-restore'({ operationId }, { tenant: known, observation, now }) {
      // The last revisions that are known of the members: what they write until they are stopped does not count as
      // lost.
      const seen = membersOf(known).map(
        ({ name }) => statusOf(name, known, observation)?.self?.revision ?? 0,
      );
      return {
        event: 'decided',
        message: 'The snapshot to restore is in S3. The cluster stops serving now.',
        mutate: (tenant) => {
          const { restore, operation } = tenant;
          if (operation?.operationId !== operationId || restore?.operationId !== operationId)
            return undefined;
          if (restore.prepared === undefined || restore.fencedAt !== undefined) return undefined;
          const since = now.toISOString();
          const { revision } = restore.prepared.source;
          return {
            ...tenant,
            restore: {
              ...restore,
              fencedAt: since,
              knownRevision: Math.max(restore.knownRevision, tenant.highestRevision, ...seen),
            },
            status: {
              phase: 'recovering',
              conditions: tenant.status.conditions,
              since,
              reason: `it is being restored to revision ${revision}`,
            },
          };
        },
      };
    },

    async 'note-failed'({ operationId, reason, damagedKey: key }, { tenant: { restore, tenantId }, now }) {
      const pin = restore?.operationId === operationId ? restore.pin : undefined;
      const damage =
        pin && pin.bucket === undefined && key !== undefined
          ? { tenantId: pin.from, backupId: pin.backupId, key }
          : undefined;
      if (damage) await markDamaged(deps.store, { ...damage, problem: reason }, now);
      return {
        message: `The restore has failed: ${reason}.`,
        mutate: (tenant) => {
          if (tenant.restore?.operationId !== operationId || tenant.restore.failed !== undefined)
            return undefined;
          const failed = { ...tenant, restore: { ...tenant.restore, failed: reason } };
          return damage?.tenantId === tenantId
            ? withSuspectBackup(failed, damage.backupId, reason, now)
            : failed;
        },
      };
    },

    async 'condemn-backup'({ backupId, key, problem }, { tenant: { tenantId }, now }) {
      if (key === undefined) await markSuspect(deps.store, { tenantId, backupId, problem }, now);
      else await markDamaged(deps.store, { tenantId, backupId, key, problem }, now);
      return {
        message:
          key === undefined
            ? `Backup ${backupId} is suspect (${problem}): the recovery prefers any other backup.`
            : `${key} is damaged (${problem}): the recovery chooses the best source without it.`,
        mutate: (tenant) => {
          const { remediation } = tenant;
          if (remediation?.recovery?.pin?.backupId !== backupId) return undefined;
          // An approval is for one loss only.
          const { recovery: _recovery, approved: _approved, ...rest } = remediation;
          return withoutBackoff({ ...tenant, remediation: rest });
        },
      };
    },

    async 'fail-create'({ reason }, { now }) {
      return {
        message: reason,
        mutate: (tenant) =>
          tenant.status.phase === 'creating'
            ? withoutBackoff({
                ...tenant,
                status: {
                  phase: 'failed',
                  conditions: tenant.status.conditions,
                  since: now.toISOString(),
                  reason,
                },
              })
            : undefined,
      };
    },
  } satisfies Performers;
}

/** Replaces a fenced cluster by the next incarnation. */
export function newIncarnationPerformers(deps: IncarnationDeps & ClaimDeps) {
  return {
    async 'new-incarnation'({ incarnation: number, source }, { tenant: known, observation, now }) {
      await claimIncarnation(deps, known);
      const token = deps.ids.clusterToken();
      const isLost = (member: Member): boolean =>
        ['stopped', 'stopping'].includes(taskState(member, observation, now));
      // A restore or a wake replaces everything that was broken: a repair that waited has nothing left to do.
      const overtaken = fencingOf(known)?.by === 'recover' ? undefined : known.remediation;
      if (overtaken !== undefined) await closeOvertaken(deps, known.tenantId, overtaken.operationId);
      return {
        event: 'decided',
        message: `The old cluster is fenced. Incarnation ${number + 1} begins from revision ${source.revision}; revisions continue from ${source.revision + source.bumpRevision}.`,
        mutate: (tenant) => {
          const { incarnation } = tenant;
          const fencing = fencingOf(tenant);
          if (incarnation.number !== number || incarnation.state !== 'formed') return undefined;
          if (fencing?.source.key !== source.key) return undefined;
          const { remediation, restore, ...stored } = withoutOldCluster(tenant, now);
          const at = now.toISOString();
          const next = nextMembers(tenant);
          const stay = next.filter((member) => !isLost(member)).slice(0, tenant.spec.members);
          const members = next.map((member) =>
            stay.includes(member) ? member : leaving(member, 'it is gone or no longer needed', at),
          );
          const begun = withoutBackoff({
            ...stored,
            members: Object.fromEntries(members.map((member) => [member.name, member])),
            incarnation: { state: 'gathering', number: number + 1, token, restore: source },
            ...(fencing.by === 'recover' && remediation && { remediation: withoutRecovery(remediation) }),
            ...(restore && { restore: fencing.by === 'restore' ? { ...restore, begunAt: at } : restore }),
            ...(fencing.by === 'wake' && {
              status: {
                phase: 'recovering' as const,
                conditions: tenant.status.conditions,
                since: at,
                reason: 'it is being woken up',
              },
            }),
          });
          return bootWhenComplete(begun, at);
        },
      };
    },
  } satisfies Performers;
}

/** Drops the state of the replaced cluster's members. Their disks are kept for several days. */
export function withoutOldCluster(tenant: TenantRecord, now: Date): TenantRecord {
  const { replaceRequests: _r, question: _q, ...rest } = tenant;
  return withDisksKept(rest, now);
}

export const withoutRecovery = ({
  operationId,
  kind,
  since,
  resumedAt,
  reason,
  zoneOut,
}: Remediation): Remediation => ({
  ...{ operationId, kind, since, reason },
  ...(resumedAt && { resumedAt }),
  ...(zoneOut && { zoneOut }),
});

/** The new cluster of a recovery serves, and the rest is an ordinary repair. Backups are taken again. */
export const asRecovered = (tenant: TenantRecord, now: Date): TenantRecord => ({
  ...tenant,
  status: {
    phase: 'degraded',
    conditions: tenant.status.conditions,
    since: now.toISOString(),
    reason: 'it has recovered from the loss of quorum and does not have all its members yet',
  },
});

async function closeOvertaken(deps: IncarnationDeps, tenantId: string, operationId: string): Promise<void> {
  const operation = await deps.store.getOperation(tenantId, operationId);
  if (operation === undefined || operation.endedAt !== undefined) return;
  const at = deps.clock.now().toISOString();
  const message = 'Superseded: the whole cluster is replaced by a new incarnation.';
  await deps.store.putOperation({ ...operation, state: 'failed', message, updatedAt: at, endedAt: at });
}
