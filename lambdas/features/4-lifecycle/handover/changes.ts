import { without } from '../../../model/part.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

export const withoutHandover = (tenant: TenantRecord): TenantRecord => without(tenant, 'handover');

/**
 * Notes whether the handover is held because many tenants of the cell are failing at once (a storm).
 * @returns undefined if the record says so already
 */
export function withHeldInStorm(tenant: TenantRecord, isHeld: boolean): TenantRecord | undefined {
  const { isHeldInStorm = false, ...handover } = tenant.handover!;
  if (isHeldInStorm === isHeld) return undefined;
  return { ...tenant, handover: { ...handover, ...(isHeld && { isHeldInStorm: true }) } };
}

/**
 * Notes that a new member fails to load the data of a restore in advance (early-load.ts), or no longer fails. Only one
 * failing member is recorded at a time.
 * @returns undefined if the record needs no change
 */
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
