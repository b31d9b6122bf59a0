import type { Log } from '../../../contracts/lib/log.ts';
import type { Cell } from '../../model/cell.ts';
import type { TenantRecord } from '../../model/tenant.ts';
import { idOf } from '../../model/tenant-identity.ts';
import type { BackupObjects, Clock, Descriptors, TenantStore } from '../../ports/index.ts';
import { mayClear } from '../../safety/backup.ts';
import { before, reachOf } from '../backup/catalogue/own.ts';
import { readCatalogue } from '../backup/steps/catalogue.ts';
import { backupsOfDeletedMs, dayMs, type Tombstone, tombstoneSchema } from '../backup/tombstone.ts';

/** Written before a deleted tenant's record is removed, so that the sweep still finds the backups after a crash. */
export const tombstoneOf = (
  tenant: Pick<
    TenantRecord,
    'tenantId' | 'cell' | 'spec' | 'id' | 'createdAt' | 'incarnation' | 'firstIncarnation' | 'continues'
  >,
  now: Date,
): Tombstone =>
  tombstoneSchema.parse({
    tenantId: tenant.tenantId,
    cell: tenant.cell,
    spec: tenant.spec,
    id: idOf(tenant),
    incarnations: { first: reachOf(tenant), last: tenant.incarnation.number },
    deletedAt: now.toISOString(),
    nextCheckAt: new Date(now.getTime() + backupsOfDeletedMs).toISOString(),
  });

export interface TombstoneDeps {
  readonly cell: Pick<Cell, 'id'>;
  readonly store: Pick<
    TenantStore,
    'get' | 'listTombstones' | 'removeTombstone' | 'listBackups' | 'removeBackup'
  >;
  readonly objects: Pick<BackupObjects, 'list' | 'remove'>;
  readonly descriptors: Pick<Descriptors, 'removeClaims'>;
  readonly clock: Pick<Clock, 'now'>;
  readonly log: Pick<Log, 'info' | 'warn'>;
}

/** S3 deletes 1,000 objects per request, and a reconcile has only seconds. The next round removes the rest. */
const keysAtOnce = 5_000;

/**
 * Deletes the backups of a tenant that was deleted five weeks ago: objects and claims first, then manifests, then the tombstone.
 * After a crash the next round continues. Later tenants with the same name keep their own backups and their initial
 * state. Each round clears one deleted tenant, the oldest first.
 */
export async function clearTombstone(
  deps: TombstoneDeps,
  tenantId: string,
): Promise<'no-grave' | 'not-due' | 'kept' | 'more' | 'cleared'> {
  const { store, objects, clock, log } = deps;
  const tombstones = await store.listTombstones(tenantId);
  const tombstone = tombstones.findLast(({ cell }) => cell === deps.cell.id) ?? tombstones.at(-1);
  if (tombstone === undefined) return 'no-grave';
  const later = tombstones.slice(0, tombstones.indexOf(tombstone));
  const isDue = Date.parse(tombstone.nextCheckAt) <= clock.now().getTime();
  if (!isDue && (await store.get(tenantId)) !== undefined) return 'not-due';
  const all = await readCatalogue(deps, tombstone.cell, tenantId);
  // Read after the catalogue, so that backups of a tenant created meanwhile are not mistaken for the deleted tenant's.
  const tenant = await store.get(tenantId);
  if (tenant !== undefined && (tenant.firstIncarnation ?? 1) === 1) {
    // The tenant is of an older release, which did not keep incarnations apart: its own retention covers all backups.
    await store.removeTombstone(tombstone);
    return 'kept';
  }
  const why = mayClear(tombstone, tenant, deps.cell.id, clock.now());
  if (why !== undefined) {
    log.warn(`Backups of ${tenantId} are kept: ${why}`, { tenantId, rule: 'S7' });
    return 'kept';
  }
  const others = [tenant?.firstIncarnation, ...later.map(({ incarnations }) => incarnations?.first ?? 1)];
  const kept = others.filter((first) => first !== undefined);
  const gone = kept.length === 0 ? all : before(all, { firstIncarnation: Math.min(...kept) });
  const keys = [...gone.objects, ...Object.values(gone.deltas).flat()].map(({ key }) => key);
  await objects.remove(keys.slice(0, keysAtOnce));
  const hasUnlisted = Object.keys(gone.deltas).some((incarnation) => incarnation in (all.cutAfter ?? {}));
  if (keys.length > keysAtOnce || hasUnlisted) return 'more';
  if (tombstone.id !== undefined) await deps.descriptors.removeClaims({ tenantId, id: tombstone.id });
  for (const { backupId } of gone.backups) await store.removeBackup(tenantId, backupId);
  await store.removeTombstone(tombstone);
  const since = `${backupsOfDeletedMs / dayMs} days after its deletion`;
  log.info(`Backups of ${tenantId} are deleted, ${since}: ${keys.length} objects.`, { tenantId });
  return 'cleared';
}
