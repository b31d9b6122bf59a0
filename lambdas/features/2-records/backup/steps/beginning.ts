import { incarnationOfKey } from '../../../../../contracts/backup/keys.ts';
import { revisionAfterBump } from '../../../../../contracts/etcd/revisions.ts';
import { ulidOf } from '../../../../../contracts/lib/ulid.ts';
import type { TenantStore } from '../../../../engine/ports/tenant-store.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';

export interface BeginningDeps {
  readonly store: Pick<TenantStore, 'putBackup'>;
}

/**
 * Registers the initial state of a restored incarnation as its first full snapshot, before it serves. Otherwise, if
 * everything were lost in its first seconds, the recovery would bring back the newest state of the previous
 * incarnation, which the restore has just rolled back. Idempotent: the backup id is derived from the incarnation's
 * random token.
 */
export async function noteBeginning(deps: BeginningDeps, tenant: TenantRecord, now: Date): Promise<void> {
  const { incarnation, tenantId } = tenant;
  if (incarnation.state !== 'booting' || incarnation.restore === undefined) return;
  const { key, sha256, bytes, revision, bumpRevision, madeOf } = incarnation.restore;
  // Only a migration leaves the revisions as they are. It has no earlier incarnation with data, and its upload expires.
  // Its source is kept until the first backup.
  if (bumpRevision === 0) return;
  const [member] = Object.keys(incarnation.initialCluster);
  await deps.store.putBackup({
    backupId: ulidOf(Date.parse(incarnation.bootedAt), incarnation.token),
    tenantId,
    incarnation: incarnation.number,
    key,
    sha256,
    bytes,
    revision: revisionAfterBump(revision, bumpRevision),
    bumpRevision,
    madeOf: {
      ...(madeOf ?? { tenantId, incarnation: incarnationOfKey(key) ?? incarnation.number - 1 }),
      revision,
    },
    etcdVersion: tenant.spec.version,
    member: member!,
    reason: 'beginning',
    startedAt: incarnation.bootedAt,
    // Clients cannot have written before.
    contentAt: incarnation.bootedAt,
    endedAt: now.toISOString(),
  });
}
