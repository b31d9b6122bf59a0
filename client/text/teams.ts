import { sizesInOrder } from '../../contracts/spec/sizes.ts';
import type { TeamDocument } from '../api/documents.ts';

/** A team's usage of one resource, against its limit. */
export interface TeamMeasure {
  readonly title: string;
  /** Such as `3 of 5`, or `3` without a limit. */
  readonly text: string;
  /** A team can be above a limit that was lowered. */
  readonly isOver: boolean;
  /** The used share of the limit, from 0 to 1. Absent without a limit, and for the size. */
  readonly share?: number;
}

export const measureTitles = ['Tenants', 'vCPU', 'Storage', 'Largest size'] as const;

function total(title: string, used: number, limit: number | undefined, unit = ''): TeamMeasure {
  if (limit === undefined) return { title, text: `${used}${unit}`, isOver: false };
  return {
    title,
    text: `${used} of ${limit}${unit}`,
    isOver: used > limit,
    share: used >= limit ? 1 : used / limit,
  };
}

/** In the order of `measureTitles`. */
export function measuresOf({ usage, limits }: TeamDocument): TeamMeasure[] {
  const [used, limit] = [usage.largestSize, limits.largestSize];
  return [
    total(measureTitles[0], usage.tenants, limits.tenants),
    total(measureTitles[1], usage.vcpu, limits.vcpu),
    total(measureTitles[2], usage.storageGiB, limits.storageGiB, ' GiB'),
    {
      title: measureTitles[3],
      text: `${used ?? 'none'}${limit ? ` (limit ${limit})` : ''}`,
      isOver:
        used !== null && limit !== undefined && sizesInOrder.indexOf(used) > sizesInOrder.indexOf(limit),
    },
  ];
}

/** The limits that apply to each tenant by itself. */
export function boundsText({ limits }: TeamDocument): string {
  const { fewestMembers, volume, longestRetentionDays, longestPauseHours } = limits;
  const bounds = [
    fewestMembers && `at least ${fewestMembers} members`,
    volume && `only ${volume} volumes`,
    longestRetentionDays && `backups for at most ${longestRetentionDays} days`,
    longestPauseHours && `pauses of at most ${longestPauseHours} h`,
  ];
  return bounds.filter(Boolean).join(', ') || 'none';
}

export const monthlyCost = (usd: number): string =>
  usd.toLocaleString('en-US', { style: 'currency', currency: 'USD' });

/** What the figures of a team do not show by themselves. */
export function teamWarnings(team: TeamDocument): string[] {
  const over = measuresOf(team).filter(({ isOver }) => isOver);
  const list = over.map(({ title, text }) => `${title}: ${text}`).join('; ');
  return [
    ...(over.length > 0
      ? [
          `Team ${team.name} is above its limits (${list}). Its tenants keep running, but it cannot ask for more.`,
        ]
      : []),
    ...team.unreadable.map(
      (tenantId) => `The record of "${tenantId}" is unreadable, so its resources and its cost are left out.`,
    ),
  ];
}

export const costNote = ({ cost }: TeamDocument): string =>
  `Costs are estimates at the list prices of ${cost.region}. They leave out the deployment's fixed cost, writes, kept snapshots, Object Lock and a copy of the backups.`;
