import * as z from 'zod';
import { isoTimeSchema, memberNameSchema } from '../../../contracts/spec/names.ts';
import { workOrderSchema, workProgressSchema } from '../../../contracts/wire/work-order.ts';

/**
 * A worker: a task outside the cluster that restores a backup. Like a member's name, its name is random and never
 * reused. It stays in the record until the function that ordered it has read the result.
 */
export const workSchema = z.strictObject({
  name: memberNameSchema,
  purpose: z.enum(['drill', 'restore']),
  /** The operation that ordered it. Absent for a drill, which yields to any work that an operation orders. */
  operationId: z.string().optional(),
  /** The number of attempts, including this one. */
  attempt: z.int().min(1),
  order: workOrderSchema,
  zone: z.string(),
  requestedAt: isoTimeSchema,
  /** EBS snapshot of a kept disk, from which the worker's disk is made. */
  snapshotId: z.string().optional(),
  /** Launch attempts that ECS has confirmed as refused (`TaskRuntime.launch`). */
  refusals: z.int().min(1).optional(),
  taskArn: z.string().optional(),
  launchedAt: isoTimeSchema.optional(),
  /** Where it joined from, as ECS shows it. */
  ip: z.ipv4().optional(),
  /** The last progress that the worker reported, and when. */
  progress: workProgressSchema.optional(),
  toldAt: isoTimeSchema.optional(),
  /** Since when it has been in the phase that `progress` names. */
  phaseSince: isoTimeSchema.optional(),
});

export type WorkerTask = z.infer<typeof workSchema>;
