import * as z from 'zod';
import { isoTimeSchema } from '../../spec/names.ts';
import { plural } from '../amounts.ts';

/** The writes of a replaced cluster that its successor lacks. */
export const discardedSchema = z.strictObject({
  /** `unknown`: the end of the old cluster could not be read, so `lastRevision` and `revisions` are lower bounds. */
  extent: z.enum(['nothing', 'known', 'unknown']),
  /** The last revision that was kept. */
  afterRevision: z.int(),
  lastRevision: z.int(),
  /** How many were discarded. The numbers that an earlier restore or recovery has skipped do not count. */
  revisions: z.int(),
  /** Every write that was acknowledged before this time was kept. Null if no such time is known. */
  since: isoTimeSchema.nullable(),
  /** The old cluster was sealed by this time. */
  until: isoTimeSchema,
});

export type Discarded = z.infer<typeof discardedSchema>;

export function describeDiscarded({ extent, afterRevision, revisions, since, until }: Discarded): string {
  if (extent === 'nothing') return 'No acknowledged write was discarded.';
  const period = since === null ? `before ${until}` : `between ${since} and ${until}`;
  const count = `${extent === 'unknown' ? 'at least ' : ''}${plural(revisions, 'revision')}`;
  const what = revisions === 0 ? 'an unknown number of revisions' : count;
  return `Discarded ${what} after revision ${afterRevision}, written ${period}.`;
}
