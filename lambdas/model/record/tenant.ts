import * as z from 'zod';
import { departureSchema } from '../../../contracts/api/migration/departure.ts';
import { adjustmentsSchema } from '../../../contracts/api/requests/adjustments.ts';
import {
  etcdIdSchema,
  isoTimeSchema,
  memberNameSchema,
  tenantIdSchema,
  ulidSchema,
} from '../../../contracts/spec/names.ts';
import { tenantSpecSchema } from '../../../contracts/spec/spec.ts';
import { backupsSchema } from './backup.ts';
import { expiriesSchema, pkiSchema } from './certificates.ts';
import { conditionSchema } from './condition.ts';
import { consistencySchema } from './consistency.ts';
import { disksSchema } from './disks.ts';
import { dnsSchema } from './dns.ts';
import { leaseSchema, outboxSchema, scheduleSchema } from './engine.ts';
import { handoverSchema } from './handover.ts';
import { healthSchema } from './health.ts';
import { memberSchema } from './member.ts';
import { membershipSchema } from './membership.ts';
import { migrationSchema } from './migration.ts';
import { alarmsSchema } from './monitoring.ts';
import { deferredSchema, operationRefSchema, pauseSchema } from './operations.ts';
import { originSchema } from './rebuild.ts';
import { remediationSchema } from './repair.ts';
import { restoreSchema, restoreSourceSchema, revisionOriginSchema } from './restore-source.ts';
import { sizingSchema } from './sizing.ts';
import { slownessSchema } from './slowness.ts';
import { spaceSchema } from './space.ts';
import { stackResourcesSchema } from './stack-resource.ts';
import { usersStateSchema } from './users.ts';
import { workSchema } from './worker.ts';
import { zonesSchema } from './zones.ts';

/** One bootstrap of a cluster, with a random token. Once `formed`, no member starts with the cluster state `new` (S3). */
export const incarnationSchema = z.discriminatedUnion('state', [
  /** Members are being launched; none has been told to boot. */
  z.strictObject({
    state: z.literal('gathering'),
    number: z.int().min(1),
    token: z.string(),
    restore: restoreSourceSchema.optional(),
  }),
  /** All requested members have joined, and this fixed set was told to boot with state `new`. */
  z.strictObject({
    state: z.literal('booting'),
    number: z.int().min(1),
    token: z.string(),
    /** The same initial cluster for all: name → peer URL. */
    initialCluster: z.record(memberNameSchema, z.url()),
    bootedAt: isoTimeSchema,
    restore: restoreSourceSchema.optional(),
  }),
  /** A quorum has formed. The cluster id is on record and does not change any more. */
  z.strictObject({
    state: z.literal('formed'),
    number: z.int().min(1),
    token: z.string(),
    clusterId: etcdIdSchema,
    initialCluster: z.record(memberNameSchema, z.url()),
    formedAt: isoTimeSchema,
    /** Absent if it began empty, or if that is not known. */
    origin: revisionOriginSchema.optional(),
  }),
]);

export type Incarnation = z.infer<typeof incarnationSchema>;

/** The phase, with the fields that are specific to it. */
export const statusSchema = z.discriminatedUnion('phase', [
  z.strictObject({ phase: z.literal('creating'), conditions: z.array(conditionSchema) }),
  z.strictObject({
    phase: z.literal('available'),
    conditions: z.array(conditionSchema),
    since: isoTimeSchema,
  }),
  z.strictObject({
    phase: z.literal('degraded'),
    conditions: z.array(conditionSchema),
    since: isoTimeSchema,
    reason: z.string(),
  }),
  /** An operation changes the members; the cluster serves. */
  z.strictObject({
    phase: z.literal('updating'),
    conditions: z.array(conditionSchema),
    since: isoTimeSchema,
  }),
  /** Quorum was lost, and a new incarnation is being created. */
  z.strictObject({
    phase: z.literal('recovering'),
    conditions: z.array(conditionSchema),
    since: isoTimeSchema,
    reason: z.string(),
  }),
  /** No member runs. The data is in a snapshot, from which `wake` creates a new incarnation. The name is kept. */
  z.strictObject({
    phase: z.literal('hibernated'),
    conditions: z.array(conditionSchema),
    since: isoTimeSchema,
    source: restoreSourceSchema,
  }),
  /** Another tenant takes over, or has taken over, as `departure` says. Members that still run are fenced. */
  z.strictObject({ phase: z.literal('moved'), conditions: z.array(conditionSchema), since: isoTimeSchema }),
  z.strictObject({
    phase: z.literal('deleting'),
    conditions: z.array(conditionSchema),
    since: isoTimeSchema,
    /** A final backup was wanted, and only this record has shown that there is no write to save. */
    expectsNoCluster: z.literal(true).optional(),
  }),
  z.strictObject({
    phase: z.literal('failed'),
    conditions: z.array(conditionSchema),
    since: isoTimeSchema,
    reason: z.string(),
  }),
]);

