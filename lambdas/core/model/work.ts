import * as z from 'zod';
import { etcdVersionSchema, isoTimeSchema } from './names.ts';
import { logPositionSchema } from './raft-log.ts';

/**
 * Work that a nanny does in a task of its own, beside the cluster. It makes a scratch etcd of a backup (or of a kept
 * disk) and replays the segments behind it. A drill then compares the result with the cluster. A restore saves it as
 * one snapshot, from which every member of a new incarnation starts. The nanny gets its order from `join`, reports
 * through `work`, and ends when the answer is `leave`.
 */

export const workSourceSchema = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('full'),
    key: z.string(),
    sha256: z.string(),
    bytes: z.int(),
    /** Highest revision after the restore, `bumpRevision` included. */
    revision: z.int(),
    /** Only if the backup is a `beginning`: see `Backup`. */
    bumpRevision: z.int().min(1).optional(),
  }),
  /** The task's own volume is a copy of a lost member's disk. A scratch etcd opens it only to save its data (S6). */
  z.strictObject({
    kind: z.literal('disk'),
    /** Another source has a log that reaches this far. Unless the disk is ahead of it, the work ends with `behind`. */
    beyond: logPositionSchema.optional(),
  }),
]);

export const workOrderSchema = z.strictObject({
  /** ULID. */
  orderId: z.string(),
  bucket: z.string(),
  /** Where the source and the deltas are, if not in `bucket`. */
  sourceBucket: z.string().optional(),
  etcdVersion: etcdVersionSchema,
  source: workSourceSchema,
  /** Where the segments that follow are (`deltaPrefix`): the worker lists them. Absent: the source alone. */
  deltas: z
    .strictObject({
      prefix: z.string(),
      /** Keys of damaged segments, which the worker ignores. */
      except: z.array(z.string()).optional(),
    })
    .optional(),
  /** Where the replay ends: with this revision, or with the last one that was seen by this time. @default to the end */
  until: z.strictObject({ revision: z.int().optional(), at: isoTimeSchema.optional() }).optional(),
  /** The scratch etcd is compacted here before it is hashed: HashKVs compare only after the same compaction. */
  compactRevision: z.int().optional(),
  /**
   * The result is published under this key, unless the key exists. Absent: a drill. `above` is in orders of earlier
   * releases and is ignored.
   */
  output: z.strictObject({ key: z.string(), above: z.int().optional() }).optional(),
});

export type WorkOrder = z.infer<typeof workOrderSchema>;

export const workPhases = ['downloading', 'restoring', 'replaying', 'checking', 'uploading'] as const;

export const workResultSchema = z.strictObject({
  /** Of the state that was made; before any bump. */
  revision: z.int(),
  keys: z.int(),
  /** HashKV at `revision`. */
  hash: z.int(),
  compactRevision: z.int(),
  /** Revisions that came from segments. */
  replayed: z.int(),
  /** When the last of them was seen by the nanny that shipped it. */
  lastSeenAt: isoTimeSchema.optional(),
  /** Leases that were granted anew, with their full time to live. */
  leases: z.int(),
  seconds: z.number(),
  /** Only for a disk: the end of its log, and how many entries of it were not known to be committed. All are applied. */
  log: logPositionSchema.extend({ uncommitted: z.int() }).optional(),
  /** What was published, if the order asked for that. */
  output: z.strictObject({ key: z.string(), sha256: z.string(), bytes: z.int() }).optional(),
});

export type WorkResult = z.infer<typeof workResultSchema>;

export const workProgressSchema = z.discriminatedUnion('state', [
  z.strictObject({
    state: z.literal('running'),
    phase: z.enum(workPhases),
    /** Of the phase; absent where there is nothing to count. */
    bytes: z.int().optional(),
    totalBytes: z.int().optional(),
  }),
  z.strictObject({ state: z.literal('done'), result: workResultSchema }),
  z.strictObject({
    state: z.literal('failed'),
    /**
     * `damaged`: an object (`key`) is missing or is not what was stored; trying again is of no use. `gap`: the segments
     * do not follow each other. `unusable`: etcd cannot use the data. `passing`: a fault of S3 or of the machine;
     * another task may succeed. `behind`: see `beyond`.
     */
    code: z.enum(['damaged', 'gap', 'unusable', 'passing', 'behind']),
    problem: z.string(),
    key: z.string().optional(),
  }),
]);

export type WorkProgress = z.infer<typeof workProgressSchema>;
