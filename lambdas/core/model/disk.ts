import * as z from 'zod';
import { logPositionSchema } from '../../../contracts/etcd/raft-log.ts';
import { memberNameSchema } from '../../../contracts/spec/names.ts';
import { restoreSourceSchema } from './restore.ts';

/** The result of examining the copy of one disk. */
export const diskFindingSchema = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('usable'),
    /** Highest revision on the disk, after the deltas after it were replayed. */
    revision: z.int(),
    keys: z.int(),
    /** Revisions that came from deltas. */
    replayed: z.int(),
    /** The end of its Raft log. Absent in records of earlier releases. */
    log: logPositionSchema.optional(),
    /** Deltas were applied on top of entries that were not known to be committed. */
    mixed: z.literal(true).optional(),
    /** The snapshot that was published in S3. Earlier releases left it out if another disk reached as far. */
    source: restoreSourceSchema.optional(),
  }),
  /** Its log is not ahead of a source that was examined before. */
  z.strictObject({ kind: z.literal('behind') }),
  z.strictObject({ kind: z.literal('useless'), problem: z.string() }),
]);

export type DiskFinding = z.infer<typeof diskFindingSchema>;

/** The disk of a lost member, as a source of recovery (S6). */
export const keptDiskSchema = z.strictObject({
  member: memberNameSchema,
  zone: z.string(),
  volumeId: z.string(),
  /** EBS snapshot of the disk. Workers open only copies, never the disk itself. */
  snapshotId: z.string().optional(),
  /** The deltas after this disk's revision are damaged or leave a gap, so only the data on the disk itself counts. */
  alone: z.boolean().optional(),
  found: diskFindingSchema.optional(),
});

export type KeptDisk = z.infer<typeof keptDiskSchema>;

export interface Disk {
  readonly volumeId: string;
  /** `attached`: a task uses it, or it is still being detached. `gone`: only EBS snapshots of it are left. */
  readonly state: 'attached' | 'kept' | 'gone';
  readonly tenantId: string;
  /** The unique id of its tenant (`idOf`). Disks of earlier releases have none. */
  readonly ownerId?: string;
  /** The member or worker that the disk belonged to. */
  readonly memberName: string;
  readonly createdAt: string;
}
