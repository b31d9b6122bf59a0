// Rule S4 for a cluster that has formed: members stay spread over the zones, so that no zone's failure costs the quorum.

import type { RequestMembers } from '../engine/steps/members.ts';
import { quorumView } from '../features/1-cluster/quorum/quorum-view.ts';
import { zonesToSpreadOver } from '../features/1-cluster/zones/open-zones.ts';
import { removableMembers, spreadExcess, zoneCounts } from '../features/1-cluster/zones/spread.ts';
import { membersIn } from '../model/members.ts';
import type { SafetyContext } from './rule.ts';

export function spreadWithNewMember(step: RequestMembers, context: SafetyContext): string | undefined {
  const { tenant } = context;
  const [zone] = step.zones;
  if (zone === undefined) return undefined;
  const tooEarly = whyZoneStillCounts(step, context);
  if (tooEarly !== undefined) return tooEarly;

  const zones = spreadZones(context).filter((each) => each !== step.zoneOut?.zone);
  // The zone of each member that stays.
  const placed = membersIn(tenant, 'voting', 'requested', 'launching', 'joined', 'learner')
    .filter((member) => member.name !== step.insteadOf)
    .map((member) => member.zone);
  const isSurge = placed.length + 1 > tenant.spec.members;
  return isSurge ? whySurgeWorsensSpread(zone, zones, placed) : whyNotEmptiestZone(zone, zones, placed);
}

/** Most outages are short, so a zone is left out of the spread only after the tenant's hold time. */
function whyZoneStillCounts({ zoneOut }: RequestMembers, { tenant, now }: SafetyContext): string | undefined {
  if (zoneOut === undefined) return undefined;
  const minutes = (now.getTime() - Date.parse(zoneOut.since)) / 60_000;
  return minutes < tenant.spec.zoneOutageHoldMinutes
    ? `${zoneOut.zone} has been unavailable for ${Math.floor(minutes)} minutes; members move to other zones only after ${tenant.spec.zoneOutageHoldMinutes}`
    : undefined;
}

/** In a surge, one member leaves after the new one has joined. Any zone will do if some choice of it keeps the spread. */
function whySurgeWorsensSpread(
  zone: string,
  zones: readonly string[],
  placed: readonly string[],
): string | undefined {
  const after = [...placed, zone];
  const leastExcess = Math.min(
    ...placed.map((_, leaving) => spreadExcess(zones, after.toSpliced(leaving, 1))),
  );
  return leastExcess > spreadExcess(zones, placed)
    ? `a new member in ${zone} would make the spread over the zones worse, whichever member it replaces (${describeCounts(zones, after)})`
    : undefined;
}

function whyNotEmptiestZone(
  zone: string,
  zones: readonly string[],
  placed: readonly string[],
): string | undefined {
  const counts = zoneCounts(zones, placed);
  const membersInZone = (each: string): number => counts.get(each) ?? 0;
  return membersInZone(zone) > Math.min(...zones.map(membersInZone))
    ? `${zone} is not the emptiest zone (${describeCounts(zones, placed)}): members per zone would differ by more than one, or one zone would hold a majority`
    : undefined;
}

/** A healthy member leaves only from where the spread stays as even as it can be. */
export function spreadWithoutMember(name: string, context: SafetyContext): string | undefined {
  const { tenant, observation, now } = context;
  const zones = spreadZones(context);
  const view = quorumView(tenant, observation, now);
  if (!view.healthy.some((voter) => voter.name === name)) return undefined;
  const removable = removableMembers(zones, view.voters);
  if (removable.some((voter) => voter.name === name)) return undefined;
  const better = removable[0]!;
  return `the spread is more even if ${better.name} in ${better.zone} leaves instead of ${name} in ${tenant.members[name]!.zone}`;
}

const spreadZones = ({ tenant, observation, zones, now }: SafetyContext): readonly string[] =>
  zonesToSpreadOver(tenant, observation, zones, now);

const describeCounts = (zones: readonly string[], placed: readonly string[]): string =>
  [...zoneCounts(zones, placed)].map(([zone, members]) => `${zone}: ${members}`).join(', ');
