import * as z from 'zod';
import { operationKinds } from '../../../contracts/api/operation-kinds.ts';
import { isoTimeSchema } from '../../../contracts/spec/names.ts';
import { wantedSchema } from '../../../contracts/spec/spec.ts';
import { fastSchema } from '../operation.ts';
import { without } from '../part.ts';

export const callerLimits = { count: 4, characters: 160 } as const;

/** One of each kind at most. */
const maxDeferred = 8;

export const operationRefSchema = z.strictObject({
  operationId: z.string(),
  kind: z.enum(operationKinds),
  fast: fastSchema,
  /** The operation has begun to change the cluster, so it does not wait for a maintenance window any more. */
  begun: z.literal(true).optional(),
  /** An urgent fleet patch has started the operation, so it does not wait for the maintenance window. */
  ignoresWindow: z.literal(true).optional(),
  /** The former values of the spec's fields that the operation changes. They are restored if it is cancelled. */
  before: wantedSchema.optional(),
  /** When it was requested or started. Its time limit counts from then (features/1-cluster/operations/stuck.ts). */
  since: isoTimeSchema,
  /** Why the operation was cancelled. It rolls back its changes and then ends. */
  cancelled: z.string().max(1_000).optional(),
  /** Its callers, in the order of their requests. The journal copies them to the operation's item. */
  callers: z.array(z.string().max(callerLimits.characters)).max(callerLimits.count).optional(),
});

export const deferredOperationSchema = operationRefSchema.extend({ wanted: wantedSchema.optional() });

/**
 * Deferred operations, which block nothing (deferred.ts). They either wait for the maintenance window, with their new
 * spec values in `wanted`, or are backups and drills, which change nothing.
 */
export const deferredSchema = z.array(deferredOperationSchema).min(1).max(maxDeferred);

export const pauseSchema = z.strictObject({
  since: isoTimeSchema,
  by: z.string(),
  reason: z.string(),
  until: isoTimeSchema.optional().describe("When the pause ends by itself, because of its team's limit."),
});

export const withoutPause = <T extends { readonly paused?: unknown }>(tenant: T): T =>
  without(tenant, 'paused');

export const withoutEndedPause = <T extends { readonly paused?: z.infer<typeof pauseSchema> | undefined }>(
  tenant: T,
  now: Date,
): T => (tenant.paused?.until && new Date(tenant.paused.until) <= now ? withoutPause(tenant) : tenant);

export const withPause = <T extends { readonly paused?: unknown }>(
  tenant: T,
  paused: NonNullable<T['paused']>,
): T => ({ ...tenant, paused });
