// Reads a tenant's backups from another deployment's bucket, or from a copy of it, without that deployment's table.
//
// The manifests come from the *descriptor*, a copy of the tenant's items in the bucket. Replication keeps no order, so the
// descriptor may name objects that are missing, and lack snapshots that are there. The latter are known by their
// *receipts*: empty objects whose names hold the essentials of a manifest.

import { type Catalogue, catalogueFrom } from '../../../../../contracts/api/backups/catalogue.ts';
import { closedAtMs } from '../../../../../contracts/backup/chain.ts';
import type { BackupObjects } from '../../../../engine/ports/buckets.ts';
import type { RequestedTarget } from '../../../../model/record/restore-source.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import type { Descriptor } from '../../backup/descriptor.ts';
import { spansFor } from '../../backup/plan/choose.ts';
import { ofTenant } from '../../backup/plan/of-tenant.ts';
import { unregisteredBackups } from '../../backup/plan/unregistered.ts';
import { readCatalogue } from '../../backup/steps/catalogue.ts';

/** Lists the deltas that the target needs, and also the newest ones, which show what a restore to it would lose. */
export async function readSourceCatalogue(
  objects: Pick<BackupObjects, 'list'>,
  { tenant, backups }: Descriptor,
  target: RequestedTarget,
): Promise<Catalogue> {
  // The descriptor stands in for the table.
  const store = { listBackups: async () => backups };
  const deltasToList = (withoutNewerDeltas: Catalogue) => {
    const catalogue = withReceiptsAndRecord(withoutNewerDeltas, tenant);
    return [...spansFor(target, catalogue), ...spansFor({ kind: 'newest' }, catalogue)];
  };
  const listed = await readCatalogue({ store, objects }, tenant.cell, tenant.tenantId, deltasToList);
  return withReceiptsAndRecord(listed, tenant);
}

/** Adds the snapshots that only their receipts show, and what only the tenant's record knows. */
function withReceiptsAndRecord(catalogue: Catalogue, tenant: TenantRecord): Catalogue {
  const backups = [...catalogue.backups, ...unregisteredBackups(catalogue, tenant)];
  const newestFirst = backups.sort((a, b) => b.backupId.localeCompare(a.backupId));
  return ofTenant({ ...catalogue, backups: newestFirst }, tenant);
}

interface SavedRevision {
  readonly revision: number;
  readonly atMs: number;
}

/** The highest revision that the bucket shows for the tenant, and when it was first saved. Both are 0 if there is none. */
export function lastWriteIn(catalogue: Catalogue): SavedRevision {
  // Incarnations before the first one belonged to a deleted tenant of the same name.
  const { backups, deltas } = catalogueFrom(catalogue, catalogue.first ?? 1);
  const inSnapshots = backups.map(({ revision, contentAt }) => ({ revision, atMs: Date.parse(contentAt) }));
  const inDeltas = Object.values(deltas)
    .flat()
    .map((delta) => ({ revision: delta.last, atMs: closedAtMs(delta) }));

  let last: SavedRevision = { revision: 0, atMs: 0 };
  for (const saved of [...inSnapshots, ...inDeltas]) {
    const isEarlierCopy = saved.revision === last.revision && saved.atMs < last.atMs;
    if (saved.revision > last.revision || isEarlierCopy) last = saved;
  }
  return last;
}
