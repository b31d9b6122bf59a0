import * as z from 'zod';
import { isoTimeSchema, memberNameSchema } from '../../../contracts/spec/names.ts';
import { restoreSourceSchema } from './restore.ts';

/** What is read of a recovery that release 0.2 or earlier has decided (released-handover.ts). */
const releasedRecoverySchema = z.looseObject({
  incarnation: z.int().min(1),
  mustBeApproved: z.boolean(),
  heldInStorm: z.boolean().optional(),
  source: restoreSourceSchema.optional(),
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
  /** A recovery of this repair has asked an operator. */
  wasAsked: z.literal(true).optional(),
  /** Since when there has been no quorum. Absent while there is one. */
  quorumLostSince: isoTimeSchema.optional(),
  /** These three are stored by earlier releases only, and are removed when the record is read. */
  recovery: releasedRecoverySchema.optional(),
  approved: z.boolean().optional(),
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
