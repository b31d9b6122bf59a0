import * as z from 'zod';
import { discardedSchema } from '../../../contracts/api/restore/discarded.ts';
import { pinSchema } from '../../../contracts/api/restore/pin.ts';
import { logPositionSchema } from '../../../contracts/etcd/raft-log.ts';
import { isoTimeSchema, memberNameSchema } from '../../../contracts/spec/names.ts';
import { seedSchema } from '../../../contracts/wire/seed.ts';
import { keptDiskSchema } from '../disk.ts';
import { keptTextLength } from '../part.ts';
import { restoreSourceSchema } from './restore-source.ts';

/**
 * A handover replaces a tenant's cluster: for a recovery, a restore in place, a hibernation or a wake
 * (docs/development/handover.md). features/4-lifecycle/handover/plan/plan.ts moves it through its stages.
 */

// The record has a size limit, so the entries of lists are bounded. No id or key that we or AWS make is nearly as long.
const id = z.string().max(64);
const key = z.string().max(255);
/** The limit of `saved`, which holds members' snapshots and examined disks. There are at most seven of each. */
const mostSaved = 10;

const since = isoTimeSchema;
const stageSchema = z.discriminatedUnion('name', [
  /** The old cluster is untouched. */
  z.strictObject({ name: z.literal('prepare'), since }),
  /** Members are sealed or stopped until the rest is no quorum. */
  z.strictObject({ name: z.literal('seal'), since }),
  /** The old cluster takes no writes, so what is read from it now is final. */
  z.strictObject({ name: z.literal('verify'), since }),
  /**
   * The source is decided. Without `source`, it is the seed. `failure`: how etcd failed to start from it last time, as the
   * `kind` of a `StartFailureCause`. Any other text equals no kind, and so costs one more attempt.
   */
  z.strictObject({
    name: z.literal('start'),
    since,
    source: restoreSourceSchema.optional(),
    failure: z.string().optional(),
  }),
  /** The old cluster continues, and its members are unsealed. */
  z.strictObject({ name: z.literal('undo'), since, reason: z.string() }),
]);

/** The backups and disks from which the cluster could be rebuilt. A part that could not be listed is absent. */
const listingSchema = z.strictObject({
  at: isoTimeSchema,
  /** It was made after the old cluster was sealed, and so were the copies of its disks. */
  isFinal: z.boolean(),
  disks: z.array(keptDiskSchema.extend({ zone: id, volumeId: id, snapshotId: id.optional() })).optional(),
  backups: z
    .strictObject({
      /** The newest backup with its deltas. */
      pin: pinSchema.optional(),
      /** The members whose tasks had stopped by then. Another one may have uploaded more before it stopped. */
      stopped: z.array(memberNameSchema),
      /** Why there is no `pin`. */
      problem: z.string().optional(),
      /** The backup is from before the last recovery, and disks from that time, which may be newer, still exist. */
      isOlderThanDisks: z.literal(true).optional(),
      /** For each saved disk of an earlier cluster: the revision up to which it has the lost cluster's writes. */
      common: z.record(memberNameSchema, z.int()).optional(),
    })
    .optional(),
});

/** A snapshot in the bucket that new tasks can restore. */
const savedSchema = z.strictObject({
  source: restoreSourceSchema.extend({ key, sha256: id }),
  /** The member or the backup id that it was made from. */
  from: key,
  /** It holds every entry of a Raft log that ends here. Absent if it holds only applied entries. */
  log: logPositionSchema.optional(),
  /** Deltas were applied on top of entries that were not known to be committed. */
  mixed: z.literal(true).optional(),
});

/**
 * A source that has failed. `what` is the key of a snapshot, `backup <id>`, `seed <member>` or `snapshot <member>`. With
 * `leases <member>`, that member's seed is used although it cannot get new lease IDs.
 */
const setAsideSchema = z.strictObject({
  what: key,
  problem: z.string(),
  /** It is tried again after this time, or once the spec is past this generation. */
  until: isoTimeSchema.optional(),
  generation: z.int().optional(),
});

/** Risks by their keys (features/4-lifecycle/handover/plan/risks.ts). Writes after `revision` may be lost; without it, none are. */
const riskFields = { risks: z.array(id), revision: z.int().optional() };
const acceptedSchema = z.strictObject(riskFields);
const questionSchema = z.strictObject({
  /** Its `risks` also hold the key of the verdict that its text states (`verdictKeysOf` in approval.ts). */
  ...riskFields,
  id: z.string(),
  text: z.string(),
  /** Nothing else has been asked during this recovery or operation. */
  isFirst: z.boolean(),
});

