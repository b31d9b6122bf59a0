// Finds the snapshots in a tenant's part of the bucket that no manifest describes and nothing needs, so that they are
// deleted together with the expired backups.

import { type Catalogue, catalogueFrom } from '../../../../../contracts/api/backups/catalogue.ts';
import { memberOfFinalKey } from '../../../../../contracts/backup/final-snapshot.ts';
import {
  incarnationOfKey,
  readAuthorsKey,
  type StoredObject,
  tenantPrefix,
} from '../../../../../contracts/backup/keys.ts';
import { ulidMs } from '../../../../../contracts/lib/ulid.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';

/** Longer than any upload, restore or recovery can run without its object being named in the record. */
const graceMs = 24 * 60 * 60_000;

/** The name begins with the ULID of a backup, of a worker's order or of a recovery, which contains its time. */
const snapshotName = /\/(?:full|prepared)\/([0-9A-HJKMNP-TV-Z]{26})[^/]*\.(?:snap|receipt)$/;

/**
 * Snapshots that will never be restored: those that a worker or a survivor published for a finished restore, and full
 * snapshots whose nanny stopped between upload and manifest. Receipts and orphaned authors are included. Objects with unknown names are
 * never touched.
 */
export function leftoversOf(catalogue: Catalogue, tenant: TenantRecord, now: Date): StoredObject[] {
  const own = catalogueFrom(catalogue, catalogue.first ?? 1);
  const { backups, objects } = own;
  const inManifests = new Set(backups.map(({ key }) => key));
  const inRecord = keysInRecord(tenant);
  const snapshots = objects.filter(({ key }) => {
    const id = snapshotName.exec(key)?.[1];
    if (id === undefined || inManifests.has(key) || inRecord.has(key)) return false;
    // A member may upload a final snapshot when its task is stopped. While the member is still in the record, no recovery
    // has followed its stop, and that snapshot may hold the only copy of some writes.
    if ((memberOfFinalKey(key) ?? '') in tenant.members) return false;
    return now.getTime() - ulidMs(id) > graceMs;
  });
  return [...snapshots, ...orphanedAuthors(own, now.getTime() - graceMs)];
}

/**
 * Objects with the authors of deltas that are gone, from before a time. A delta is normally deleted together with its
 * authors, but not by an earlier release or by hand.
 */
export function orphanedAuthors({ objects, deltas }: Catalogue, beforeMs: number): StoredObject[] {
  return objects.filter(({ key }) => {
    const delta = readAuthorsKey(key);
    const [oldest] = deltas[incarnationOfKey(key) ?? 0] ?? [];
    return (
      delta !== undefined &&
      ulidMs(delta.id) < beforeMs &&
      (oldest === undefined || delta.first < oldest.first)
    );
  });
}

/** Every S3 key that occurs anywhere in the record, because work in progress needs its object. */
function keysInRecord(tenant: TenantRecord): Set<string> {
  const own = tenantPrefix(tenant.cell, tenant.tenantId);
  const found = new Set<string>();
  const collect = (value: unknown): void => {
    if (typeof value === 'string' && value.startsWith(own)) found.add(value);
    else if (typeof value === 'object' && value !== null)
      for (const part of Object.values(value)) collect(part);
  };
  // The record keeps `restore` after the restore has ended, but its objects are then no longer needed.
  const isRestoring = tenant.restore?.operationId === tenant.operation?.operationId;
  for (const [name, part] of Object.entries(tenant)) if (name !== 'restore' || isRestoring) collect(part);
  return found;
}
