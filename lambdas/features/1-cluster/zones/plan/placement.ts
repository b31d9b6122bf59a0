// Gives up on a new member that cannot start in its Availability Zone, so that another zone is tried. A zone that is named
// as `badZone` in a step is avoided for the next ten minutes (model/record/zones.ts).

import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { MembershipStep, TaskStep } from '../../../../engine/step-sets.ts';
import { dueShard } from '../../../../model/due-shard.ts';
import { membersIn } from '../../../../model/members.ts';
import type { Member } from '../../../../model/record/member.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { hasNospace } from '../../space/observe.ts';
import { avoidedZone, usableZones } from '../open-zones.ts';
import { chooseZones } from '../spread.ts';

/** A zone is out if AWS refuses to start a member there, or a started one does not join, for this long. */
const stuckMs = { requested: 30_000, launching: 3 * 60_000 };

/** For how many seconds the member has failed to start, if that is long enough to blame its zone. */
function stuckSeconds(member: Member, now: Date): number | undefined {
  if (member.state !== 'requested' && member.state !== 'launching') return undefined;
  const since = member.state === 'launching' ? member.launchedAt : member.refusedSince;
  const ms = since === undefined ? 0 : now.getTime() - Date.parse(since);
  return ms >= stuckMs[member.state] ? Math.round(ms / 1000) : undefined;
}

/** The new member of a formed cluster that cannot start in its zone, and why. */
export function stuckNewMember(
  tenant: TenantRecord,
  now: Date,
): { member: Member; reason: string } | undefined {
  const [member] = membersIn(tenant, 'requested', 'launching', 'joined', 'learner');
  if (member === undefined) return undefined;
  if (member.zone === avoidedZone(tenant, now)) return { member, reason: `${member.zone} is closed` };
  const seconds = stuckSeconds(member, now);
  return seconds === undefined
    ? undefined
    : { member, reason: `no member could be started in ${member.zone} for ${seconds} s` };
}

/**
 * Gives up a new member that cannot start in its zone, if the zone is closed or the database is full. A cluster that serves
 * can wait for the zone. One with a full database takes no writes until its members have a larger quota.
 */
export function leaveZone(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
): Decision<MembershipStep> | undefined {
  const { member, reason } = stuckNewMember(tenant, now) ?? {};
  if (member === undefined || reason === undefined) return undefined;
  const remove = { kind: 'remove-member', member: member.name, reason } as const;
  if (member.zone === avoidedZone(tenant, now)) return step(remove);
  return hasNospace(tenant, observation)
    ? step({ ...remove, reason: `${reason}, and the database is full`, badZone: member.zone })
    : undefined;
}

/** Zones for the members that a new incarnation lacks besides `placed`. */
export function zonesForMissing(
  tenant: TenantRecord,
  placed: readonly Member[],
  zones: readonly string[],
  now: Date,
): string[] {
  const usable = usableZones(tenant, zones, now);
  const missing = Math.max(0, tenant.spec.members - placed.length);
  const taken = placed.map(({ zone }) => zone);
  return chooseZones(usable, taken, missing, dueShard(tenant.tenantId) % usable.length);
}

/**
 * Drops a member of a new incarnation that cannot start in its zone. If no other member gets further either, the zone is
 * not the cause.
 */
export function dropStuck(members: readonly Member[], now: Date): Decision<TaskStep> | undefined {
  for (const member of members) {
    const seconds = stuckSeconds(member, now);
    // `launching` is further than `requested`, and every later state is further than both.
    const isFurther = ({ state }: Member): boolean => state !== 'requested' && state !== member.state;
    if (seconds === undefined || (members.length > 1 && !members.some(isFurther))) continue;
    const reason = `no member could be started in ${member.zone} for ${seconds} s`;
    return step({ kind: 'drop-member', member: member.name, reason, badZone: member.zone });
  }
  return undefined;
}
