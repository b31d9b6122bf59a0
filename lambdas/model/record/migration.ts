// What a tenant's record stores about a migration, which copies a running etcd (the source) into a new tenant. In the
// cutover, the source is fenced against writes, and every lease gets extra time (the grace) so that its owner can reach
// the new tenant. If the source is itself a tenant, the migration is called a move.

import * as z from 'zod';
import { tenantAddressSchema } from '../../../contracts/api/migration/departure.ts';
import { fingerprintSchema } from '../../../contracts/api/migration/fingerprint.ts';
import { sourceIdentitySchema } from '../../../contracts/api/migration/source-identity.ts';
import { etcdIdSchema, etcdVersionSchema, isoTimeSchema } from '../../../contracts/spec/names.ts';

/** The etcd cluster that is migrated. The control plane never connects to it and has no credentials for it. */
export const migrationSourceSchema = z.strictObject({
  clusterId: etcdIdSchema,
  etcdVersion: etcdVersionSchema,
  /** Client URLs of its members. */
  endpoints: z.array(z.url().max(300)).min(1).max(20),
});

export type MigrationSource = z.infer<typeof migrationSourceSchema>;

/** The source of a move. `generation` is the version of its spec that was copied. */
export const oldTenantSchema = tenantAddressSchema.extend({ generation: z.int() });

/** One copy of the source into the waiting members. */
export const attemptSchema = z.strictObject({
  number: z.int().min(1),
  /** The copy of a rehearsal is verified and then discarded. */
  kind: z.enum(['rehearsal', 'cutover']),
  /**
   * `copying`: the caller uploads the data. `restoring`: the members start from it. `verified`: they match the source,
   * which ends a rehearsal. `committed`: the caller has confirmed that the source is unchanged, so the tenant may serve.
   */
  state: z.enum(['copying', 'restoring', 'verified', 'committed', 'failed']),
  startedAt: isoTimeSchema,
  /** The attempt fails unless it is committed by then. */
  deadline: isoTimeSchema,
  /** Member ID of the alarm CORRUPT that fences the source. Present until the caller reports that it has lifted it. */
  fence: etcdIdSchema.optional(),
  /** Key of the upload, made of the cell, the tenant's name and a ULID. */
  key: z.string().max(200),
  expected: fingerprintSchema.optional(),
  /** Added to the remaining TTL of every lease in the copy. */
  graceSeconds: z.int().min(0).optional(),
  verified: z.strictObject({ at: isoTimeSchema, incarnation: z.int().min(1) }).optional(),
  /** The verified copy had authentication off. */
  hadNoAuth: z.literal(true).optional(),
  /** The auth revision with which the tenant began to serve. It includes the users that were requested before. */
  firstAuthRevision: z.int().optional(),
  /** Why it failed. */
  problem: z.string().optional(),
});

export type Attempt = z.infer<typeof attemptSchema>;

/** How a running etcd became, or is becoming, this tenant (docs/development/migration.md). */
export const migrationSchema = z.strictObject({
  source: migrationSourceSchema,
  identity: sourceIdentitySchema.optional(),
  /** Set in a move: the tenant that is the source. */
  oldTenant: oldTenantSchema.optional(),
  /** The move leaves a team, so the tenant does not get the CA of its source. */
  hasOwnCa: z.literal(true).optional(),
  /** Members wait for a copy until then. Later they are stopped, and the tenant keeps its name and its CA. */
  membersUntil: isoTimeSchema,
  /** The latest attempt. */
  attempt: attemptSchema.optional(),
  /** The last successful rehearsal. */
  rehearsal: z.strictObject({ at: isoTimeSchema, revision: z.int(), seconds: z.number() }).optional(),
  /** The source took writes after the cutover, which the tenant lacks. */
  diverged: z.string().optional(),
  /** The source was seen to accept writes after the cutover. */
  unfenced: z.literal(true).optional(),
  finishedAt: isoTimeSchema.optional(),
  /** It was finished without a confirmation that the source has stopped, so the leases have kept their grace. */
  graceRunsOn: z.literal(true).optional(),
});

