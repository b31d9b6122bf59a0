// Deletes the EBS disks that are no longer needed, if rule S6 allows it. Two jobs share the work:
//
// - `cleanUpTenantDisks` runs in a tenant's sweep after members have left, and deletes the disks of former members.
// - `sweepDisks` lists the whole cell every ten minutes, and finds the disks for which no cleanup was requested.
//
// The disk of an unknown member, which the record does not mention, is first kept for some days.

import { orUnreadable, UnreadableRecordError } from '../../../../contracts/lib/errors.ts';
import { isSameValue } from '../../../../contracts/lib/same-value.ts';
import { nothingSeen, type Observation } from '../../../engine/observe/observation.ts';
import type { Step } from '../../../engine/step.ts';
import type { SweepDeps } from '../../../engine/sweep-deps.ts';
import { updateTenant } from '../../../engine/update-tenant.ts';
import { zonesOf } from '../../../model/cell.ts';
import type { Disk } from '../../../model/disk.ts';
import { controlPlane } from '../../../model/operation.ts';
import { unlessEmpty } from '../../../model/part.ts';
import { withDisks } from '../../../model/record/disks.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { checkStep } from '../../../safety/check-step.ts';
import { whyOrphanStays } from '../../../safety/disks.ts';
import { withCleanupRequested, withListedUnknownDisksKept } from './changes.ts';
import {
  cleanupCandidates,
  isDisposable,
  isFormerMember,
  isOfAnotherTenant,
  isOfMemberOrWorker,
} from './ownership.ts';
import { describeRemoved } from './steps.ts';

type DiskDeps = Pick<SweepDeps, 'cell' | 'store' | 'volumes' | 'clock' | 'log' | 'ids'>;

const cellListingMinutes = 10;

/**
 * Removes the disks of a tenant's former members, once the safety rules allow it. It takes no lease: names of members
 * are never used again, so a disk that belongs to no member now never will.
 */
export async function cleanUpTenantDisks(
  deps: SweepDeps,
  tenantId: string,
  seen: Observation,
): Promise<void> {
  const { cell, clock, volumes } = deps;
  const tenant = await deps.store.get(tenantId);
  if (tenant === undefined || !isCleanupRequested(tenant)) return;

  const disks = await volumes.list(cell, tenantId);
  const volumeIds = cleanupCandidates(tenant, disks, clock.now())
    .filter(({ memberName }) => isFormerMember(tenant, memberName))
    .map(({ volumeId }) => volumeId);
  const areRemoved = await removeIfAllowed(deps, tenant, { ...seen, disks }, volumeIds);
  if (!areRemoved) return;

  // The request stays, so that the next sweep finds these disks detached.
  const areSomeDetaching = disks.some(
    (disk) => !isOfMemberOrWorker(tenant, disk) && disk.state === 'attached',
  );
  if (areSomeDetaching) return;

  await updateTenant(deps, tenant, (stored) => {
    // If another member has left meanwhile, its disk may be missing from the listing.
    if (!isSameValue(cleanupRequestOf(stored), cleanupRequestOf(tenant))) return undefined;
    return withCleanupFinished(withListedUnknownDisksKept(stored, disks, clock.now()));
  });
}

const isCleanupRequested = ({ disks }: TenantRecord): boolean => disks?.leftSince !== undefined;

/** The fields of the record that say which disks a cleanup has to delete. */
const cleanupRequestOf = ({ disks }: TenantRecord) => [disks?.leftSince, disks?.unused, disks?.formerMembers];

/** Forgets the request, and the former members whose disks are now deleted. Those with kept disks stay on record. */
function withCleanupFinished(tenant: TenantRecord): TenantRecord {
  const { formerMembers = [], kept = {} } = tenant.disks ?? {};
  return withDisks(tenant, {
    leftSince: undefined,
    unused: undefined,
    formerMembers: unlessEmpty(formerMembers.filter((name) => name in kept)),
  });
}

/**
 * A refusal is not reported, because it is normal until the cluster is healthy. The next sweep tries again.
 * @returns whether the disks are gone
 */
async function removeIfAllowed(
  { cell, clock, volumes, store, ids }: DiskDeps,
  tenant: TenantRecord,
  observation: Observation,
  volumeIds: readonly string[],
): Promise<boolean> {
  if (volumeIds.length === 0) return true;
  const step: Step = { kind: 'remove-disks', volumeIds };
  const now = clock.now();
  if (!checkStep({ step, tenant, observation, now, zones: zonesOf(cell) }).allowed) return false;
  for (const volumeId of volumeIds) await volumes.remove(cell, volumeId);
  await store.appendEvent({
    requestedBy: controlPlane,
    eventId: ids.ulid(),
    tenantId: tenant.tenantId,
    at: now.toISOString(),
    kind: 'done',
    message: describeRemoved(volumeIds),
  });
  return true;
}

/**
 * Goes through the detached disks of the whole cell. It removes those of deleted tenants, and disposable disks, which
 * would pile up while a tenant keeps failing to start. For the others it requests a cleanup by the tenant's own sweep,
 * which knows whether the cluster is healthy.
 */
export async function sweepDisks(deps: DiskDeps): Promise<void> {
  const now = deps.clock.now();
  if (Math.floor(now.getTime() / 60_000) % cellListingMinutes !== 0) return;
  const detached = await deps.volumes.listKept(deps.cell);
  const byTenant = Map.groupBy(detached, ({ tenantId }) => tenantId);
  for (const [tenantId, disks] of byTenant) {
    const tenant = await orUnreadable(deps.store.get(tenantId));
    if (tenant instanceof UnreadableRecordError) continue;
    const withoutRecord = disks.filter((disk) => tenant === undefined || isOfAnotherTenant(tenant, disk));
    if (withoutRecord.length > 0) await removeDisksOfDeletedTenants(deps, tenantId, withoutRecord);
    if (tenant === undefined) continue;
    const disposable = disks
      .filter((disk) => isDisposable(tenant, disk, now))
      .map(({ volumeId }) => volumeId);
    await removeIfAllowed(deps, tenant, { ...nothingSeen, disks }, disposable);
    await requestCleanupIfNeeded(deps, tenant, disks, now);
  }
}

/** Removes disks whose tenant has no record, if a tombstone shows that the tenant was deleted. */
async function removeDisksOfDeletedTenants(
  { cell, store, volumes, log }: Pick<SweepDeps, 'cell' | 'store' | 'volumes' | 'log'>,
  tenantId: string,
  disks: readonly Disk[],
): Promise<void> {
  const tombstones = await store.listTombstones(tenantId);
  for (const disk of disks) {
    const reason = whyOrphanStays(disk, tombstones);
    if (reason !== undefined) {
      log.warn(`A disk is kept: ${reason}`, { ...disk, rule: 'S6' });
      continue;
    }
    await volumes.remove(cell, disk.volumeId);
    log.info('Removed a disk of a deleted tenant', { ...disk });
  }
}

async function requestCleanupIfNeeded(
  deps: Pick<SweepDeps, 'store' | 'clock'>,
  tenant: TenantRecord,
  disks: readonly Disk[],
  now: Date,
): Promise<void> {
  if (isCleanupRequested(tenant) || cleanupCandidates(tenant, disks, now).length === 0) return;
  await updateTenant(deps, tenant, (stored) =>
    isCleanupRequested(stored) ? undefined : withCleanupRequested(stored, now),
  );
}
