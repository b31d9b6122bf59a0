import * as z from 'zod';
import { etcdIdSchema, etcdVersionSchema, isoTimeSchema, memberNameSchema } from './names.ts';
import { autoCompactionSchema, type SizeClass, sizeClasses } from './spec.ts';

/** What the member was launched with. Only an in-place swap of etcd's binary (minor downgrade) changes `version`. */
export const madeSchema = z.strictObject({
  version: etcdVersionSchema,
  size: z.enum(Object.keys(sizeClasses) as [SizeClass, ...SizeClass[]]),
  storageGiB: z.int(),
  volume: z.enum(['ebs', 'ephemeral']),
  quotaMiB: z.int(),
  /** Absent for older members: they have the one of the spec. */
  autoCompaction: autoCompactionSchema.optional(),
  /** Absent for older members: they run with etcd's defaults. */
  maxRequestKiB: z.int().optional(),
  maxTxnOps: z.int().optional(),
  /** A hash of the extra DNS names, if there are any. The names of a dozen members would not fit into the item. */
  dnsNames: z.int().optional(),
  /** ARN with revision, which stands for the image. */
  taskDefinition: z.string(),
  /** When etcd was last restarted on purpose (other binary or certificates): it is away for a moment, not unhealthy. */
  swappedAt: isoTimeSchema.optional(),
});

export type Made = z.infer<typeof madeSchema>;

const born = {
  name: memberNameSchema,
  /** Availability Zone name, e.g. `us-east-1a`. */
  zone: z.string(),
  requestedAt: isoTimeSchema,
  /** What it was launched and booted as: a member that differs from the spec is outdated. */
  made: madeSchema.optional(),
  /** Launched early for this incarnation, while the one before is given up. Its etcd does not start before that is done. */
  forIncarnation: z.int().min(2).optional(),
  /** When ECS first accepted StopTask for its task. */
  stopOrderedAt: isoTimeSchema.optional(),
};
const placed = { ...born, taskArn: z.string(), launchedAt: isoTimeSchema };
const known = { ...placed, ip: z.ipv4(), joinedAt: isoTimeSchema };

/** What the member's nanny (or the sweep) last said of it. Absent until the first report. */
const seen = {
  seen: z
    .strictObject({
      at: isoTimeSchema,
      healthy: z.boolean(),
      isLeader: z.boolean(),
      version: etcdVersionSchema.optional(),
      /** Why it is not healthy, for people. */
      problem: z.string().optional(),
      /** Since when it has been unhealthy without a break, as two sources agree. */
      sickSince: isoTimeSchema.optional(),
      /** Since when its disk has been slow, or it has lagged behind, while its peers were fine. */
      slowSince: isoTimeSchema.optional(),
      /** Set while no pass can tell how the member is: when the state above was last seen. */
      unseenSince: isoTimeSchema.optional(),
      /** When its etcd last exited by itself. A report of the same exit does not go to the timeline again. */
      lastExitAt: isoTimeSchema.optional(),
    })
    .optional(),
};
/**
 * Whether the tenant's DNS name has the member's address, and since when. Absent: since the member joined. `first`:
 * when the address was first there, if it has been taken out since. Clients may know it from that time on.
 */
const dns = {
  dns: z
    .strictObject({ listed: z.boolean(), since: isoTimeSchema, first: isoTimeSchema.optional() })
    .optional(),
};
const inCluster = { ...known, ...seen, etcdId: etcdIdSchema };

/**
 * One member through its life. Fields exist only in the states that own them. `gone` is not stored:
 * the member leaves the map.
 */
export const memberSchema = z.discriminatedUnion('state', [
  /** Wanted, RunTask not yet confirmed. Repeating the launch is harmless (`TaskRuntime.launch`). */
  z.strictObject({
    state: z.literal('requested'),
    ...born,
    /** Since when AWS has refused to start its task. */
    refusedSince: isoTimeSchema.optional(),
    /** Launch attempts that ECS has confirmed as refused. Keep the count when the member moves to another zone. */
    refusals: z.int().min(1).optional(),
  }),
  z.strictObject({ state: z.literal('launching'), ...placed }),
  /** Its nanny has proven its identity; the IP is the one that both ECS and the connection showed. */
  z.strictObject({ state: z.literal('joined'), ...known, ...seen }),
  z.strictObject({ state: z.literal('learner'), ...inCluster }),
  z.strictObject({ state: z.literal('voting'), ...inCluster, ...dns }),
  /** To be removed or already removed from etcd; its task still has to be stopped. */
  z.strictObject({
    state: z.literal('leaving'),
    ...born,
    taskArn: z.string().optional(),
    ip: z.ipv4().optional(),
    /** Set while it is still in etcd's member list; cleared by the step that removed it there. */
    etcdId: etcdIdSchema.optional(),
    /** Until then etcd may still carry out an unanswered request to add the member, so the member stays on record. */
    maybeAddedUntil: isoTimeSchema.optional(),
    leavingSince: isoTimeSchema,
    reason: z.string(),
  }),
]);

export type Member = z.infer<typeof memberSchema>;
export type MemberState = Member['state'];
export type MemberIn<S extends MemberState> = Extract<Member, { state: S }>;
