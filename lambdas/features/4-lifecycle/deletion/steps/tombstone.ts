// A deleted tenant leaves a tombstone: a small record that keeps its backups restorable for five weeks. This file
// builds the tombstone, and deletes the backups after that time. A name can be reused, so several deleted tenants and a
// current one may share a name. Their backups are told apart by their incarnation numbers.

import type { Catalogue } from '../../../../../contracts/api/backups/catalogue.ts';
import { isKeptAt } from '../../../../../contracts/api/backups/kept-at.ts';
import { backupsOfDeletedMs } from '../../../../../contracts/api/backups/retention.ts';
import { successorOf } from '../../../../../contracts/api/migration/departure.ts';
import { readAuthorsKey, withAuthors } from '../../../../../contracts/backup/keys.ts';
import type { Log } from '../../../../../contracts/lib/log.ts';
import { dayMs } from '../../../../../contracts/lib/time-units.ts';
import type { BackupObjects, Descriptors } from '../../../../engine/ports/buckets.ts';
import type { Clock } from '../../../../engine/ports/clock.ts';
import type { TenantStore } from '../../../../engine/ports/tenant-store.ts';
import type { Cell } from '../../../../model/cell.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { type Tombstone, tombstoneSchema } from '../../../../model/tombstone.ts';
import { mayClear, whyKept } from '../../../../safety/backup.ts';
import { before, reachOf } from '../../../2-records/backup/catalogue/own.ts';
import { readCatalogue } from '../../../2-records/backup/steps/catalogue.ts';

/** Written before a deleted tenant's record is removed, so that the sweep still finds the backups after a crash. */
export const tombstoneOf = (
  tenant: Pick<
    TenantRecord,
    | 'tenantId'
    | 'cell'
    | 'spec'
    | 'id'
    | 'createdAt'
    | 'incarnation'
    | 'firstIncarnation'
    | 'continues'
    | 'departure'
    | 'users'
  >,
  now: Date,
): Tombstone =>
  tombstoneSchema.parse({
    tenantId: tenant.tenantId,
    cell: tenant.cell,
    spec: tenant.spec,
    ...(tenant.users && { users: tenant.users }),
    id: tenant.id,
    incarnations: { first: reachOf(tenant), last: tenant.incarnation.number },
    ...(successorOf(tenant) && { movedTo: successorOf(tenant) }),
    deletedAt: now.toISOString(),
    nextCheckAt: new Date(now.getTime() + backupsOfDeletedMs).toISOString(),
  });

export interface TombstoneDeps {
  readonly cell: Pick<Cell, 'id'>;
  readonly store: Pick<
    TenantStore,
    'get' | 'listTombstones' | 'putTombstone' | 'removeTombstone' | 'listBackups' | 'removeBackup'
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
 * state. Each round clears one deleted tenant, the oldest first. Kept snapshots stay, and their tombstone with them.
 */
export async function clearTombstone(
  deps: TombstoneDeps,
  tenantId: string,
): Promise<'no-grave' | 'not-due' | 'kept' | 'more' | 'cleared'> {
  const { store, clock, log } = deps;
  const tombstones = await store.listTombstones(tenantId);
  const inThisCell = tombstones.filter(({ cell }) => cell === deps.cell.id);
  const isDue = ({ nextCheckAt }: Tombstone) => Date.parse(nextCheckAt) <= clock.now().getTime();
  // The list is sorted newest first, so this picks the oldest tombstone that is due, or else the oldest one.
  const tombstone = inThisCell.findLast(isDue) ?? inThisCell.at(-1) ?? tombstones.at(-1);
  if (tombstone === undefined) return 'no-grave';
  const laterTombstones = tombstones.slice(0, tombstones.indexOf(tombstone));
  if (!isDue(tombstone) && (await store.get(tenantId)) !== undefined) return 'not-due';
  const all = await readCatalogue(deps, tombstone.cell, tenantId);
  // Read after the catalogue, so that backups of a tenant created meanwhile are not mistaken for the deleted tenant's.
  const tenant = await store.get(tenantId);
  if (tenant !== undefined && (tenant.firstIncarnation ?? 1) === 1) {
    // The tenant is of an older release, which did not keep incarnations apart: its own retention covers all backups.
    await store.removeTombstone(tombstone);
    return 'kept';
  }
  const refusal = mayClear(tombstone, tenant, deps.cell.id, clock.now());
  if (refusal !== undefined) {
    log.warn(`Backups of ${tenantId} are kept: ${refusal}`, { tenantId, rule: 'S7' });
    return 'kept';
  }
  // Every later tenant of the name keeps its backups. If the next one began with incarnation 4, only 1 to 3 are
  // deleted.
  const laterStarts = [
    tenant?.firstIncarnation,
    ...laterTombstones.map(({ incarnations }) => incarnations?.first ?? 1),
  ];
  const knownStarts = laterStarts.filter((first) => first !== undefined);
  const expired =
    knownStarts.length === 0 ? all : before(all, { firstIncarnation: Math.min(...knownStarts) });
  return removeBackups(deps, tombstone, expired, all);
}

async function removeBackups(deps: TombstoneDeps, tombstone: Tombstone, expired: Catalogue, all: Catalogue) {
  const { store, objects, log } = deps;
  const [{ tenantId }, now] = [tombstone, deps.clock.now()];
  const keptSnapshots = expired.backups.filter((backup) => isKeptAt(backup, now));
  const backupIds = expired.backups
    .filter((backup) => !keptSnapshots.includes(backup))
    .map(({ backupId }) => backupId);
  const keys = [...expired.objects, ...Object.values(expired.deltas).flat()]
    .map(({ key }) => key)
    .filter((key) => !keptSnapshots.some((backup) => backup.key === key));
  // The listing takes time, so the rule gets the manifests as they are now.
  const refusal = whyKept(await store.listBackups(tenantId), { backupIds, keys }, now);
  if (refusal !== undefined) {
    log.warn(`Backups of ${tenantId} are kept: ${refusal}`, { tenantId, rule: 'S7' });
    return 'kept';
  }
  await objects.remove(withAuthors(keys.slice(0, keysAtOnce)));
  // A long listing of deltas is cut short, so there may be more deltas than were just removed.
  const hasUnlisted = Object.keys(expired.deltas).some((incarnation) => incarnation in (all.cutAfter ?? {}));
  // So is a listing of their authors.
  if (keys.length > keysAtOnce || hasUnlisted || keys.some(readAuthorsKey)) return 'more';
  if (tombstone.id !== undefined) await deps.descriptors.removeClaims({ tenantId, id: tombstone.id });
  for (const backupId of backupIds) await store.removeBackup(tenantId, backupId);
  // A user has asked to keep these snapshots until a date, so the tombstone stays and is checked again in a day.
  if (keptSnapshots.length > 0) {
    await store.putTombstone({ ...tombstone, nextCheckAt: new Date(now.getTime() + dayMs).toISOString() });
    return 'kept';
  }
  await store.removeTombstone(tombstone);
  const since = `${Math.floor((now.getTime() - Date.parse(tombstone.deletedAt)) / dayMs)} days after its deletion`;
  log.info(`Backups of ${tenantId} are deleted, ${since}: ${keys.length} objects.`, { tenantId });
  return 'cleared';
}