export const handoverSchema = z.strictObject({
  /** Also the id of the seals that this handover puts on members. A sealed member keeps its etcd stopped. */
  id: z.string(),
  cause: z.enum(['recover', 'restore', 'hibernate', 'wake']),
  /** The operation, or for a recovery the repair, that it belongs to. It ends with that. */
  operationId: z.string(),
  /** The incarnation that is replaced. */
  incarnation: z.int().min(1),
  reason: z.string(),
  stage: stageSchema,
  /** Tasks of the old cluster may have been told to stop, so it cannot be undone. */
  isIrreversible: z.literal(true).optional(),
  /** A new member of a restore that has just failed to load the data. */
  failedLoad: z.strictObject({ member: memberNameSchema, problem: z.string().max(200) }).optional(),
  /** Members that were seen sealed or stopped. */
  sealed: z.array(memberNameSchema).optional(),
  /** Those of them that were seen with a seal that survives a restart of their container. */
  durablySealed: z.array(memberNameSchema).optional(),
  /** The fewest voters that a member's etcd or disk has listed. A stopped etcd does not report it. */
  voters: z.int().optional(),
  /** The revision that each member was last seen to have applied. A stopped etcd does not report it. */
  applied: z.record(memberNameSchema, z.int()).optional(),
  /** The revision of a source that was verified and then failed. Read it with `requiredRevisionOf`. */
  bound: z.int().optional(),
  /** What the chosen source lacks. It goes to the timeline when the next cluster has formed. */
  discarded: discardedSchema.optional(),

  listing: listingSchema.optional(),
  /** The snapshot that a member is uploading. */
  saving: z
    .strictObject({
      member: memberNameSchema,
      key: z.string(),
      log: logPositionSchema.optional(),
      since,
      failures: z.int().optional(),
    })
    .optional(),
  saved: z.array(savedSchema).max(mostSaved).optional(),
  /** The one-member cluster that a survivor has built on its own disk. `isOutdated`: it is being built again. */
  seed: seedSchema.extend({ member: memberNameSchema, isOutdated: z.literal(true).optional() }).optional(),
  setAside: z
    .array(setAsideSchema)
    .max(2 * mostSaved)
    .optional(),

  /** The open question: the risks that wait for an operator's approval. */
  question: questionSchema.optional(),
  /** The terms on which an operator may skip the disks that are being examined. Unlike a question, it raises no alarm. */
  offer: questionSchema.omit({ isFirst: true }).optional(),
  /** The risks and the loss that an operator has approved. */
  accepted: acceptedSchema.optional(),
  /** An operator has been asked before, so the next question is not the first (`isFirst`). */
  wasAsked: z.literal(true).optional(),
  /**
   * Safety rule S8 refuses its steps, because many tenants are failing at once (a storm) and no member seems to be
   * left.
   */
  isHeldInStorm: z.literal(true).optional(),
});

export type Handover = z.infer<typeof handoverSchema>;
export type Stage = Handover['stage'];
export type Listing = z.infer<typeof listingSchema>;
export type Saved = z.infer<typeof savedSchema>;
export type SetAside = z.infer<typeof setAsideSchema>;
export type Accepted = z.infer<typeof acceptedSchema>;
export type Question = z.infer<typeof questionSchema>;

interface Owner {
  readonly operationId: string;
}

/** The tenant's handover, unless its operation has ended or the tenant is being deleted. */
export function handoverOf(tenant: {
  readonly handover?: Handover | undefined;
  readonly operation?: Owner | undefined;
  readonly remediation?: Owner | undefined;
  readonly status: { readonly phase: string };
}): Handover | undefined {
  const { handover, operation, remediation, status } = tenant;
  if (handover === undefined || status.phase === 'deleting') return undefined;
  const owner = handover.cause === 'recover' ? remediation : operation;
  return owner?.operationId === handover.operationId ? handover : undefined;
}

/**
 * Defined once etcd has failed to start from a verified source: the revision of that source, which the next one has to
 * reach. The old members are gone by then, so sources are compared by their revisions instead of their Raft logs.
 */
export const requiredRevisionOf = (handover: Handover): number | undefined => handover.bound;

/** Whether the bucket has a snapshot that was made from this member or its disk. */
export const hasSavedSnapshotOf = ({ saved = [] }: Handover, member: string): boolean =>
  saved.some(({ from }) => from === member);

/**
 * Whether consent to `given` includes `needed`: all its risks, and no greater loss. Consent to lose the writes after
 * revision 800 covers a loss after revision 850, but not one after 750.
 */
export const covers = (given: Accepted | undefined, needed: Accepted): boolean =>
  needed.risks.length === 0 ||
  (given !== undefined &&
    needed.risks.every((risk) => given.risks.includes(risk)) &&
    (needed.revision === undefined || (given.revision !== undefined && given.revision <= needed.revision)));

export const withSaved = (handover: Handover, saved: Saved): Handover => ({
  ...handover,
  saved: [...(handover.saved ?? []).filter(({ source }) => source.key !== saved.source.key), saved].slice(
    -mostSaved,
  ),
});

export const withSetAside = (handover: Handover, entry: SetAside): Handover => ({
  ...handover,
  setAside: [
    ...(handover.setAside ?? []).filter(({ what }) => what !== entry.what),
    { ...entry, problem: entry.problem.slice(0, keptTextLength) },
  ].slice(-2 * mostSaved),
});
