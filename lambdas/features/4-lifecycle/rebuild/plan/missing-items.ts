// Finds the items besides the tenant's record that the table has lost: backup manifests, client certificates and the
// tombstones of deleted tenants. They come from the *descriptor*, a copy of the tenant's items in the backup bucket.

import { type Backup, withLaterKeep } from '../../../../../contracts/api/backups/backup.ts';
import type { Catalogue } from '../../../../../contracts/api/backups/catalogue.ts';
import type { ClientRecord } from '../../../../model/record/certificates.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import type { Tombstone } from '../../../../model/tombstone.ts';
import type { Descriptor } from '../../../2-records/backup/descriptor.ts';
import { unregisteredBackups } from '../../../2-records/backup/plan/unregistered.ts';

/** A tenant's items in the table. */
export interface TableItems {
  readonly tenant: TenantRecord | undefined;
  readonly tombstones: readonly Tombstone[];
  readonly backups: readonly Backup[];
  readonly clients: readonly ClientRecord[];
}

export type Items = Omit<TableItems, 'tenant'>;

/**
 * @param base the newer of the table's and the descriptor's record
 * @param objects the snapshots and receipts in the bucket
 */
export function missingItems(
  table: TableItems,
  descriptor: Descriptor | undefined,
  base: TenantRecord | undefined,
  objects: Catalogue['objects'],
  now: Date,
): Items {
  const { tombstones = [], backups = [], clients = [] } = descriptor ?? {};
  const isTableOutdated = base !== table.tenant;

  // A snapshot that is newer than both lists of manifests is known only by its receipt in the bucket.
  const known = { backups: [...table.backups, ...backups], objects, deltas: {} };
  // If the table is current, its upload in progress registers itself.
  const uploadingKey = isTableOutdated ? undefined : base?.backups?.running?.key;
  const fromReceipts = base ? unregisteredBackups(known, base).filter(({ key }) => key !== uploadingKey) : [];

  const isStored = ({ deletedAt }: Tombstone) => table.tombstones.some((own) => own.deletedAt === deletedAt);
  // A tombstone that is due and has no backups left may have been removed on purpose.
  const isStillNeeded = ({ nextCheckAt }: Tombstone) =>
    Date.parse(nextCheckAt) > now.getTime() || objects.length > 0;
  const storedSerials = new Set(table.clients.map(({ serialNumber }) => serialNumber));
  return {
    tombstones: tombstones.filter((tombstone) => !isStored(tombstone) && isStillNeeded(tombstone)),
    backups: [...manifestsToStore(backups, table, objects, isTableOutdated), ...fromReceipts],
    clients: clients.filter(
      ({ serialNumber, notAfter }) => !storedSerials.has(serialNumber) && new Date(notAfter) > now,
    ),
  };
}

/** The descriptor's manifests that the table lacks although their snapshots exist, or has in an older version. */
function manifestsToStore(
  fromDescriptor: readonly Backup[],
  table: TableItems,
  objects: Catalogue['objects'],
  isTableOutdated: boolean,
): Backup[] {
  const keysInBucket = new Set(objects.map(({ key }) => key));
  const storedById = new Map(table.backups.map((backup) => [backup.backupId, backup]));
  return fromDescriptor.flatMap((backup) => {
    const stored = storedById.get(backup.backupId);
    if (stored === undefined) return keysInBucket.has(backup.key) ? backup : [];
    // An outdated manifest may lack a mark such as `damaged`. Each mark is a field, so the version with more fields wins.
    if (isTableOutdated && fieldCount(backup) > fieldCount(stored)) return backup;
    const updated = withLaterKeep(stored, backup);
    return updated === stored ? [] : updated;
  });
}

/** `kept` does not count, because it carries its own time, by which `withLaterKeep` compares it. */
const fieldCount = ({ kept: _kept, ...backup }: Backup): number => Object.keys(backup).length;

export function describeMissing({ tombstones, backups, clients }: Items): string[] {
  const counts = [
    [backups.length, 'backup manifest'],
    [clients.length, 'client certificate'],
    [tombstones.length, 'deleted tenant'],
  ] as const;
  const parts = counts.filter(([n]) => n > 0).map(([n, what]) => `${n} ${what}${n === 1 ? '' : 's'}`);
  return parts.length === 0 ? [] : [`The table lacks ${parts.join(', ')}.`];
}
