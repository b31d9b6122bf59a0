// A member counts as lost only when ECS or another member confirms that. If all remaining voters are in one zone and
// that zone fails, nobody can. This file decides when their silence alone counts as a possible loss of quorum.

import { hasEnded, type Observation } from '../../../engine/observe/observation.ts';
import { membersIn } from '../../../model/members.ts';
import type { MemberIn } from '../../../model/record/member.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

type Voter = MemberIn<'voting' | 'learner'>;

/** Voters that are silent for this long may be in a zone that is out. */
const silentZoneMs = 3 * 60_000;

/** The voters that have not ended, if they share a zone and none of them answers. */
function silentVoters(voters: readonly Voter[], observation: Observation, now: Date): Voter[] | undefined {
  const left = voters.filter((voter) => !hasEnded(voter, observation, now));
  const areSilent = left.every(
    ({ name, zone }) => zone === left[0]!.zone && observation.nannies[name]?.reachable === false,
  );
  return areSilent ? left : undefined;
}

/** When the voter's silence begins to count. NaN, which fails every comparison, until the record says when it began. */
const lostAt = ({ seen }: Voter): number => Date.parse(seen?.unseenSince ?? '') + silentZoneMs;

/**
 * Whether all voters that are left share a zone and do not answer. No peer can confirm their loss, so it counts as an
 * uncertain one, about which an operator is asked.
 */
export function areSilentInOneZone(
  { remediation }: TenantRecord,
  voters: readonly Voter[],
  observation: Observation,
  now: Date,
): boolean {
  const silent = silentVoters(voters, observation, now);
  // The wait applies only to the beginning of a repair. Once one is open, the silence counts at once.
  return silent?.every((voter) => remediation !== undefined || lostAt(voter) <= now.getTime()) ?? false;
}

/**
 * When such a silence will have lasted long enough. A check has to be scheduled for then, because no event will cause
 * one.
 */
export function silenceCountsAt(tenant: TenantRecord, observation: Observation, now: Date): Date | undefined {
  const at = Math.max(...(silentVoters(membersIn(tenant, 'voting'), observation, now) ?? []).map(lostAt));
  return at > now.getTime() ? new Date(at) : undefined;
}
