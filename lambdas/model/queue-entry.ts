import * as z from 'zod';
import { isoTimeSchema } from '../../contracts/spec/names.ts';

/** Work on a tenant that waits for its turn. A recovery never waits. */
export const queueEntrySchema = z.strictObject({
  /** `repair`: the tenant has lost redundancy. `planned`: it is healthy. */
  urgency: z.enum(['repair', 'planned']),
  reason: z.string(),
  /** When a repair has its turn, or from when planned work may begin. */
  startsAt: isoTimeSchema,
  /** For several retirements, the same for the last one. */
  lastStartsAt: isoTimeSchema.optional(),
  /** How much of the queue's time planned work will take. */
  costMs: z.int().min(0).optional(),
});

export type QueueEntry = z.infer<typeof queueEntrySchema>;
export type QueuedTenant = QueueEntry & { readonly tenantId: string };
