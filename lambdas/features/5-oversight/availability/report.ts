import * as z from 'zod';
import { shareRange } from '../../../../contracts/api/monitoring/share-range.ts';
import { discardedSchema } from '../../../../contracts/api/restore/discarded.ts';
import { isoTimeSchema, tenantIdSchema } from '../../../../contracts/spec/names.ts';
import type { TimelineEvent } from '../../../model/operation.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import type { DeletedTenant } from './deleted.ts';
import { type Stretch, stretchesOf } from './periods.ts';

const spanSchema = z.strictObject({ from: isoTimeSchema, to: isoTimeSchema, seconds: z.number() });

export const availabilitySchema = z.strictObject({
  tenantId: tenantIdSchema,
  since: isoTimeSchema.describe(
    'The requested start, the creation of the tenant or 13 months ago, whichever is latest.',
  ),
  until: isoTimeSchema,
  readyShare: z.number().nullable().describe('`ready / (ready + down)`, from 0 to 1. Null if both are 0.'),
  readyShareRange: z
    .strictObject({ least: z.number(), most: z.number() })
    .nullable()
    .describe('The share if all unknown time was an outage, and if none of it was.'),
  degradedSeconds: z
    .number()
    .describe('The part of `seconds.ready` in which a member was slow or unhealthy.'),
  deletedAt: isoTimeSchema.optional(),
  seconds: z.strictObject({
    ready: z.number(),
    down: z.number(),
    unknown: z.number().describe('The control plane did not observe the tenant, or could not tell.'),
    excluded: z.number().describe('The tenant was being created, hibernated, woken or deleted.'),
  }),
  outageCount: z.int(),
  outages: z
    .array(
      spanSchema.extend({
        isOngoing: z.boolean(),
        isPlanned: z
          .boolean()
          .describe('A restore, or a hibernation or move that was given up, stopped the cluster.'),
        reason: z.string().describe('The reason of the condition `Ready`.'),
        message: z.string(),
        discarded: z.array(discardedSchema).describe('One entry for each recovery or restore.'),
      }),
    )
    .describe('Oldest first, and cut to the period.'),
  degraded: z.array(spanSchema),
  unknown: z.array(spanSchema),
  excluded: z.array(spanSchema),
  isTruncated: z.boolean().describe('The lists have only their newest entries. The totals are complete.'),
});

export type AvailabilityReport = z.infer<typeof availabilitySchema>;

export interface ReportRequest {
  readonly sinceMs: number;
  readonly untilMs: number;
  /** The maximum length of each list. */
  readonly most: number;
}

const iso = (ms: number): string => new Date(ms).toISOString();

/** @param history oldest first, from the last time before the period at which the tenant was ready */
export function availabilityOf(
  tenant: TenantRecord | DeletedTenant,
  history: readonly TimelineEvent[],
  { sinceMs, untilMs, most }: ReportRequest,
  now: Date,
): AvailabilityReport {
  const startMs = Math.min(Math.max(sinceMs, Date.parse(tenant.createdAt)), untilMs);
  const all = stretchesOf(tenant, history, now);
  const within = (wanted: Stretch['state']) =>
    all.filter(({ state, from, to }) => state === wanted && to > startMs && from < untilMs);
  const span = (stretch: Stretch) => {
    const [from, to] = [Math.max(stretch.from, startMs), Math.min(stretch.to, untilMs)];
    return { from: iso(from), to: iso(to), seconds: (to - from) / 1000 };
  };
  const total = (...states: Stretch['state'][]) =>
    Math.round(states.flatMap(within).reduce((sum, each) => sum + span(each).seconds * 1000, 0)) / 1000;
  const seconds = {
    ready: total('ready', 'degraded'),
    down: total('down'),
    unknown: total('unknown'),
    excluded: total('excluded'),
  };
  const [outages, unknown, excluded] = [within('down'), within('unknown'), within('excluded')];
  const discards = history.filter(({ discarded }) => discarded !== undefined);
  return {
    tenantId: tenant.tenantId,
    since: iso(startMs),
    until: iso(untilMs),
    readyShare: seconds.ready + seconds.down === 0 ? null : seconds.ready / (seconds.ready + seconds.down),
    readyShareRange: shareRange(seconds),
    degradedSeconds: total('degraded'),
    ...('deletedAt' in tenant && { deletedAt: tenant.deletedAt }),
    seconds,
    outageCount: outages.length,
    outages: outages.slice(-most).map((outage) => ({
      ...span(outage),
      // Only the last stretch of an existing tenant ends now.
      isOngoing: outage.to === now.getTime(),
      // A requested operation or a move caused it. A wake that is overdue does not count as planned.
      isPlanned:
        (outage.cause!.during !== undefined && outage.cause!.overdueAt === undefined) ||
        outage.cause!.ready!.reason === 'Moved',
      reason: outage.cause!.ready!.reason,
      message: outage.cause!.message,
      discarded: discards
        .filter(({ at }) => Date.parse(at) >= outage.from && Date.parse(at) <= outage.to)
        .map(({ discarded }) => discarded!),
    })),
    degraded: within('degraded').slice(-most).map(span),
    unknown: unknown.slice(-most).map(span),
    excluded: excluded.slice(-most).map(span),
    isTruncated: [within('degraded'), outages, unknown, excluded].some(({ length }) => length > most),
  };
}
