// Two concurrent requests could each stay within a team's limits and together exceed them. So a request first stores a
// *claim* to the resources that it needs, and only then writes the tenant's record. This file decides which claims still
// count towards the team's usage.

import type { TenantRecord } from '../../../model/record/tenant.ts';
import type { TeamClaim } from '../../../model/team-claims.ts';
import { footprintOf, mostOf, noResources, type Resources } from './usage.ts';

/**
 * A request ends within the 15 s timeout of the api function. A claim must outlast two requests: its own, and another one
 * that read the tenant's record just before the first wrote it.
 */
export const claimLifeMs = 60_000;

/** What the table has under one name. */
export interface Found {
  readonly tenant?: TenantRecord;
  readonly isUnreadable?: true;
  /** Without a record: the id of the last tenant of the name. */
  readonly deletedId?: string | undefined;
}

export const isRecent = ({ at }: TeamClaim, now: Date): boolean =>
  now.getTime() - Date.parse(at) < claimLifeMs;

export const exists = ({ tenant, isUnreadable }: Found): boolean => (tenant ?? isUnreadable) !== undefined;

/** Once the record has reached the claim's version, the request has either written it or can no longer do so. */
const isSettled = ({ id, recordVersion }: TeamClaim, { tenant, deletedId }: Found): boolean =>
  tenant === undefined ? deletedId === id : tenant.id === id && tenant.recordVersion >= recordVersion;

/**
 * The resources of a name: those of its record, or more if a request is about to write more. An unreadable record
 * counts as a tenant without resources.
 * @param claims of this name
 * @returns undefined if the name is not in use
 */
export function resourcesOf(found: Found, claims: readonly TeamClaim[], now: Date): Resources | undefined {
  const open = claims.filter((claim) => isRecent(claim, now) && !isSettled(claim, found));
  if (!exists(found) && open.length === 0) return undefined;
  return mostOf([found.tenant ? footprintOf(found.tenant) : noResources, ...open]);
}
