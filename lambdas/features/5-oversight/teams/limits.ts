import { plural } from '../../../../contracts/api/amounts.ts';
import type { Team } from '../../../model/team.ts';
import {
  type Footprint,
  isLarger,
  noResources,
  type Resources,
  type TeamUsage,
  teamUsageOf,
} from './usage.ts';

/** What a request would do to one tenant. */
export interface FootprintChange {
  readonly tenantId: string;
  /** Undefined for a new tenant. */
  readonly before: Footprint | undefined;
  readonly after: Footprint;
}

const amounts = {
  tenants: (count: number) => plural(count, 'tenant'),
  vcpu: (count: number) => `${count} vCPU`,
  storageGiB: (count: number) => `${count} GiB of storage`,
};

type Total = keyof typeof amounts;

export const increaseOf = ({ before, after }: FootprintChange, total: Total): number =>
  total === 'tenants' ? Number(before === undefined) : after[total] - (before ?? noResources)[total];

/** Only these limits apply to a request, so a team above a limit can do everything that does not add to it. */
export const raisedTotals = ({ limits }: Team, change: FootprintChange): Total[] =>
  (Object.keys(amounts) as Total[]).filter(
    (total) => limits[total] !== undefined && increaseOf(change, total) > 0,
  );

/** Why the tenant cannot have this size. It may keep a size above the limit, unless it is started with it again. */
export function sizeRefusal(
  { name, limits }: Team,
  { tenantId, before, after }: FootprintChange,
): string | undefined {
  const { largestSize } = limits;
  if (largestSize === undefined || !isLarger(after.size, largestSize)) return undefined;
  // A tenant without vCPUs has no members, as when it is hibernated.
  const starts = before === undefined || (before.vcpu === 0 && after.vcpu > 0);
  if (!starts && !isLarger(after.size, before.size)) return undefined;
  return (
    `Team "${name}" is limited to the size ${largestSize} (largestSize), and "${tenantId}" could become ${after.size}. ` +
    `Keep size and autoscale within ${largestSize}, or ask an administrator to raise the limit in the setting teams.`
  );
}

/**
 * Why the team cannot have this change.
 * @param others the resources of each of its other tenants
 * @param earlier what the earlier changes of a dry run add
 */
export function totalsRefusal(
  team: Team,
  change: FootprintChange,
  others: readonly Resources[],
  earlier: TeamUsage = teamUsageOf([]),
): string | undefined {
  const usage = teamUsageOf(change.before ? [...others, change.before] : others);
  const exceeded = raisedTotals(team, change).filter(
    (total) => usage[total] + earlier[total] + increaseOf(change, total) > team.limits[total]!,
  );
  if (exceeded.length === 0) return undefined;
  const added = (total: Total) => (earlier[total] === 0 ? '' : `, earlier changes add ${earlier[total]}`);
  const reasons = exceeded.map(
    (total) =>
      `Team "${team.name}" is limited to ${amounts[total](team.limits[total]!)} and uses ${usage[total]}${added(total)}, and "${change.tenantId}" would add ${increaseOf(change, total)}.`,
  );
  const remedy = exceeded.includes('tenants') ? 'Delete' : 'Shrink, hibernate or delete';
  return `${reasons.join(' ')} ${remedy} a tenant, or ask an administrator to raise ${exceeded.join(' and ')} in the setting teams.`;
}
