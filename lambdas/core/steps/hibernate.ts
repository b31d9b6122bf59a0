import { fullPrefix } from '../../../contracts/backup/keys.ts';
import { bumpFor } from '../../../contracts/etcd/revisions.ts';
import type { Cell } from '../model/cell.ts';
import { withLeftDisks } from '../model/left-disks.ts';
import type { TenantRecord } from '../model/tenant.ts';
import { withBackoff, withoutBackoff } from '../plan/backoff.ts';
import { fencingOf, ownState } from '../plan/restore/source.ts';
import type { Ids, NannyClient, TenantStore } from '../ports.ts';
import { attempt, fenceOf, notYet } from './members.ts';
import type { Performers } from './perform.ts';

export interface HibernateDeps {
  readonly cell: Cell;
  readonly nannies: Pick<NannyClient, 'snapshot'>;
  readonly store: Pick<TenantStore, 'putBackup'>;
  readonly ids: Pick<Ids, 'ulid'>;
}

export function hibernatePerformers(deps: HibernateDeps) {
  return {
    async 'begin-hibernate'({ member }, { now }) {
      const backupId = deps.ids.ulid();
      const startedAt = now.toISOString();
      return {
        event: 'decided',
        message: `Hibernating the cluster; the leader ${member} will take the last snapshot.`,
        mutate: (tenant) => {
          const { operation, incarnation, status, hibernation } = tenant;
          if (operation?.kind !== 'hibernate' || hibernation?.operationId === operation.operationId) {
            return undefined;
          }
          const key = `${fullPrefix(tenant.cell, tenant.tenantId, incarnation.number)}${backupId}.snap`;
          const { operationId } = operation;
          return {
            ...tenant,
            hibernation: { operationId, incarnation: incarnation.number, member, backupId, key, startedAt },
            status: { phase: 'updating', conditions: status.conditions, since: startedAt },
          };
        },
      };
    },

    async 'save-last'({ member: name }, { tenant, now }) {
      const { hibernation } = tenant;
      const member = tenant.members[name];
      if (hibernation === undefined || member?.state !== 'voting') return notYet(`${name} is gone`);
      const { key, backupId, startedAt, incarnation } = hibernation;
      return attempt(async () => {
        const request = { bucket: deps.cell.backupBucket, key };
        const progress = await deps.nannies.snapshot({ tenant, ip: member.ip }, fenceOf(tenant), request);
        if (progress.state === 'running') {
          return notYet(
            `${name} is writing its snapshot to S3 (${Math.floor(progress.bytes / 2 ** 20)} MiB)`,
          );
        }
        if (progress.state === 'failed') {
          const failure = `The snapshot of ${name} failed: ${progress.problem}`;
          return {
            message: failure,
            failure,
            mutate: (stored: TenantRecord) => withBackoff(stored, failure, now),
          };
        }
        const { bytes, sha256, revision } = progress;
        const at = now.toISOString();
        await deps.store.putBackup({
          backupId,
          tenantId: tenant.tenantId,
          incarnation,
          key,
          sha256,
          bytes,
          revision,
          etcdVersion: member.made?.version ?? tenant.spec.version,
          member: name,
          reason: 'hibernate',
          startedAt,
          contentAt: progress.contentAt ?? startedAt,
          endedAt: at,
        });
        const source = { kind: 'backup' as const, key, sha256, bytes, revision };
        return {
          message: `Saved the last snapshot: revision ${revision}, ${bytes} bytes, ${key}.`,
          recordsWhatExists: true,
          mutate: (stored: TenantRecord) =>
            stored.hibernation?.key === key && stored.hibernation.source === undefined
              ? {
                  ...stored,
                  hibernation: {
                    ...stored.hibernation,
                    source: { ...source, bumpRevision: bumpFor(stored, revision), madeOf: ownState(stored) },
                  },
                }
              : undefined,
        };
      });
    },

    async hibernate({ operationId }, { now }) {
      return {
        event: 'decided',
        message: "All members have stopped; the tenant's name, settings and backups are kept.",
        mutate: (tenant) => {
          const fencing = fencingOf(tenant);
          if (fencing?.by !== 'hibernate' || tenant.operation?.operationId !== operationId) return undefined;
          const {
            hibernation: _h,
            replaceRequests: _r,
            unowned: _u,
            question: _q,
            sickSince: _s,
            ...rest
          } = withLeftDisks(tenant, now);
          const since = now.toISOString();
          return withoutBackoff({
            ...rest,
            members: {},
            highestRevision: Math.max(rest.highestRevision, fencing.source.revision),
            status: {
              phase: 'hibernated',
              since,
              source: fencing.source,
              conditions: [
                {
                  type: 'Ready',
                  status: 'False',
                  reason: 'Hibernated',
                  message: 'The tenant is hibernated: no member runs until it is woken up.',
                  since,
                },
              ],
            },
          });
        },
      };
    },
  } satisfies Performers;
}
