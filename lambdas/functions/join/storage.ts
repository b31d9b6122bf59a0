import type * as z from 'zod';
import {
  backupPrefix,
  prefixOfKey,
  readUploadKey,
  tenantPrefix,
  uploadPrefix,
} from '../../../contracts/backup/keys.ts';
import { ControlPlaneError } from '../../../contracts/lib/errors.ts';
import type { StorageAnswer, storageRequestSchema } from '../../../contracts/wire/work.ts';
import type { WorkOrder } from '../../../contracts/wire/work-order.ts';
import type { StorageGrant } from '../../engine/ports/buckets.ts';
import { reachOf } from '../../features/2-records/backup/catalogue/own.ts';
import type { TenantRecord } from '../../model/record/tenant.ts';
import { admit, NotThisTaskError } from './admit.ts';
import type { JoinCaller, JoinDeps } from './deps.ts';

/**
 * Issues credentials scoped to the tenant's prefix of the bucket to a task that has joined. A worker may also read the
 * backup that it restores, even if that belongs to another tenant (a clone). The members of a migration may read
 * the upload that they start from.
 *
 * @throws NotThisTaskError, ControlPlaneError `not-joined`
 */
export async function storage(
  deps: JoinDeps,
  request: z.infer<typeof storageRequestSchema>,
  caller: JoinCaller,
): Promise<StorageAnswer> {
  const { tenantId, memberName: borrower } = request;
  const admission = await admit(deps, request, caller);
  if (admission.kind === 'leave' || admission.kind === 'unknown') {
    throw new NotThisTaskError(`No access to backups for ${borrower}: ${admission.reason}.`);
  }
  const worker = admission.kind === 'worker' ? admission.work : undefined;
  if (admission.kind !== 'member' && worker?.ip === undefined) {
    throw new ControlPlaneError('not-joined', `${borrower} has to join before it can access backups.`);
  }
  const sources = worker?.order
    ? sourcesOf(worker.order)
    : 'tenant' in admission
      ? uploadsOf(admission.tenant)
      : [];
  const scope = 'tenant' in admission ? withoutDeleted(admission.tenant, worker?.order) : {};
  const own = scope.within ?? tenantPrefix(deps.cell.id, tenantId);
  const sourceBucket = worker?.order.sourceBucket;
  const alsoReads = [...new Set(sources)].filter(
    (prefix) => sourceBucket !== undefined || !prefix.startsWith(own),
  );
  return deps.storage.lend({
    cell: deps.cell,
    tenantId,
    borrower,
    ...scope,
    alsoReads,
    ...(sourceBucket && { sourceBucket }),
  });
}

/**
 * Under a reused name, the tenant's prefix also holds the backups of deleted tenants. A member can outlive incarnations, so
 * it keeps all later ones. A worker needs only its order, whose source may be a deleted tenant.
 */
function withoutDeleted(
  tenant: TenantRecord,
  order: WorkOrder | undefined,
): Pick<StorageGrant, 'within' | 'firstIncarnation'> {
  const firstIncarnation = reachOf(tenant);
  if (firstIncarnation === 1) return {};
  if (order === undefined) return { firstIncarnation };
  const current = backupPrefix(tenant.cell, tenant.tenantId, tenant.incarnation.number);
  return { within: order.output ? prefixOfKey(order.output.key) : current };
}

function uploadsOf({ incarnation }: TenantRecord): string[] {
  const upload = incarnation.state === 'booting' && readUploadKey(incarnation.restore?.key ?? '');
  return upload ? [uploadPrefix(upload.cell, upload.tenantId)] : [];
}

/** Prefixes of the incarnations (or uploads) whose objects the work order names. */
function sourcesOf({ source, deltas, users }: WorkOrder): string[] {
  const keys = [source.kind === 'full' ? source.key : undefined, deltas?.prefix, users?.key];
  return keys
    .filter((key) => key !== undefined)
    .map((key) => {
      const upload = readUploadKey(key);
      const prefix = upload ? uploadPrefix(upload.cell, upload.tenantId) : prefixOfKey(key);
      if (prefix !== undefined) return prefix;
      throw new Error(`The work order names ${key}, which is not a backup key.`);
    });
}
