import * as z from 'zod';
import { isoTimeSchema } from '../../../contracts/spec/names.ts';
import { sizeSchema } from '../../../contracts/spec/spec.ts';

/** The size recommended for a tenant's load (features/1-cluster/sizing/plan.ts). */
export const sizingSchema = z.strictObject({
  /** When CloudWatch was last queried. */
  at: isoTimeSchema,
  /** Absent if there are not enough metrics. */
  recommended: sizeSchema.optional(),
  reason: z.string(),
  /** Size that members had then, and since when. */
  size: sizeSchema,
  since: isoTimeSchema,
  /** When autoscale last changed the size. */
  changedAt: isoTimeSchema.optional(),
  /** Why autoscale does not follow the advice now; absent when it does, or is off. */
  held: z.string().optional(),
});

export type Sizing = z.infer<typeof sizingSchema>;
