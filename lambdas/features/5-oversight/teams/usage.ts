// Computes the vCPUs and the storage that count against a team's limits.

import {
  type SizeClass,
  sizeClasses,
  sizesInOrder,
  type TenantSpec,
} from '../../../../contracts/spec/spec.ts';
import { hasActivity } from '../../../engine/activity-of.ts';
import { membersOf } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { wantedSpec } from '../../1-cluster/operations/deferred.ts';

export interface Resources {
  readonly vcpu: number;
  readonly storageGiB: number;
}

/** What one tenant counts against the limits of its team. */
export interface Footprint extends Resources {
  /** The largest size that its members have, or may get without a further request. */
  readonly size: SizeClass;
}

export interface TeamUsage extends Resources {
  readonly tenants: number;
}

export const noResources: Resources = { vcpu: 0, storageGiB: 0 };

export const isLarger = (size: SizeClass, than: SizeClass): boolean =>
  sizesInOrder.indexOf(size) > sizesInOrder.indexOf(than);

export const largestOf = (sizes: readonly SizeClass[]): SizeClass | undefined =>
  sizesInOrder.findLast((size) => sizes.includes(size));

export const mostOf = (all: readonly Resources[]): Resources => ({
  vcpu: Math.max(0, ...all.map(({ vcpu }) => vcpu)),
  storageGiB: Math.max(0, ...all.map(({ storageGiB }) => storageGiB)),
});

/** @param tenants the resources of each */
export const teamUsageOf = (tenants: readonly Resources[]): TeamUsage => ({
  tenants: tenants.length,
  vcpu: tenants.reduce((sum, { vcpu }) => sum + vcpu, 0),
  storageGiB: tenants.reduce((sum, { storageGiB }) => sum + storageGiB, 0),
});

/** Autoscale needs no permission when it acts, because its upper bound counts from the start. */
export function footprintOfSpec({ members, size, autoscale, storageGiB }: TenantSpec): Footprint {
  const largest = autoscale && isLarger(autoscale.max, size) ? autoscale.max : size;
  return {
    size: largest,
    vcpu: (members * sizeClasses[largest].cpu) / 1024,
    storageGiB: members * storageGiB,
  };
}

/**
 * A change counts from its request, also while it waits for a maintenance window. A reduction counts only once it has
 * ended, so cancelling it needs no permission. The extra members of a replacement, and workers, do not count.
 */
export function footprintOf(tenant: TenantRecord): Footprint {
  const { spec, operation, deferred = [] } = tenant;
  // The largest of all specs that the tenant can still end up with counts: the current one, the one that cancelling an
  // operation would bring back, and each of these with the deferred changes applied (`wantedSpec`).
  const specsBeforeChanges = [operation, ...deferred].map(
    (entry) => ({ ...spec, ...entry?.before }) as TenantSpec,
  );
  const all = [spec, ...specsBeforeChanges]
    .flatMap((each) => [each, wantedSpec({ ...tenant, spec: each })])
    .map(footprintOfSpec);
  return {
    ...(isStopped(tenant) ? noResources : mostOf(all)),
    size: largestOf(all.map(({ size }) => size))!,
  };
}

/** Whether the tenant has no members, and gets none without a further request. */
function isStopped(tenant: TenantRecord): boolean {
  if (hasActivity(tenant, 'deleting', 'moved', 'vacating')) return membersOf(tenant).length === 0;
  const kind = tenant.operation?.kind;
  return hasActivity(tenant, 'hibernated') && kind !== 'wake' && kind !== 'restore';
}
