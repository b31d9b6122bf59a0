// In which Availability Zone a repair places a new member (rule S4). A dead member is normally replaced in its own zone.
// Two things send the new member elsewhere:
//
//   - The zone is closed, because of a confirmed outage or an evacuation. `openZones` are the others.
//   - The zone is out: this repair could not start a member there, and has noted that in `remediation.zoneOut`.
//
// If a zone is merely out and members would have to share another one, the repair first keeps trying for
// `zoneOutageHoldMinutes`. The cluster serves as it is meanwhile (static stability).

import { type Decision, step } from '../../../../engine/step.ts';
import type { RepairStep } from '../../../../engine/step-sets.ts';
import { dueShard } from '../../../../model/due-shard.ts';
import { membersIn } from '../../../../model/members.ts';
import type { Member } from '../../../../model/record/member.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { avoidedZone, openZones } from '../../../1-cluster/zones/open-zones.ts';
import { stuckNewMember } from '../../../1-cluster/zones/plan/placement.ts';
import { spreadProblem, zoneCounts } from '../../../1-cluster/zones/spread.ts';
import { type QuorumView, type Voter, zoneForNewMember } from '../../membership/plan/index.ts';

export interface NewMemberZone {
  readonly zone: string;
  /** Set if members will share a zone because this other zone has been out for long enough. */
  readonly zoneOut?: { readonly zone: string; readonly since: string };
}

/** The zone for the next new member. */
export function newMemberZone(tenant: TenantRecord, now: Date, all: readonly string[]): NewMemberZone {
  const open = openZones(tenant, all, now);
  // Of several equally empty zones, different tenants pick different ones (`dueShard` is a hash of the name), and each
  // failed attempt moves on to the next.
  const tieBreak = (dueShard(tenant.tenantId) + (tenant.schedule.backoff?.failures ?? 0)) % open.length;
  const emptiest = zoneForNewMember(tenant, open, tieBreak);
  const outage = tenant.remediation?.zoneOut;
  if (outage?.zone !== emptiest) return { zone: emptiest };

  const others = open.filter((zone) => zone !== emptiest);
  const nextEmptiest = zoneForNewMember(tenant, others, tieBreak % others.length);
  if (hasEquallyEmptyZone(tenant, open, emptiest)) return { zone: nextEmptiest };
  // Any other zone makes the spread worse, so the zone that is out is tried again until its time is up.
  if (!isOutageHoldOver(tenant, outage.since, now)) return { zone: emptiest };
  return { zone: nextEmptiest, zoneOut: outage };
}

/** The zone for the replacement of a healthy voter: its own, unless that is closed, or a move would even out the spread. */
export function replacementZone(tenant: TenantRecord, old: Voter, now: Date, all: readonly string[]): string {
  const open = openZones(tenant, all, now);
  const { zone: emptiest } = newMemberZone(tenant, now, all);
  if (!open.includes(old.zone)) return emptiest;
  const counts = zoneCounts(open, zonesOf(membersIn(tenant, 'voting')));
  const evensOut = counts.get(old.zone)! - counts.get(emptiest)! > 1;
  return evensOut && emptiest !== tenant.remediation?.zoneOut?.zone ? emptiest : old.zone;
}

/** Whether another zone has no more voters than this one. A new member can go there without harm to the spread. */
function hasEquallyEmptyZone(tenant: TenantRecord, zones: readonly string[], zone: string): boolean {
  const counts = zoneCounts(zones, zonesOf(membersIn(tenant, 'voting')));
  return zones.some((other) => other !== zone && counts.get(other)! <= counts.get(zone)!);
}

/**
 * Gives up a new member whose zone is out. This waits for `zoneOutageHoldMinutes` if members would have to share a zone
 * instead. The outage is recorded first.
 */
export function giveUpStuck(
  tenant: TenantRecord,
  now: Date,
  zones: readonly string[],
): Decision<RepairStep> | undefined {
  const { member, reason } = stuckNewMember(tenant, now) ?? {};
  if (member === undefined || reason === undefined) return undefined;
  const { name, zone } = member;
  if (zone === avoidedZone(tenant, now)) return step({ kind: 'remove-member', member: name, reason });
  const open = openZones(tenant, zones, now);
  const hasAllVoters = membersIn(tenant, 'voting').length >= tenant.spec.members;
  // The cluster has been short of a member since its repair began.
  const since = tenant.remediation?.since ?? member.requestedAt;
  const wouldShareZone = !hasAllVoters && !hasEquallyEmptyZone(tenant, open, zone);
  if (wouldShareZone && !isOutageHoldOver(tenant, since, now)) return undefined;
  if (tenant.remediation?.zoneOut?.zone !== zone) return step({ kind: 'note-zone', zone, since });
  return step({ kind: 'remove-member', member: name, reason });
}

const isOutageHoldOver = (tenant: TenantRecord, since: string, now: Date): boolean =>
  now.getTime() - Date.parse(since) >= tenant.spec.zoneOutageHoldMinutes * 60_000;

const zonesOf = (members: readonly Member[]): string[] => members.map((member) => member.zone);

export const isSpreadUneven = (tenant: TenantRecord, zones: readonly string[]): boolean =>
  spreadProblem(zones, zonesOf(membersIn(tenant, 'voting'))) !== undefined;

/** The member that a new member in `zone` replaces: one in the fullest zone, the leader last. */
export function voterToMove(
  tenant: TenantRecord,
  view: QuorumView,
  zones: readonly string[],
  zone: string,
): Voter | undefined {
  const counts = zoneCounts(zones, zonesOf(membersIn(tenant, 'voting')));
  const most = Math.max(...counts.values());
  return view.voters
    .filter((voter) => voter.zone !== zone && counts.get(voter.zone) === most)
    .sort((a, b) => Number(a === view.leader) - Number(b === view.leader))[0];
}
