import { ControlPlaneError } from '../../../../../contracts/lib/errors.ts';
import type { Log } from '../../../../../contracts/lib/log.ts';
import type { SourceBucket } from '../../../../engine/ports/buckets.ts';
import type { Clock, Ids } from '../../../../engine/ports/clock.ts';
import type { MetricSink } from '../../../../engine/ports/metrics.ts';
import type { TenantStore } from '../../../../engine/ports/tenant-store.ts';
import { updateTenant } from '../../../../engine/update-tenant.ts';
import { controlPlane } from '../../../../model/operation.ts';
import { isWatchDue, type Origin } from '../../../../model/record/rebuild.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { isDeleted } from '../../../2-records/backup/descriptor.ts';
import { lastWriteIn, readSourceCatalogue } from '../../../2-records/restore-source/steps/source.ts';

export interface OriginDeps {
  readonly store: Pick<TenantStore, 'get' | 'save' | 'appendEvent'>;
  readonly sourceOf: (bucket: string) => SourceBucket;
  readonly clock: Clock;
  readonly ids: Pick<Ids, 'ulid'>;
  readonly log: Log;
  readonly metrics?: Pick<MetricSink, 'fleet'>;
}

/** While the old cluster keeps accepting writes, the timeline reports it at this interval. */
const reportEveryMs = 60 * 60_000;

/**
 * For a tenant that was failed over from another deployment: checks whether the old cluster has saved changes since. If
 * so, two clusters take writes for one tenant, and the alarm `old-cluster-active` pages.
 */
export async function watchOrigin(deps: OriginDeps, tenantId: string): Promise<void> {
  const tenant = await deps.store.get(tenantId);
  const now = deps.clock.now();
  if (tenant?.origin?.watch === undefined || !isWatchDue(tenant.origin, now)) return;
  const at = now.toISOString();
  const { watch, message } = await check(deps, tenant, tenant.origin, { ...tenant.origin.watch, at });
  const { saved } = await updateTenant(deps, tenant, (newest) => {
    // Another run has checked the bucket meanwhile.
    if (newest.origin?.watch?.at !== tenant.origin?.watch?.at) return undefined;
    const { watch: _before, ...origin } = newest.origin!;
    return { ...newest, origin: { ...origin, ...(watch && { watch }) } };
  });
  if (saved && message !== undefined) {
    await deps.store.appendEvent({
      eventId: deps.ids.ulid(),
      tenantId,
      at,
      kind: 'seen',
      message,
      requestedBy: controlPlane,
    });
  }
}

/** @returns the new state of the watch, which is absent if the watch ends, and a message for the timeline */
async function check(
  deps: OriginDeps,
  tenant: TenantRecord,
  { bucket, tenantId, id }: Origin,
  watch: NonNullable<Origin['watch']>,
): Promise<{ readonly watch?: Origin['watch']; readonly message?: string }> {
  const { descriptors, objects } = deps.sourceOf(bucket);
  try {
    const descriptor = (await descriptors.get(tenantId))?.descriptor;
    if (descriptor === undefined) return { watch };
    if (descriptor.tenant.id !== id || isDeleted(descriptor.tenant, descriptor.tombstones)) {
      return { message: `The old cluster has been deleted, so bucket ${bucket} is no longer watched.` };
    }
    const { revision, atMs } = lastWriteIn(
      await readSourceCatalogue(objects, descriptor, { kind: 'newest' }),
    );
    if (revision <= watch.revision) return { watch };
    const savedAt = new Date(atMs).toISOString();
    // These writes are from before the failover and only arrived late, so the old cluster need not be active.
    if (savedAt < tenant.createdAt) {
      const message = `Changes up to revision ${revision}, saved at ${savedAt}, reached bucket ${bucket} after the failover. This cluster lacks them.`;
      return { watch: { ...watch, revision }, message };
    }
    const message = `The old cluster is active: it saved revision ${revision} to bucket ${bucket} at ${savedAt}, after the failover. This cluster lacks those writes.`;
    deps.metrics?.fleet({ OldClusterActive: 1 });
    deps.log.error(message, { page: true, tenantId: tenant.tenantId });
    const isReported = Date.parse(watch.at) - Date.parse(watch.reportedAt ?? '') < reportEveryMs;
    return isReported
      ? { watch: { ...watch, revision } }
      : { watch: { ...watch, revision, reportedAt: watch.at }, message };
  } catch (error) {
    if (!(error instanceof ControlPlaneError)) throw error;
    // The bucket may be gone or no longer in `restoreSources`. It may also come back, together with the old cluster.
    deps.log.warn(`Bucket ${bucket} was not checked for writes of the old cluster: ${error.message}`, {
      tenantId,
    });
    return { watch };
  }
}
