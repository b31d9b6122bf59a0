// Tells the outage of an Availability Zone from other storms, in which many tenants of a cell fail at once. A storm
// usually suspends repairs (storm.ts). If ECS confirms that the failures are in one zone, that zone is *closed* instead:
// new members avoid it, and its repairs go on.

import type { UnhealthyTenant } from '../model/reservation.ts';
import { closedZoneOf, type ZoneClosure } from '../model/zone-closure.ts';
import { inStormPeriod, isStorm, unexplained } from './storm.ts';

/** A storm is attributed to a zone if this share of its failures is there. A bad release fails in all zones alike. */
const zoneShare = 0.8;
/** After an outage the zone stays closed this long, counted from the last queued repair. */
const closedMs = 30 * 60_000;
/** The end of a closure is postponed only by at least this much, so that cells rarely write it. */
const postponeMs = 5 * 60_000;

export interface CellHealth {
  readonly cell: string;
  readonly tenants: number;
  readonly unhealthy: readonly UnhealthyTenant[];
  readonly closure: ZoneClosure | undefined;
  /** For how long a new repair would wait. */
  readonly repairWaitMs: number;
}

/** The zone that the failures of a storm share, whether ECS has confirmed them or not. */
export function zoneOfStorm(
  unhealthy: readonly UnhealthyTenant[],
  tenants: number,
  now: Date,
): string | undefined {
  const recent = inStormPeriod(unhealthy, now);
  for (const [zone, there] of Map.groupBy(recent, ({ failed }) => failed?.zone)) {
    if (zone !== undefined && there.length >= zoneShare * recent.length && isStorm(there, tenants, now))
      return zone;
  }
  return undefined;
}

/** The next state of the closure, without its recordVersion; undefined if it stays as it is. */
export function planClosure(health: CellHealth, now: Date): Omit<ZoneClosure, 'recordVersion'> | undefined {
  const { cell, tenants, unhealthy, closure, repairWaitMs } = health;
  const until = now.getTime() + repairWaitMs + closedMs;
  const decided = { since: now.toISOString(), by: 'etcd-nanny' };
  // An operator has ordered the evacuation, and only an operator ends it.
  if (closure?.state === 'evacuating') return undefined;
  // A closed zone stays closed while repairs are queued, and reopens after a fixed time.
  if (closure?.state === 'outage') {
    const end = Date.parse(closure.until ?? closure.since);
    if (repairWaitMs > 0 && until > end + postponeMs)
      return { ...closure, until: new Date(until).toISOString() };
    if (now.getTime() < end) return undefined;
    return {
      ...decided,
      zone: closure.zone,
      state: 'open',
      reason: 'no repair has been queued for 30 minutes',
    };
  }
  const zone = zoneOfStorm(unhealthy, tenants, now);
  // No zone is closed. If this one was reopened at 12:00, failures from before 12:00 do not close it again.
  const isAfterReopening = (since: string): boolean => closure?.zone !== zone || since > closure!.since;
  if (zone === undefined) return undefined;
  const confirmed = unhealthy.filter(
    ({ failed, since }) => failed?.zone === zone && failed.confirmed && isAfterReopening(since),
  );
  if (!isStorm(confirmed, tenants, now)) return undefined;
  const reason = `ECS has stopped members of ${confirmed.length} of ${tenants} tenants of cell ${cell} in this zone`;
  return { ...decided, zone, state: 'outage', reason, until: new Date(until).toISOString() };
}

/** What the cell pages for: a zone, or a storm that no zone explains. */
export function troubleIn(health: CellHealth, now: Date): { isZoneOutage: boolean; isStorm: boolean } {
  const { tenants, unhealthy, closure, repairWaitMs } = health;
  const closed = closedZoneOf(closure);
  const zone = closed?.zone ?? zoneOfStorm(unhealthy, tenants, now);
  const there = unhealthy.filter(({ failed }) => zone !== undefined && failed?.zone === zone);
  // Either the zone's failures are a storm by themselves, or some remain while the outage lasts or repairs are queued.
  // The alarm suppresses other pages, so a cell without failures in the zone does not raise it.
  const isZoneOutage =
    isStorm(there, tenants, now) || (there.length > 0 && (closure?.state === 'outage' || repairWaitMs > 0));
  // The failures that the zone's alarm covers, or that the closed zone explains, do not also raise the storm's alarm.
  const otherFailures = isZoneOutage
    ? unhealthy.filter(({ failed }) => failed?.zone !== zone)
    : unexplained(unhealthy, closed);
  return { isZoneOutage, isStorm: isStorm(otherFailures, tenants, now) };
}
