import * as z from 'zod';
import { logPositionSchema } from '../etcd/raft-log.ts';
import { isoTimeSchema } from '../spec/names.ts';
import { seedSchema } from './seed.ts';

/**
 * The routes of the nanny's admin API (admin.ts) that a recovery from quorum loss uses. Nannies of earlier releases
 * answer 404 `not-found`.
 *
 * GET  /v1/log                          → MemberLog, read from the disk, so it works while etcd is down.
 *                                         409 `no-log` if the disk has no readable log
 * POST /v1/reseed       ReseedOrder     → ReseedProgress. Stops etcd permanently and builds a one-member cluster from its
 *                                         data. Call it again to follow the work; `done` and `failed` are final
 * POST /v1/reseed/start StartSeedOrder  → {} once etcd has been started on the new data (at once if it already was).
 *                                         409 `no-seed` if no seed for this incarnation is ready
 */

export const memberLogSchema = logPositionSchema.extend({
  /** When the member's last successful linearizable read began. Its log holds everything committed before that. */
  currentAt: isoTimeSchema.optional(),
});
export type MemberLog = z.infer<typeof memberLogSchema>;

export const reseedOrderSchema = z.strictObject({
  /** The number of the new incarnation. */
  incarnation: z.int().min(2),
  /** The bump puts the new revisions above this one (`bumpFor`). */
  highestRevision: z.int().min(0),
});
export type ReseedOrder = z.infer<typeof reseedOrderSchema>;

export const reseedProgressSchema = z.discriminatedUnion('state', [
  z.strictObject({ state: z.literal('running') }),
  z.strictObject({ state: z.literal('done'), seed: seedSchema }),
  z.strictObject({ state: z.literal('failed'), problem: z.string() }),
]);
export type ReseedProgress = z.infer<typeof reseedProgressSchema>;

export const startSeedOrderSchema = z.strictObject({
  incarnation: z.int().min(2),
  etcdArguments: z.array(z.string()),
});
export type StartSeedOrder = z.infer<typeof startSeedOrderSchema>;
