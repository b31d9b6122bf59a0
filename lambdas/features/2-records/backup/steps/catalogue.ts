import type { Catalogue } from '../../../../../contracts/api/backups/catalogue.ts';
import {
  beforeDeltaOf,
  type DeltaRef,
  deltaPrefix,
  incarnationOfKey,
  readAuthorsKey,
  readDeltaName,
  type StoredObject,
  tenantPrefix,
} from '../../../../../contracts/backup/keys.ts';
import type { DeltaSpan } from '../../../../engine/observe/observation.ts';
import type { BackupObjects } from '../../../../engine/ports/buckets.ts';
import type { TenantStore } from '../../../../engine/ports/tenant-store.ts';
import { withSuspects } from '../plan/mismatch.ts';

export interface CatalogueDeps {
  readonly store: Pick<TenantStore, 'listBackups'>;
  readonly objects: Pick<BackupObjects, 'list'>;
}

/** One page of ListObjectsV2. */
export const limit = 1_000;

/**
 * The backups of a tenant, of all its incarnations; also when the tenant is gone. A tenant can have millions of deltas, so
 * only the oldest page of each incarnation is listed, and the spans that the caller needs. Manifests are read first: an
 * object is published before its manifest is written, so if the later listing lacks the object, it is lost.
 */
export async function readCatalogue(
  deps: CatalogueDeps,
  cell: string,
  tenantId: string,
  spansOf: (catalogue: Catalogue) => readonly DeltaSpan[] = () => [],
): Promise<Catalogue> {
  const backups = withSuspects(await deps.store.listBackups(tenantId));
  const { deltas, objects, cutAfter } = await listOldest(deps, cell, tenantId);
  const catalogue = { backups, deltas, objects, cutAfter };
  const more = new Map<string, DeltaRef>();
  for (const { incarnation, after, upTo } of spansOf(catalogue)) {
    const cut = cutAfter[incarnation];
    if (cut === undefined) continue;
    const prefix = deltaPrefix(cell, tenantId, incarnation);
    // The later of the two keys: the start of the span, or the end of the page that is listed already.
    const from = [beforeDeltaOf(prefix, after), cut].sort()[1]!;
    for (const delta of await listDeltas(deps.objects, prefix, from, upTo)) more.set(delta.key, delta);
  }
  for (const delta of [...more.values()].sort((a, b) => a.first - b.first)) {
    deltas[incarnationOfKey(delta.key)!]!.push(delta);
  }
  return catalogue;
}

/**
 * Lists a tenant's objects, but only the oldest page of each incarnation's deltas, and of the objects with their authors.
 * `cutAfter` says where the deltas ended.
 */
export async function listOldest(deps: Pick<CatalogueDeps, 'objects'>, cell: string, tenantId: string) {
  const objects: StoredObject[] = [];
  const deltas: Record<number, DeltaRef[]> = {};
  const cutAfter: Record<number, string> = {};
  for (let after = ''; ; ) {
    const page: StoredObject[] = await deps.objects.list(tenantPrefix(cell, tenantId), { after, limit });
    for (const object of page) {
      const [delta, incarnation] = [readDeltaName(object.key, object.bytes), incarnationOfKey(object.key)];
      if (delta === undefined || incarnation === undefined) {
        objects.push(object);
        continue;
      }
      deltas[incarnation] ??= [];
      deltas[incarnation].push(delta);
    }
    if (page.length < limit) break;
    const { key: last } = page.at(-1)!;
    if (readDeltaName(last, 0)) cutAfter[incarnationOfKey(last)!] = last;
    // If a full page ends among deltas or their authors, the rest of that folder is skipped. Their names begin with a
    // digit, and `:` sorts after all digits.
    after = (readDeltaName(last, 0) ?? readAuthorsKey(last)) ? last.replace(/[^/]*$/, ':') : last;
  }
  return { deltas, objects, cutAfter };
}

/** The deltas after a key, at least up to the one that holds revision `upTo` + 1. `isOver` is asked after each page. */
export async function listDeltas(
  objects: CatalogueDeps['objects'],
  prefix: string,
  from: string,
  upTo = Number.POSITIVE_INFINITY,
  isOver = (): boolean => false,
): Promise<DeltaRef[]> {
  const found: DeltaRef[] = [];
  for (let after = from; ; ) {
    const page = await objects.list(prefix, { after, limit });
    for (const { key, bytes } of page) {
      const delta = readDeltaName(key, bytes);
      if (delta !== undefined) found.push(delta);
    }
    if (isOver() || page.length < limit || (found.at(-1)?.first ?? 0) > upTo + 1) return found;
    after = page.at(-1)!.key;
  }
}
