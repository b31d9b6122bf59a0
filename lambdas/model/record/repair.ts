import * as z from 'zod';
import { isoTimeSchema, memberNameSchema } from '../../../contracts/spec/names.ts';

/**
 * Repairs start at a limited rate. One that cannot start at once is given a start time, its *turn*. A repair that has
 * never had to wait has none.
 */
const turnSchema = z.discriminatedUnion('name', [
  /** Until its turn, the sweep keeps checking the tenant. */
  z.strictObject({ name: z.literal('waiting'), until: isoTimeSchema }),
  z.strictObject({ name: z.literal('taken'), at: isoTimeSchema }),
]);

/** The repair that is in progress. The tenant's record calls it `remediation`. */
export const remediationSchema = z.strictObject({
  operationId: z.string(),
  kind: z.enum(['remediate', 'recover']),
  since: isoTimeSchema,
  reason: z.string(),
  turn: turnSchema.optional(),
  /** A recovery during this repair has asked an operator for approval. */
  wasAsked: z.literal(true).optional(),
  /** Since when there has been no quorum. Absent while there is one. */
  quorumLostSince: isoTimeSchema.optional(),
  /** Since when the members that answer have shown that an uncertain loss has really stopped the cluster. */
  idleSince: isoTimeSchema.optional(),
  /** When the hung etcd of each of these members was restarted. */
  restarted: z.record(memberNameSchema, isoTimeSchema).optional(),
  /** No member could be started in this zone, so the other zones may take two members (S4). */
  zoneOut: z.strictObject({ zone: z.string(), since: isoTimeSchema }).optional(),
  /** The progress of reclaiming space in the database. */
  space: z
    .strictObject({
      /** How many revisions of history the last compaction kept. Absent: nothing was compacted. */
      kept: z.int().optional(),
      /** The last compaction ran under NOSPACE, so no write has added history since. */
      wasFull: z.literal(true).optional(),
      defragmented: z.array(memberNameSchema),
      /** Saved before the defragmentation is ordered, because the member does not answer while it runs. */
      defragmenting: z.strictObject({ member: memberNameSchema, since: isoTimeSchema }).optional(),
    })
    .optional(),
});

export type Remediation = z.infer<typeof remediationSchema>;

type InRepair = { readonly remediation?: Remediation | undefined };

/** Until when the tenant's repair waits for its turn. Undefined if none waits. */
export const turnOf = ({ remediation }: InRepair): string | undefined =>
  remediation?.turn?.name === 'waiting' ? remediation.turn.until : undefined;

/** When the repair began, or continued after it had waited. */
export const runningSince = ({ turn, since }: Remediation): string =>
  turn?.name === 'taken' ? turn.at : since;