export type Migration = z.infer<typeof migrationSchema>;

interface Migrating {
  readonly migration?: Migration | undefined;
}

/**
 * How long members wait for a copy. That is longer than a maintenance window and its preparation, but limited, because
 * waiting members cost as much as serving ones.
 */
export const waitingHours = 12;

export const membersUntil = (now: Date): string =>
  new Date(now.getTime() + waitingHours * 3_600_000).toISOString();

/** Whether the attempt can still succeed or fail. */
export const isAttemptOpen = (attempt: Attempt | undefined): boolean =>
  attempt?.state === 'copying' ||
  attempt?.state === 'restoring' ||
  (attempt?.state === 'verified' && attempt.kind === 'cutover');

export const isCommitted = ({ migration }: Migrating): boolean => migration?.attempt?.state === 'committed';

/** The attempt for which clients may be unable to write to the source. */
export function pausingAttempt({ migration }: Migrating): Attempt | undefined {
  const attempt = migration?.attempt;
  return attempt?.fence !== undefined || attempt?.state === 'committed' ? attempt : undefined;
}

/**
 * The auth revision that the tenant must still have if it is given up for its source, because the source would undo any
 * later change of users. Undefined if the source enforces no users. The old tenant of a move has to have all of them.
 */
export function authRevisionToAbort({ migration }: Migrating): number | undefined {
  const { expected, hadNoAuth, firstAuthRevision } = migration?.attempt ?? {};
  if (migration?.oldTenant !== undefined) return expected?.authRevision;
  return hadNoAuth ? undefined : (firstAuthRevision ?? expected?.authRevision);
}

/** The earliest end of the leases' grace, unless it has not begun or has been ended. */
export function graceUntil({ migration }: Migrating): string | undefined {
  const { attempt, finishedAt, graceRunsOn } = migration ?? {};
  if (attempt?.state !== 'committed' || (finishedAt !== undefined && !graceRunsOn)) return undefined;
  return new Date(Date.parse(attempt.startedAt) + (attempt.graceSeconds ?? 0) * 1_000).toISOString();
}

/** Why a committed migration is no longer safe while it waits for its user. */
export function dangerOf(tenant: Migrating, now: Date): string | undefined {
  const { diverged, unfenced, finishedAt } = tenant.migration ?? {};
  const until = graceUntil(tenant);
  if (until === undefined) return undefined;
  if (diverged !== undefined) return `the source has taken writes that this tenant lacks (${diverged})`;
  if (unfenced) return 'the source is not fenced, so two clusters accept writes';
  return finishedAt !== undefined || now < new Date(until)
    ? undefined
    : 'the grace of the leases has ended, so a lock that is still held on the source can get a second owner';
}

export const withNewMigration = <T extends Migrating>(
  tenant: T,
  { clusterId, etcdVersion, endpoints }: MigrationSource,
  now: Date,
): T => ({
  ...tenant,
  migration: { source: { clusterId, etcdVersion, endpoints }, membersUntil: membersUntil(now) },
});

export const withMigration = <T extends Migrating>(tenant: T, change: Partial<Migration>): T => ({
  ...tenant,
  migration: { ...tenant.migration!, ...change },
});

export const withFirstAuthRevision = <T extends Migrating>(tenant: T, authRevision: number | undefined): T =>
  authRevision !== undefined &&
  isCommitted(tenant) &&
  tenant.migration!.attempt!.firstAuthRevision === undefined
    ? withAttempt(tenant, { firstAuthRevision: authRevision })
    : tenant;

export const withAttempt = <T extends Migrating>(tenant: T, change: Partial<Attempt>): T =>
  withMigration(tenant, { attempt: { ...tenant.migration!.attempt!, ...change } });
