// Decides in which Availability Zones a tenant's new members may be placed. A zone can be excluded in two ways. It is
// *closed* for the whole deployment, after an outage or by an operator. Or it is *bad* for this tenant for some minutes,
// because one of its tasks could not be started there.

import type { Observation } from '../../../engine/observe/observation.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { hasNospace } from '../space/observe.ts';

export const badZoneOf = ({ zones }: TenantRecord, now: Date): string | undefined =>
  zones?.bad !== undefined && now.getTime() < Date.parse(zones.bad.until) ? zones.bad.zone : undefined;

/**
 * The closed zone. If the tenant has failed to start members in another zone, nothing is avoided, because the closed zone
 * may be the one that works.
 */
export function avoidedZone(tenant: TenantRecord, now: Date): string | undefined {
  const closed = tenant.zones?.closed?.zone;
  const failing = badZoneOf(tenant, now) ?? tenant.remediation?.zoneOut?.zone ?? closed;
  return failing === closed ? closed : undefined;
}

export const openZones = (tenant: TenantRecord, zones: readonly string[], now: Date): string[] =>
  zones.filter((zone) => zone !== avoidedZone(tenant, now));

/** The zones in which members of a new incarnation may be placed. There are always at least two. */
export const usableZones = (tenant: TenantRecord, zones: readonly string[], now: Date): string[] =>
  openZones(tenant, zones, now).filter((zone) => zone !== badZoneOf(tenant, now));

/**
 * The zones over which the members of a formed cluster are spread. A cluster that serves waits for a zone that is out,
 * unless the zone is closed. A full database cannot wait, because it refuses writes until every member has been
 * replaced to get a larger quota.
 */
export const zonesToSpreadOver = (
  tenant: TenantRecord,
  observation: Observation,
  zones: readonly string[],
  now: Date,
): readonly string[] =>
  hasNospace(tenant, observation) ? usableZones(tenant, zones, now) : openZones(tenant, zones, now);
