// The backup bucket, the *source*, can be replicated to a *copy* at a second site. These objects and limits show whether
// the copy is up to date, and whether drills (test restores) succeed there.

import * as z from 'zod';
import { isoTimeSchema } from '../../spec/names.ts';

/** The source writes this object every minute. Its age in the copy is the replication lag. */
export const heartbeatKey = 'heartbeat.json';
export const heartbeatSchema = z.object({ at: isoTimeSchema });

/** A copy whose newest heartbeat is older than this is not being replicated to. */
export const copyLagLimitSeconds = 15 * 60;

/** The results of the drills at the second site. This object exists only in the copy. */
export const drillsKey = 'drills.json';

export const copyDrillSchema = z.object({
  at: isoTimeSchema,
  /** `waiting`: objects are missing, but may still be replicating. */
  state: z.enum(['verified', 'waiting', 'failed']),
  message: z.string(),
  /** The revision that the next drill has to reach, after one that found objects missing. */
  awaited: z.int().optional(),
});
export type CopyDrill = z.infer<typeof copyDrillSchema>;

/** By tenant name. */
export const copyDrillsSchema = z.record(z.string(), copyDrillSchema);
export type CopyDrills = z.infer<typeof copyDrillsSchema>;

/** Drills are daily, so one that is three days old means that they do not keep up. */
export const isUnverified = ({ state, at }: CopyDrill, now: Date): boolean =>
  state === 'failed' || now.getTime() - Date.parse(at) > 3 * 86_400_000;

/** After the name of the copy, the name of the bucket into which `nanny backup recover` copies old versions. */
export const recoveredSuffix = '-old';
