import { closedZoneText } from '../../contracts/api/wording/zones.ts';
import { withoutFullStop } from '../../contracts/lib/full-stop.ts';
import type { TenantDocument, ZoneDocument } from '../api/documents.ts';
import { relativeTime } from './spans.ts';

/** Who has set the zone's state, when and why. Empty if that is not recorded. */
export function zoneHistory({ state, since, by, reason, until }: ZoneDocument, now: Date | number): string {
  if (since === null) return '';
  const verb = { open: 'Reopened', outage: 'Closed', evacuating: 'Evacuation started' }[state];
  const end =
    until !== null && Date.parse(until) > Number(now)
      ? ` Reopens ${relativeTime(until, now)} at the earliest.`
      : '';
  return `${verb} ${relativeTime(since, now)} by ${by}: ${withoutFullStop(reason ?? '')}.${end}`;
}

export const failuresText = ({ failed, confirmed }: ZoneDocument): string =>
  `${failed.toLocaleString('en')} ${failed === 1 ? 'tenant has' : 'tenants have'} failed members (${confirmed.toLocaleString('en')} confirmed by ECS)`;

/** What the closed zone means for a tenant. */
export const closedZoneNote = (closed: NonNullable<TenantDocument['closedZone']>): string =>
  `${closedZoneText(closed)}. New members are placed in the other zones.`;
