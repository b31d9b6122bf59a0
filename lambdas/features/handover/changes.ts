import { without } from '../../lib/part.ts';
import type { TenantRecord } from '../../model/tenant.ts';

export const withoutHandover = (tenant: TenantRecord): TenantRecord => without(tenant, 'handover');

/** @returns undefined if the handover says that already */
export function withHeldInStorm(tenant: TenantRecord, isHeld: boolean): TenantRecord | undefined {
  const { isHeldInStorm = false, ...handover } = tenant.handover!;
  if (isHeldInStorm === isHeld) return undefined;
  return { ...tenant, handover: { ...handover, ...(isHeld && { isHeldInStorm: true }) } };
}

/** Notes that the member's early load fails, or no longer does. One such member is enough. Undefined if there is no news. */
export function withLoadProblem(
  tenant: TenantRecord,
  member: string,
  problem: string | undefined,
): TenantRecord | undefined {
  if (tenant.handover === undefined) return undefined;
  const { failedLoad, ...handover } = tenant.handover;
  if (problem === undefined) return failedLoad?.member === member ? { ...tenant, handover } : undefined;
  const isNoted = failedLoad !== undefined && failedLoad.member in tenant.members;
  return isNoted ? undefined : { ...tenant, handover: { ...handover, failedLoad: { member, problem } } };
}
