import * as z from 'zod';
import { isoTimeSchema } from '../../../contracts/spec/names.ts';
import { type ControllerName, controllerNames } from '../controller-name.ts';
import { timelineEventSchema } from '../operation.ts';
import { unlessEmpty, without, writerOf } from '../part.ts';
import { type QueueEntry, queueEntrySchema } from '../queue-entry.ts';

/** Why the next attempt waits. Removed as soon as the operation gets past the step that failed. */
export const backoffSchema = z.strictObject({
  /** The function whose attempts failed. Other functions do not wait. */
  controller: z.enum(controllerNames),
  failures: z.int().min(1),
  until: isoTimeSchema,
  reason: z.string(),
  /** When the first of these failures occurred. */
  since: isoTimeSchema,
});

export type Backoff = z.infer<typeof backoffSchema>;

/** When the tenant is reconciled next. */
export const scheduleSchema = z.strictObject({
  /** From this time on, the sweep finds the tenant even if every message is lost. */
  nextCheckAt: isoTimeSchema,
  /** When the delayed message that is already queued for a function arrives, so that no second one is sent. */
  messages: z.partialRecord(z.enum(controllerNames), isoTimeSchema).optional(),
  backoff: backoffSchema.optional(),
  /** Its waiting work, as noted in the cell's queue. */
  queued: queueEntrySchema.optional(),
});

export type Schedule = z.infer<typeof scheduleSchema>;
type Scheduled = { readonly schedule: Schedule };

export const withSchedule = writerOf('schedule', scheduleSchema);

export const firstSchedule = (at: Date): Schedule => ({ nextCheckAt: at.toISOString() });

export const dueAt = <T extends Scheduled>(tenant: T, at: Date | number): T =>
  withSchedule(tenant, { nextCheckAt: new Date(at).toISOString() });

/** Time allowed for writing an operation's item before the sweep picks up the operation. */
export const firstCheckMs = 5_000;

/** Backups run concurrently with everything else. Of the other functions, one at a time is responsible. */
const backupMessageOf = ({ schedule: { messages } }: Scheduled) =>
  messages?.backup === undefined ? undefined : { backup: messages.backup };

export function withMessage<T extends Scheduled>(tenant: T, controller: ControllerName, at: Date): T {
  const others = controller === 'backup' ? tenant.schedule.messages : backupMessageOf(tenant);
  return withSchedule(tenant, { messages: { ...others, [controller]: at.toISOString() } });
}

/** Takes over the message that a newer version of the record has for the responsible function. */
export function withMessageOf<T extends Scheduled>(tenant: T, newer: Scheduled): T {
  const { backup: _backup, ...messages } = newer.schedule.messages ?? {};
  return withSchedule(tenant, { messages: unlessEmpty({ ...messages, ...backupMessageOf(tenant) }) });
}

/** For a caller that queues a reconcile immediately. A delayed message must not be taken for that one. */
export const dueNow = <T extends Scheduled>(tenant: T, now: Date): T =>
  withSchedule(tenant, { nextCheckAt: now.toISOString(), messages: backupMessageOf(tenant) });

export const withQueued = <T extends Scheduled>(tenant: T, queued: QueueEntry | undefined): T =>
  withSchedule(tenant, { queued });

/** Forgets the messages and attempts of functions that ran when the record was written. */
export const withScheduleReset = <T extends Scheduled>(tenant: T, now: Date): T =>
  withSchedule(tenant, { nextCheckAt: now.toISOString(), messages: undefined, backoff: undefined });

/**
 * The function that works on the tenant now. `fence` increases with every new lease holder and is sent to the nannies.
 */
export const leaseSchema = z.strictObject({
  holder: z.string(),
  fence: z.int().min(1),
  expiresAt: isoTimeSchema,
});

export type Lease = z.infer<typeof leaseSchema>;

type Leased = { readonly fence: number; readonly lease?: Lease | undefined };

/** A crashed holder leaves its lease in the record. An expired lease is ignored. */
export const isLeased = ({ lease }: Leased, now: Date): boolean =>
  lease !== undefined && Date.parse(lease.expiresAt) > now.getTime();

export const withoutLease = <T extends Leased>(tenant: T): T => without(tenant, 'lease');

/**
 * For a record that is brought back after it was lost. A nanny refuses orders whose fence is lower than one that it has
 * seen, and the lost record may have given out any number of them. Fences grow by one per lease, so the time in
 * milliseconds is higher than all of them.
 */
export const withFencingTokenAfterLoss = <T extends Leased>(tenant: T, now: Date): T => ({
  ...tenant,
  fence: Math.max(tenant.fence, now.getTime()),
});

export const outboxSize = 3;

/** Events that were saved with the change that they describe, and may not be on the timeline yet (save-tenant.ts). */
export const outboxSchema = z
  .array(
    timelineEventSchema
      .pick({
        at: true,
        kind: true,
        message: true,
        requestedBy: true,
        ready: true,
        during: true,
        isDegraded: true,
        overdueAt: true,
        unobservedSince: true,
        discarded: true,
        billed: true,
      })
      .extend({ eventId: z.string().max(26), operationId: z.string().max(64).optional() }),
  )
  .max(outboxSize);
