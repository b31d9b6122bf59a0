import * as z from 'zod';
import { isoTimeSchema } from '../../spec/names.ts';

const isLowerBound = z
  .literal(true)
  .optional()
  .describe('The number of revisions is unknown, and may be higher.');

/** The revisions that a restore in place has dropped. They were written after `since`. */
export const lostSchema = z.strictObject({ revisions: z.int(), isLowerBound, since: isoTimeSchema });
export type Lost = z.infer<typeof lostSchema>;

/** How far a restored state is behind the cluster that it comes from. */
export const behindSchema = z.strictObject({
  revisions: z.int(),
  isLowerBound,
  /** The missing revisions were written in so many seconds before `at`. 0 when none is missing. */
  seconds: z.int(),
  /** When the cluster was observed. */
  at: isoTimeSchema,
  /** False if the cluster did not answer. It may then have accepted writes after `at`. */
  answered: z.boolean(),
});

export type Behind = z.infer<typeof behindSchema>;