export type TenantStatus = z.infer<typeof statusSchema>;
export type Phase = TenantStatus['phase'];

export const tenantRecordSchema = z.strictObject({
  schemaVersion: z.literal(1),
  tenantId: tenantIdSchema,
  /** Unique id: another tenant with the same name has a different one. */
  id: ulidSchema,
  cell: z.string(),
  /** ARN of the account principal that created it. */
  owner: z.string(),
  stackResources: stackResourcesSchema.optional(),
  createdAt: isoTimeSchema,
  /** Optimistic lock: every save is conditional on it and adds 1. */
  recordVersion: z.int().min(1),
  /** Grows with each change of spec. */
  generation: z.int().min(1),
  /** The generation of the spec that `status` describes. */
  observedGeneration: z.int().min(0),
  spec: tenantSpecSchema,
  status: statusSchema,
  incarnation: incarnationSchema,
  /** Lower numbers belonged to a deleted tenant of the same name, whose backups are kept. @default 1 */
  firstIncarnation: z.int().min(1).optional(),
  /**
   * The tenant was restored from a deleted tenant of the same name. Incarnations from `from` on can be restored too,
   * because the caller that created this tenant had permission to restore them.
   */
  continues: z.strictObject({ from: z.int().min(1), id: ulidSchema.optional() }).optional(),
  /**
   * Usually at most 7: five voters, a surge learner and a leaving member. There can be more while the tasks in a failed
   * zone are not confirmed STOPPED.
   */
  members: z.record(memberNameSchema, memberSchema),
  /** Highest etcd revision ever seen: a restore must go beyond it. */
  highestRevision: z.int().min(0),
  /** The one operation that changes the cluster, or is about to; absent when there is none. */
  operation: operationRefSchema.optional(),
  /** Set by `nanny pause`. Only a restore, hibernation or wake that has already stopped the cluster continues. */
  paused: pauseSchema.optional(),

  // The engine's state.
  schedule: scheduleSchema,
  /** The last fence that was given out. The holder of the lease has this one. */
  fence: z.int().min(0),
  lease: leaseSchema.optional(),
  outbox: outboxSchema.optional(),

  // The features' state. Only the feature that declares a part writes it.
  deferred: deferredSchema.optional(),
  adjustments: adjustmentsSchema.optional(),
  membership: membershipSchema.optional(),
  health: healthSchema.optional(),
  consistency: consistencySchema.optional(),
  slowness: slownessSchema.optional(),
  /** The repair in progress. It takes precedence over `operation`, which resumes afterwards. */
  remediation: remediationSchema.optional(),
  /** The replacement of the cluster that is in progress. Read it with `handoverOf`. */
  handover: handoverSchema.optional(),
  /** A restore in place, or the clone that created this tenant. */
  restore: restoreSchema.optional(),
  /** The key of the uploaded snapshot that the tenant was created from. A later restore replaces `restore`. */
  importedFrom: z.string().max(256).optional(),
  /** The etcd cluster that this tenant takes over from. */
  migration: migrationSchema.optional(),
  /** The tenant that takes over from this one. */
  departure: departureSchema.optional(),
  /** A worker that prepares a restore or runs a drill. It is never in etcd's member list. */
  work: workSchema.optional(),
  backups: backupsSchema.optional(),
  /** The last write of the descriptor (descriptor.ts). `state` is set once that write has succeeded. */
  descriptor: z
    .strictObject({ sequence: z.int().min(0), at: isoTimeSchema, state: z.string().optional() })
    .optional(),
  origin: originSchema.optional(),
  disks: disksSchema.optional(),
  dns: dnsSchema.optional(),
  zones: zonesSchema.optional(),
  space: spaceSchema.optional(),
  pki: pkiSchema.optional(),
  expiries: expiriesSchema.optional(),
  users: usersStateSchema.optional(),
  sizing: sizingSchema.optional(),
  alarms: alarmsSchema.optional(),
});

export type TenantRecord = z.infer<typeof tenantRecordSchema>;

/** Applied to the newest record, and again after each conflict. Returns undefined if there is nothing to save. */
export type Mutation = (tenant: TenantRecord) => TenantRecord | undefined;
