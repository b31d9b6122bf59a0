import * as z from 'zod';
import { incarnationOfKey } from '../../../contracts/backup/keys.ts';
import { isoTimeSchema, memberNameSchema } from '../../../contracts/spec/names.ts';
import { writerOf } from '../part.ts';

const names = z.array(memberNameSchema).max(16);

/** Which members had equal hashes: those with the same number. */
const splitSchema = z.record(memberNameSchema, z.int().min(0).max(16));
export type Split = z.infer<typeof splitSchema>;

/** A snapshot of one member's data. */
const copySchema = z.strictObject({
  key: z.string().max(256),
  /** When the upload was ordered, or has failed. */
  at: isoTimeSchema,
  saved: z.strictObject({ sha256: z.string().max(64), bytes: z.int(), revision: z.int() }).optional(),
  problem: z.string().max(200).optional(),
});
export type Copy = z.infer<typeof copySchema>;

/** The data of the members was seen to differ, and it is not settled yet which copy is right. */
const disputeSchema = z.strictObject({
  since: isoTimeSchema,
  reason: z.string(),
  /** The incarnation whose members differed. 0 if a cluster started with the alarm CORRUPT in its snapshot. */
  incarnation: z.int().min(0),
  /** The members are compared at this revision while writes continue. */
  revision: z.int().optional(),
  /** The first result, if nothing but our own comparison has opened the dispute. */
  firstSplit: splitSchema.optional(),
  /** The result that the hashes, computed again, have to repeat before anything is decided. */
  lastSplit: splitSchema.optional(),
  /** When the difference was confirmed without a verdict. From then on, only trusted members serve clients. */
  confirmedAt: isoTimeSchema.optional(),
  /** By member, for the operator who has to choose one. */
  copies: z.record(memberNameSchema, copySchema).optional(),
  /**
   * The members that have the right data, and how that is known. `carriedFrom`: the recovery of that incarnation starts
   * from one of them.
   */
  trusted: z
    .strictObject({ members: names, because: z.string(), carriedFrom: z.int().optional() })
    .optional(),
  /** When the repair first recorded a verdict. */
  decidedAt: isoTimeSchema.optional(),
  /** When an operator chose the trusted member. */
  chosenAt: isoTimeSchema.optional(),
  /** The members whose data differs from that of the trusted ones. They are removed. */
  rejected: names.optional(),
  /** The backup that a worker restores to decide a tie, and the members' hashes at the revision where it ends. */
  backup: z
    .strictObject({
      backupId: z.string().max(64),
      revision: z.int(),
      hashes: z.record(memberNameSchema, z.number()),
      /** Why it decides nothing. */
      problem: z.string().optional(),
      /** No member has its data. */
      contradicts: z.literal(true).optional(),
    })
    .optional(),
});

/** Whether the members have the same data (docs/development/consistency.md). */
export const consistencySchema = z.strictObject({
  /**
   * When all voters last had the same hash, and which they were. Absent until the first comparison: the founding members
   * agree, because they start from the same data.
   */
  agreed: z
    .strictObject({
      incarnation: z.int().min(1),
      at: isoTimeSchema,
      members: names,
      /** The `uncheckedStart` of their statuses that this comparison has covered. */
      starts: z.record(memberNameSchema, isoTimeSchema).optional(),
      /** The `databaseFile` of their statuses at that time. */
      files: z.record(memberNameSchema, z.string().max(40)).optional(),
      /** When some of them were first seen not to serve, or with another file. They may have the leader's database. */
      awayAt: z.record(memberNameSchema, isoTimeSchema).optional(),
      /** The revision of the others at that time, for a member whose etcd has not been seen to run since. */
      awayRevision: z.record(memberNameSchema, z.int()).optional(),
    })
    .optional(),
  /** The members of a large database are still computing the hash of this revision. */
  comparing: z.strictObject({ revision: z.int(), since: isoTimeSchema }).optional(),
  /** The last comparison had no result, and the next one waits until then. */
  retryAt: isoTimeSchema.optional(),
  dispute: disputeSchema.optional(),
  /** The last order to each member that began, renewed or ended its quarantine. */
  quarantine: z
    .record(
      memberNameSchema,
      z.strictObject({
        isQuarantined: z.boolean(),
        /** When this was first ordered, which has restarted the member's etcd. */
        since: isoTimeSchema,
        /** When the order was last sent. */
        at: isoTimeSchema,
      }),
    )
    .optional(),
});

export type Consistency = z.infer<typeof consistencySchema>;
export type Dispute = z.infer<typeof disputeSchema>;

type WithConsistency = { readonly consistency?: Consistency | undefined };

export const withConsistency = writerOf('consistency', consistencySchema);

export const disputeOf = ({ consistency }: WithConsistency): Dispute | undefined => consistency?.dispute;

export const differentData = 'its data differs from the copy that is kept (HashKV)';

type WithCluster = WithConsistency & {
  readonly incarnation: { readonly state: string; readonly number: number };
};

/** Whether a recovery has built the cluster from trusted data, so that only the inherited alarm may be left. */
export function isSettled(tenant: WithCluster): boolean {
  const { state, number } = tenant.incarnation;
  return state === 'formed' && number > (disputeOf(tenant)?.trusted?.carriedFrom ?? number);
}

/** Whether a dispute is open, and no verdict has cleared the data of this member or backup. */
export function isDisputed(tenant: WithCluster, name: string): boolean {
  const dispute = disputeOf(tenant);
  return dispute !== undefined && !dispute.trusted?.members.includes(name) && !isSettled(tenant);
}

/** Whether a verdict keeps the data of other members. */
export const isOverruled = (tenant: WithCluster, name: string): boolean =>
  disputeOf(tenant)?.trusted !== undefined && isDisputed(tenant, name);

/**
 * Whether no client may read this member's data: it may be the damaged copy, and more than one observation says so. That
 * also holds for all members of a cluster that was built from disputed data.
 */
export function needsQuarantine(tenant: WithCluster, name: string): boolean {
  if (!isDisputed(tenant, name)) return false;
  const { confirmedAt, trusted, incarnation } = disputeOf(tenant)!;
  const isInherited = incarnation !== tenant.incarnation.number;
  return confirmedAt !== undefined || trusted !== undefined || isInherited || isRejected(tenant, name);
}

/** The snapshots that the members of the current cluster have been told to upload, by member. */
export const copiesOf = (tenant: WithCluster): Record<string, Copy> =>
  Object.fromEntries(
    Object.entries(disputeOf(tenant)?.copies ?? {}).filter(
      ([, { key }]) => incarnationOfKey(key) === tenant.incarnation.number,
    ),
  );

export const isRejected = (tenant: WithConsistency, name: string): boolean =>
  disputeOf(tenant)?.rejected?.includes(name) === true;

/** For a cluster whose data its owner replaces with a backup. */
export const withoutDispute = <T extends WithConsistency>(tenant: T): T =>
  withConsistency(tenant, { dispute: undefined });
