const bare = (text: string): string => text.toLowerCase().replaceAll(/[^a-z0-9]/g, '');

/** Finds a zone by its name, ignoring case and punctuation, or by an unambiguous ending such as `1a` or `a`. */
export function findZone(typed: string, zones: readonly string[]): string | undefined {
  const wanted = bare(typed);
  const found = zones.filter((zone) =>
    /^\d?[a-z]$/.test(wanted) ? bare(zone).endsWith(wanted) : bare(zone) === wanted,
  );
  return found.length === 1 ? found[0] : undefined;
}

export function unknownZoneText(typed: string, zones: readonly string[]): string {
  const id = /^[a-z]{3,5}\d-az\d+$/.exec(typed.trim().toLowerCase())?.[0];
  // Each account maps zone IDs to names differently (AWS RAM User Guide, "Availability Zone IDs for your AWS resources").
  const hint = id
    ? ` To find the name of a zone ID in your account, run: aws ec2 describe-availability-zones --zone-ids ${id}`
    : '';
  return `This deployment has no zone "${typed}". Its zones are ${zones.join(', ')}.${hint}`;
}

export const zoneEffects = {
  evacuate:
    'All members in the zone, healthy or not, are replaced in the other zones, and no new member is placed there ' +
    'until you resume it. Meanwhile, a cluster loses quorum if the zone with the majority of its members fails.',
  resume:
    'New members can be placed in the zone again, and clusters are spread over all zones as planned work. ' +
    'Resume a zone only after it has recovered.',
} as const;

export const closedZoneText = ({ zone, state }: { zone: string; state: string }): string =>
  `${zone} is ${state === 'evacuating' ? 'being evacuated' : 'closed after an outage'}`;
