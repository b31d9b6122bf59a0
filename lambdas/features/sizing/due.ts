import { hasChangeBegun, showsHealth } from '../../engine/phase.ts';
import type { TenantRecord } from '../../model/tenant.ts';

const hourMs = 3_600_000;

/**
 * Due hourly for a running cluster, from its first full hour on. The metrics are hourly, and each query costs money.
 */
export function sizeAdviceIsDue(tenant: TenantRecord, now: Date): boolean {
  const { sizing, spec, createdAt } = tenant;
  if (!showsHealth(tenant) && !hasChangeBegun(tenant)) return false;
  return (
    (sizing?.size !== spec.size ? createdAt : sizing.at) <= new Date(now.getTime() - hourMs).toISOString()
  );
}
