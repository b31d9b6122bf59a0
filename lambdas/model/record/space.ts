import * as z from 'zod';
import { isoTimeSchema } from '../../../contracts/spec/names.ts';
import { writerOf } from '../part.ts';
import { databaseUsageSchema } from './database-usage.ts';

export const spaceSchema = z.strictObject({
  /** The leader's `dbSizeInUse`: keys and uncompacted history, without free pages. Accurate to a `dataSizeStep`. */
  dataBytes: z.number().optional(),
  usage: databaseUsageSchema.optional(),
  /** When reclaiming space last failed to help. The next attempt follows after a pause. */
  triedAt: isoTimeSchema.optional(),
});

type Space = z.infer<typeof spaceSchema>;
type WithSpace = { readonly space?: Space | undefined };

const withSpace = writerOf('space', spaceSchema);

/** A value that no member has reported keeps its last one. */
export const withSizes = <T extends WithSpace>(tenant: T, seen: Pick<Space, 'dataBytes' | 'usage'>): T =>
  withSpace(tenant, {
    dataBytes: seen.dataBytes ?? tenant.space?.dataBytes,
    usage: seen.usage ?? tenant.space?.usage,
  });

export const withSpaceTried = <T extends WithSpace>(tenant: T, now: Date): T =>
  withSpace(tenant, { triedAt: now.toISOString() });

/** After a change that may help, the next attempt need not wait. */
export const withoutSpacePause = <T extends WithSpace>(tenant: T): T =>
  withSpace(tenant, { triedAt: undefined });
