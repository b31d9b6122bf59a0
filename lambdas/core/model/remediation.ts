import * as z from 'zod';
import { logPositionSchema } from '../../../contracts/etcd/raft-log.ts';
import { isoTimeSchema, memberNameSchema } from '../../../contracts/spec/names.ts';
import { seedSchema } from '../../../contracts/wire/seed.ts';
import { keptDiskSchema } from './disk.ts';
import { pinSchema, restoreSourceSchema } from './restore.ts';

/** The candidates from which a cluster without quorum is recovered, and the result once one of them is ready. */
const recoverySchema = z.strictObject({
  incarnation: z.int().min(1),
  /** When this was decided. Absent in records of earlier releases. */
  at: isoTimeSchema.optional(),
  /** The most up-to-date log of all members that answered then. If a member gets ahead of it, the decision is void. */
  log: logPositionSchema.optional(),
  /** The best member that still runs, and the key for its snapshot if it cannot recover in its own task. */
  survivor: memberNameSchema.optional(),
  key: z.string().optional(),
  /** Disks that may hold writes which the survivor lacks (S6). */
  disks: z.array(keptDiskSchema).min(1).optional(),
  /** The newest backup with its deltas. It is used if neither the survivor nor a disk reaches as far. */
  pin: pinSchema.optional(),
  /** The backups or the disks could not be listed. If that works before the result is ready, the decision is void. */
  isPartial: z.literal(true).optional(),
  /** An operator has to approve, whatever the tenant's policy is. */
  mustBeApproved: z.boolean(),
  /** The recovery is on hold during a storm, because no member seems to be left (S8). An operator may approve it. */
  heldInStorm: z.boolean().optional(),
  /** The survivor's backup before the other copies are destroyed. The recovery waits for it until `until`. */
  spare: z.strictObject({ key: z.string(), until: isoTimeSchema }).optional(),
  /** The result is a snapshot in S3, which new tasks restore. */
  source: restoreSourceSchema.optional(),
  /** The result is a one-member cluster on the survivor's disk. */
  seed: seedSchema.optional(),
});

export const remediationSchema = z.strictObject({
  operationId: z.string(),
  kind: z.enum(['remediate', 'recover']),
  since: isoTimeSchema,
  reason: z.string(),
  /** The repair waits for its turn until then. Meanwhile the sweep is responsible for the tenant. */
  waitsUntil: isoTimeSchema.optional(),
  /** When it last had its turn after waiting. */
  resumedAt: isoTimeSchema.optional(),
  /** An operator has approved the recovery with the stated loss. */
  approved: z.boolean().optional(),
  /** Since when there has been no quorum. Absent while there is one. */
  quorumLostSince: isoTimeSchema.optional(),
  recovery: recoverySchema.optional(),
  /** Members that could not recover in their own task. */
  reseedFailed: z.array(memberNameSchema).optional(),
  /** When the hung etcd of each of these members was restarted. */
  restarted: z.record(memberNameSchema, isoTimeSchema).optional(),
  /** No member could be started in this zone, so the other zones may take two members (S4). */
  zoneOut: z.strictObject({ zone: z.string(), since: isoTimeSchema }).optional(),
  /** The progress of reclaiming space in the database. */
  space: z
    .strictObject({
      /** How many revisions of history the last compaction kept. Absent: nothing was compacted. */
      kept: z.int().optional(),
      defragmented: z.array(memberNameSchema),
      /** Saved before the defragmentation is ordered, because the member does not answer while it runs. */
      defragmenting: z.strictObject({ member: memberNameSchema, since: isoTimeSchema }).optional(),
    })
    .optional(),
});

export type Remediation = z.infer<typeof remediationSchema>;
export type Recovery = z.infer<typeof recoverySchema>;

/** The recovery that was decided for the tenant's current incarnation. */
export const recoveryOf = (tenant: {
  readonly remediation?: Remediation | undefined;
  readonly incarnation: { readonly number: number };
}): Recovery | undefined =>
  tenant.remediation?.recovery?.incarnation === tenant.incarnation.number
    ? tenant.remediation.recovery
    : undefined;
