import { hourMs } from '../../../../contracts/lib/time-units.ts';
import { hasChangeBegun, showsHealth } from '../../../engine/phase.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/**
 * Whether to compute a new size recommendation. That is done once an hour for a running cluster, because the metrics are
 * hourly and each query costs money. If there is none for the present size yet, it is due as soon as the tenant is an
 * hour old.
 */
export function sizeAdviceIsDue(tenant: TenantRecord, now: Date): boolean {
  const { sizing, spec, createdAt } = tenant;
  if (!showsHealth(tenant) && !hasChangeBegun(tenant)) return false;
  return (
    (sizing?.size !== spec.size ? createdAt : sizing.at) <= new Date(now.getTime() - hourMs).toISOString()
  );
}
