import type { Backup } from '../../../../../contracts/api/backups/backup.ts';
import type { TenantStore } from '../../../../engine/ports/tenant-store.ts';

export interface Damage {
  readonly tenantId: string;
  /** The damaged full snapshot, or the one that precedes the damaged delta. */
  readonly backupId: string;
  readonly key: string;
  readonly problem: string;
}

/** Records the damage in the manifest, once. The object is never restored again. */
export async function markDamaged(
  store: Pick<TenantStore, 'getBackup' | 'putBackup'>,
  { tenantId, backupId, key, problem }: Damage,
  now: Date,
): Promise<void> {
  // Reads one manifest by key. The create function, which records damage to a clone's source here, has no permission to
  // query.
  const backup = await store.getBackup(tenantId, backupId);
  const marked = backup && withDamage(backup, key, problem, now);
  if (marked !== undefined) await store.putBackup(marked);
}

/** For a backup whose bytes are intact: restores prefer other backups, but may still use this one. */
export async function markSuspect(
  store: Pick<TenantStore, 'getBackup' | 'putBackup'>,
  { tenantId, backupId, problem }: Omit<Damage, 'key'>,
  now: Date,
): Promise<void> {
  const backup = await store.getBackup(tenantId, backupId);
  if (backup === undefined || backup.doubted !== undefined) return;
  await store.putBackup({ ...backup, doubted: { at: now.toISOString(), problem } });
}

function withDamage(backup: Backup, key: string, problem: string, now: Date): Backup | undefined {
  const at = now.toISOString();
  if (key === backup.key) return backup.damaged ? undefined : { ...backup, damaged: { at, problem } };
  const known = backup.damagedSegments ?? [];
  return known.some((segment) => segment.key === key)
    ? undefined
    : { ...backup, damagedSegments: [...known, { key, at, problem }] };
}
