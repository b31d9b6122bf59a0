// How the API shows the queue of automatic work. Repairs are rate-limited, so each waits for a turn. Planned work on
// healthy tenants, such as replacing a task that AWS will retire, starts only while no repair is waiting.

import * as z from 'zod';
import { isoTimeSchema, tenantIdSchema } from '../../../../contracts/spec/names.ts';
import { type QueuedTenant, queueEntrySchema } from '../../../model/queue-entry.ts';
import { costMsOf, plannedInCell } from '../../../model/rate.ts';
import type { UnhealthyTenant } from '../../../model/reservation.ts';
import { type ClosedZone, isExplained } from '../../../model/zone-closure.ts';

/** The usual time from the start of a replacement on Fargate until the new member votes. */
const replacementMs = 2 * 60_000;
const listedEntries = 10;

export const waitingWorkSchema = queueEntrySchema.pick({ urgency: true, reason: true, startsAt: true });

/** All counts are numbers of tenants. */
export const queueDocumentSchema = z.strictObject({
  repairs: z.strictObject({
    /** Unhealthy and not in the queue: being repaired or recovered, or blocked. */
    inProgress: z.int(),
    waiting: z.int(),
    /** Members are unreachable, but ECS has not confirmed their loss. Not part of the other counts or the estimate. */
    unconfirmed: z.int(),
    /** When the repairs in progress and waiting should be done, if none is blocked. Null if there are none. */
    estimatedEndAt: isoTimeSchema.nullable(),
  }),
  planned: z.strictObject({
    /** Due, and waiting for a turn. */
    waiting: z.int(),
    /** Not due yet. */
    scheduled: z.int(),
    /** When the waiting work should be done. Null if there is none. */
    estimatedEndAt: isoTimeSchema.nullable(),
    /** When the last scheduled work becomes due. Null if there is none. */
    lastScheduledAt: isoTimeSchema.nullable(),
  }),
  /** The first entries: repairs in the order of their turns, then planned work. */
  next: z.array(waitingWorkSchema.extend({ tenantId: tenantIdSchema, cell: z.string() })),
});

export type QueueDocument = z.infer<typeof queueDocumentSchema>;

export interface CellQueue {
  readonly cell: string;
  readonly queued: readonly QueuedTenant[];
  readonly unhealthy: readonly UnhealthyTenant[];
}

/** Summarizes the waiting work of all cells, and estimates when it will be done. */
export function queueDocument(
  cells: readonly CellQueue[],
  closed: ClosedZone | undefined,
  now: Date,
): QueueDocument {
  const at = now.getTime();
  const entries = cells
    .flatMap(({ cell, queued }) =>
      queued.map((entry) => ({ ...entry, cell, ms: Date.parse(entry.startsAt) })),
    )
    .sort((a, b) => a.ms - b.ms);
  // An entry stays in the list for a while after its repair has had its turn.
  const repairs = entries.filter(({ urgency, ms }) => urgency === 'repair' && ms > at);
  const planned = entries.filter(({ urgency }) => urgency === 'planned');
  const due = planned.filter(({ ms }) => ms <= at);

  const waiting = new Set(repairs.map(({ tenantId }) => tenantId));
  const others = cells.flatMap(({ unhealthy }) => unhealthy).filter(({ tenantId }) => !waiting.has(tenantId));
  // A failure that the closure of its zone accounts for counts as in progress, even if ECS has not confirmed it.
  const unconfirmed = others.filter(
    ({ failed }) => failed?.confirmed === false && !isExplained(failed, closed),
  );
  const inProgress = others.length - unconfirmed.length;

  const lastTurn = repairs.at(-1)?.ms ?? at;
  const inFullestCell = Math.max(
    0,
    ...[...Map.groupBy(due, ({ cell }) => cell).values()].map(({ length }) => length),
  );
  // Planned work has a rate limit for the deployment and one for each cell, and the slower of the two decides. `costMs`
  // is the share of the queue's time that an entry takes.
  const dueMs = Math.max(
    due.reduce((sum, { costMs = 0 }) => sum + costMs, 0),
    inFullestCell * costMsOf(plannedInCell),
  );
  const lastDue = planned.reduce(
    (last, { lastStartsAt, startsAt }) => Math.max(last, Date.parse(lastStartsAt ?? startsAt)),
    at,
  );
  return {
    repairs: {
      inProgress,
      waiting: repairs.length,
      unconfirmed: unconfirmed.length,
      estimatedEndAt: inProgress + repairs.length > 0 ? iso(lastTurn + replacementMs) : null,
    },
    planned: {
      waiting: due.length,
      scheduled: planned.length - due.length,
      estimatedEndAt: due.length > 0 ? iso(lastTurn + dueMs + replacementMs) : null,
      lastScheduledAt: lastDue > at ? iso(lastDue) : null,
    },
    next: [...repairs, ...planned]
      .slice(0, listedEntries)
      .map(({ tenantId, cell, urgency, reason, startsAt }) => ({
        tenantId,
        cell,
        urgency,
        reason,
        startsAt,
      })),
  };
}

const iso = (ms: number): string => new Date(ms).toISOString();
