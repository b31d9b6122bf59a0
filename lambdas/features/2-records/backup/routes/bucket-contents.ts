// Checks a tenant's backups against a listing of the bucket, so that the API does not offer a restore whose objects are
// gone.

import type { Backup } from '../../../../../contracts/api/backups/backup.ts';
import { beforeDeltaOf, deltaPrefix } from '../../../../../contracts/backup/keys.ts';
import { messageOf } from '../../../../../contracts/lib/errors.ts';
import type { ApiDeps } from '../../../../api-kit/deps.ts';
import { cellOf } from '../../../../api-kit/tenant-access.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { type ListedDeltas, nothingListed } from '../plan/restorable.ts';
import { listDeltas, listOldest, limit as pageSize } from '../steps/catalogue.ts';

export interface BucketContents extends ListedDeltas {
  /** The manifests. Those whose object is not in the bucket are marked as damaged. */
  readonly backups: Backup[];
  /** The part that could not be compared with the bucket, and why. */
  readonly unchecked?: string;
}

type Owner = Pick<TenantRecord, 'tenantId' | 'cell'>;

/** The default window has up to 21,600 deltas: one every 5 s, for 24 hours and the 6 hours between prunings. */
const mostPages = 24;
/** The response must be sent within the function's 15 s timeout. */
const listingMs = 4_000;

/**
 * Compares manifests with the bucket. Read them first: an object is published before its manifest is written.
 * @param tenant undefined if it is deleted
 */
export async function readBucket(
  deps: ApiDeps,
  owner: Owner,
  tenant: TenantRecord | undefined,
  manifests: readonly Backup[],
): Promise<BucketContents> {
  try {
    return await compare(deps, owner, tenant?.incarnation.number, manifests);
  } catch (error) {
    deps.log.warn('The backups could not be listed', { tenantId: owner.tenantId, error });
    const unchecked = `The bucket cannot be listed (${messageOf(error)}), so objects may be missing.`;
    return { backups: [...manifests], ...nothingListed(tenant), unchecked };
  }
}

async function compare(
  deps: ApiDeps,
  owner: Owner,
  incarnation: number | undefined,
  manifests: readonly Backup[],
): Promise<BucketContents> {
  const [{ cell, tenantId }, began] = [owner, deps.clock.now()];
  const objects = deps.objectsOf(cellOf(deps, owner));
  const oldest = await listOldest({ objects }, cell, tenantId);
  const keysInBucket = new Set(oldest.objects.map(({ key }) => key));
  const gone = { at: began.toISOString(), problem: 'its object is no longer in the bucket' };
  const backups = manifests.map((backup) =>
    keysInBucket.has(backup.key) ? backup : { damaged: gone, ...backup },
  );
  if (incarnation === undefined) return { backups, deltas: [] };
  const [deltas, endOfFirstPage] = [oldest.deltas[incarnation] ?? [], oldest.cutAfter[incarnation]];
  // All deltas were on the first page.
  if (endOfFirstPage === undefined) return { backups, deltas };

  const prefix = deltaPrefix(cell, tenantId, incarnation);
  const usable = backups.filter(
    (backup) => backup.incarnation === incarnation && backup.damaged === undefined,
  );
  if (usable.length === 0) return { backups, deltas };
  // The deltas after the newest snapshot are always listed. Those between the first page and that snapshot (`older`) are
  // listed as far as the limits allow. Keys sort by revision.
  const newest = Math.max(...usable.map(({ revision }) => revision));
  const startOfNewest = beforeDeltaOf(prefix, newest);
  let pages = 0;
  const isOver = () => ++pages >= mostPages || deps.clock.now().getTime() - began.getTime() > listingMs;
  const older =
    endOfFirstPage < startOfNewest ? await listDeltas(objects, prefix, endOfFirstPage, newest, isOver) : [];
  const { key, last } = older.at(-1) ?? deltas.at(-1)!;
  // The last listing begins at the later of the two keys, so that no delta is listed twice.
  const all = [...deltas, ...older, ...(await listDeltas(objects, prefix, [key, startOfNewest].sort()[1]!))];
  // If every page of `older` was full and they end before the newest snapshot, a limit has stopped the listing.
  const isCutShort = key < startOfNewest && older.length === pages * pageSize;
  if (!isCutShort) return { backups, deltas: all };
  const unchecked = `There are too many deltas to list: those of revisions ${last + 1} to ${newest} were not checked.`;
  return { backups, deltas: all, unlisted: { first: last + 1, last: newest }, unchecked };
}
