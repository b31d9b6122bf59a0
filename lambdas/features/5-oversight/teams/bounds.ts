// The limits of a team that apply to each tenant by itself, unlike the totals in limits.ts.

import { plural } from '../../../../contracts/api/amounts.ts';
import { dayMs } from '../../../../contracts/lib/time-units.ts';
import type { TenantSpec } from '../../../../contracts/spec/spec.ts';
import { monthsWithin, type Team, type TeamLimits } from '../../../model/team.ts';

type Bounded = Partial<Pick<TenantSpec, 'members' | 'volume' | 'monthlyBackups'>>;
type Named = Pick<Team, 'name' | 'limits'>;

const remedy = (limit: keyof TeamLimits) =>
  `or ask an administrator to change ${limit} in the setting teams.`;

/**
 * Why a tenant of the team cannot have this spec. It may keep a value that is outside the bounds, or move it towards them.
 * @param before undefined for a new tenant
 */
export function boundsRefusal(
  { name, limits }: Named,
  before: Bounded | undefined,
  { members, volume, monthlyBackups = 0 }: Bounded,
): string | undefined {
  const { fewestMembers = 0, longestRetentionDays = Infinity } = limits;
  if (members !== undefined && members < Math.min(fewestMembers, before?.members ?? Infinity))
    return `Tenants of team "${name}" need at least ${fewestMembers} members. Set members to ${fewestMembers}, ${remedy('fewestMembers')}`;
  if (limits.volume && volume && volume !== limits.volume && volume !== before?.volume)
    return `Tenants of team "${name}" must have the volume ${limits.volume}. Set volume to ${limits.volume}, ${remedy('volume')}`;
  const months = monthsWithin(longestRetentionDays);
  if (monthlyBackups > Math.max(months, before?.monthlyBackups ?? 0))
    return `${retentionText(name, longestRetentionDays)} Set monthlyBackups to at most ${months}, ${remedy('longestRetentionDays')}`;
  return undefined;
}

const retentionText = (team: string, days: number): string =>
  `Team "${team}" may keep backups for at most ${plural(days, 'day')}.`;

/** Why a snapshot cannot be kept for this long after it was taken. */
export function keepRefusal({ name, limits }: Named, ms: number): string | undefined {
  const days = limits.longestRetentionDays;
  // A period that ends at a date includes that whole day.
  if (days === undefined || Math.floor(ms / dayMs) <= days) return undefined;
  return `${retentionText(name, days)} Choose a shorter period, which counts from the snapshot, ${remedy('longestRetentionDays')}`;
}
