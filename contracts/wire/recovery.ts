import * as z from 'zod';
import { logPositionSchema } from '../etcd/raft-log.ts';
import { seedSchema } from './seed.ts';

/**
 * The routes of the nanny's admin API (admin.ts) that replace a cluster.
 *
 * POST /v1/seal         SealOrder       → {} once etcd has exited and the seal is saved. Leadership is not transferred;
 *                                         the task and the disk stay. Another id replaces the id
 * POST /v1/unseal       SealOrder       → {}. Starts etcd again if the seal has this id and no reseed has begun, and
 *                                         does nothing otherwise
 * GET  /v1/log                          → MemberLog, read from the disk, so it works while etcd is down.
 *                                         409 `no-log` if the disk has no readable log
 * POST /v1/reseed       ReseedOrder     → ReseedProgress. Stops etcd permanently and builds a one-member cluster from its
 *                                         data. Call it again to follow the work; `done` and `failed` are final for an order
 * POST /v1/reseed/start StartSeedOrder  → {} once etcd has been started on the new data (at once if it already was).
 *                                         409 `no-seed` if no seed for this incarnation is ready. Ends a seal
 *
 * A seal survives restarts of the nanny. While it lasts, orders that would start etcd are refused (409 `sealed`), and
 * POST /v1/snapshot uploads every entry of the member's log, committed or not. An unseal or a reseed aborts that
 * snapshot, and none begins while a seed is being built (503 `etcd-down`).
 */

export const sealOrderSchema = z.strictObject({ id: z.string().min(1).max(128) });
export type SealOrder = z.infer<typeof sealOrderSchema>;

export const sealSchema = sealOrderSchema.extend({
  /** The revision that the database had applied when etcd stopped. The log may hold more. Absent if it is unreadable. */
  revision: z.int().optional(),
  /** etcd was in a crash loop, or the disk was full, when the member was sealed. */
  failing: z.literal(true).optional(),
});
export type Seal = z.infer<typeof sealSchema>;

export const memberLogSchema = logPositionSchema;
export type MemberLog = z.infer<typeof memberLogSchema>;

export const reseedOrderSchema = z.strictObject({
  /** The number of the new incarnation. */
  incarnation: z.int().min(2),
  /** The bump puts the new revisions above this one (`bumpFor`). */
  highestRevision: z.int().min(0),
  /** Every lease gets a new ID. If this differs from the previous order, the seed is built again. */
  reissueLeases: z.literal(true).optional(),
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
