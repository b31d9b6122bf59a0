import * as z from 'zod';
import { isoTimeSchema } from '../spec/names.ts';

/** A period to which no restore is possible. The state at `since` and the state at `until` can both be restored. */
export const streamGapSchema = z.strictObject({
  /**
   * `missing`: the changes are not in S3. `damaged`: their delta cannot be read. `untimed`: the changes can be restored
   * by revision, but no member could tell when they were written.
   */
  cause: z.enum(['missing', 'damaged', 'untimed']),
  /** The revision that was current at `since`. */
  afterRevision: z.int(),
  since: isoTimeSchema,
  until: isoTimeSchema,
});

export type StreamGap = z.infer<typeof streamGapSchema>;

export const periodSchema = streamGapSchema.pick({ since: true, until: true });
export type Period = z.infer<typeof periodSchema>;
