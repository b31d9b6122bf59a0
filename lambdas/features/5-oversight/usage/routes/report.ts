import * as z from 'zod';
import type { Billed } from '../../../../../contracts/api/cost/billed.ts';
import { hoursPerMonth } from '../../../../../contracts/api/cost/prices.ts';
import { usdPerMonthOf } from '../../../../../contracts/api/cost/tenant.ts';
import { labelsOf } from '../../../../../contracts/api/team-labels.ts';
import { hourMs } from '../../../../../contracts/lib/time-units.ts';
import { type Labels, labelsSchema } from '../../../../../contracts/spec/labels.ts';
import { isoTimeSchema } from '../../../../../contracts/spec/names.ts';
import { sizeClasses } from '../../../../../contracts/spec/spec.ts';
import { type Team, teamOf } from '../../../../model/team.ts';

export const usageSchema = z.strictObject({
  tenantId: z.string(),
  id: z.string().describe('Tells apart tenants that have had the same name.'),
  team: z.string().nullable().describe('The team whose prefix the name has now.'),
  labels: labelsSchema.describe('As they are now, or were at the deletion.'),
  deletedAt: isoTimeSchema.nullable(),
  since: isoTimeSchema.describe('The start of the month, or the creation.'),
  until: isoTimeSchema.describe('The end of the month, the deletion, or now.'),
  hours: z.number().describe('From `since` to `until`.'),
  unknownHours: z
    .number()
    .describe('Hours whose resources were not recorded. The amounts below leave them out.'),
  memberHours: z.number(),
  vcpuHours: z.number(),
  memoryGiBHours: z.number(),
  storageGiBHours: z.number(),
  usd: z.number().describe('An estimate, like the cost of a team.'),
});

export type Usage = z.infer<typeof usageSchema>;

/** A tenant that exists or has been deleted. */
export interface Subject {
  readonly tenantId: string;
  readonly id: string;
  readonly createdAt: string;
  readonly deletedAt?: string;
  readonly labels?: Labels | undefined;
  /** Its resources since the last change. Unknown for a tenant that a release before 0.8 has deleted. */
  readonly billed?: Billed | undefined;
}

export interface Period {
  readonly sinceMs: number;
  readonly untilMs: number;
}

/** The resources that a tenant had until a time. */
export interface BilledChange {
  readonly at: string;
  readonly billed: Billed;
}

/** The part of the period in which the tenant existed; undefined if there is none. */
export function lifeWithin({ createdAt, deletedAt }: Subject, period: Period): Period | undefined {
  const sinceMs = Math.max(period.sinceMs, Date.parse(createdAt));
  const untilMs = Math.min(period.untilMs, deletedAt === undefined ? Infinity : Date.parse(deletedAt));
  return sinceMs < untilMs ? { sinceMs, untilMs } : undefined;
}

/** @param changes the tenant's own, oldest first, including all since the start of the period */
export function usageOf(
  tenant: Subject,
  changes: readonly BilledChange[],
  { sinceMs, untilMs }: Period,
  teams: readonly Team[] | undefined,
): Usage {
  const clamped = (ms: number) => Math.min(Math.max(ms, sinceMs), untilMs);
  const ends = [...changes.map(({ at }) => clamped(Date.parse(at))), untilMs];
  const parts = ends.map((endMs, n) => ({
    hours: (endMs - (ends[n - 1] ?? sinceMs)) / hourMs,
    billed: changes[n]?.billed ?? tenant.billed,
  }));
  const total = (perHour: (billed: Billed) => number): number =>
    parts.reduce((sum, { hours, billed }) => sum + (billed && hours > 0 ? hours * perHour(billed) : 0), 0);
  const team = teamOf(teams, tenant.tenantId);
  return {
    tenantId: tenant.tenantId,
    id: tenant.id,
    team: team?.name ?? null,
    labels: labelsOf(team, tenant.labels),
    deletedAt: tenant.deletedAt ?? null,
    since: new Date(sinceMs).toISOString(),
    until: new Date(untilMs).toISOString(),
    hours: (untilMs - sinceMs) / hourMs,
    unknownHours: tenant.billed ? 0 : parts.at(-1)!.hours,
    memberHours: total(({ members }) => members),
    vcpuHours: total(({ members, size }) => (members * sizeClasses[size].cpu) / 1024),
    memoryGiBHours: total(({ members, size }) => (members * sizeClasses[size].memory) / 1024),
    storageGiBHours: total(({ members, storageGiB }) => members * storageGiB),
    usd: total((billed) => usdPerMonthOf(billed) / hoursPerMonth),
  };
}
