// How the API shows a migration: the copying of a running etcd (the source) into this tenant. A rehearsal only verifies
// a copy. The cutover fences the source against writes, copies it, and lets the tenant take over.

import * as z from 'zod';
import { fingerprintSchema } from '../../../../contracts/api/migration/fingerprint.ts';
import { sourceIdentitySchema } from '../../../../contracts/api/migration/source-identity.ts';
import { etcdIdSchema, isoTimeSchema } from '../../../../contracts/spec/names.ts';
import { wantedMembers } from '../../../model/members.ts';
import {
  attemptSchema,
  authRevisionToAbort,
  dangerOf,
  graceUntil,
  isAttemptOpen,
  migrationSourceSchema,
  oldTenantSchema,
} from '../../../model/record/migration.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { areMembersWaiting } from './plan.ts';

const stages = [
  'launching',
  'waiting',
  'dormant',
  'rehearsing',
  'cutting-over',
  'rolling-back',
  'committed',
  'finished',
] as const;

export const migrationDocumentSchema = z.strictObject({
  /**
   * `waiting`: the members can take a copy. `dormant`: they waited too long and were stopped. `rolling-back`: a cutover
   * has failed, and the source may still be fenced. `committed`: the tenant has taken over from the source.
   */
  stage: z.enum(stages),
  source: migrationSourceSchema,
  /** The source's members and data at its last check; null if they were not recorded. */
  identity: sourceIdentitySchema.nullable(),
  /** The tenant that is being moved; null if the source is no tenant. */
  oldTenant: oldTenantSchema.nullable(),
  /** Whether the clients of the source keep their certificates: in a move, unless it leaves a team. */
  keepsCa: z.boolean(),
  /** When waiting members are stopped, unless a rehearsal or a cutover begins. */
  membersUntil: isoTimeSchema,
  /** The latest rehearsal or cutover; null before the first. */
  attempt: attemptSchema
    .pick({ number: true, kind: true, state: true, startedAt: true, deadline: true })
    .extend({
      /** Member ID of the alarm CORRUPT that fences the source; null if there is none, or once it is lifted. */
      fence: etcdIdSchema.nullable(),
      /** The state of the source that was copied; null until it is uploaded. */
      expected: fingerprintSchema.nullable(),
      /** An abort requires that the tenant still has this auth revision; null if its users may have changed. */
      authRevisionToAbort: z.int().nullable(),
      /** Leases that are not renewed on the tenant do not expire before this time. */
      graceUntil: isoTimeSchema.nullable(),
      problem: z.string().nullable(),
    })
    .nullable(),
  /** The last successful rehearsal, and the pause of writes that it predicts for a cutover. */
  rehearsal: z.strictObject({ at: isoTimeSchema, revision: z.int(), pauseSeconds: z.number() }).nullable(),
  /** How the source has changed since the cutover; null if no change was found. */
  diverged: z.string().nullable(),
  /** The source was seen to accept writes after the cutover. */
  unfenced: z.boolean(),
  /** Why the source has to be stopped now, which also pages; null if there is no such reason. */
  danger: z.string().nullable(),
  finishedAt: isoTimeSchema.nullable(),
});

export type MigrationDocument = z.infer<typeof migrationDocumentSchema>;

/**
 * Added to the duration of a rehearsal, because only a cutover also adds DNS records. Two changes that were recorded on
 * Cloud Map took 2.7 s and 3.6 s.
 */
const publishSeconds = 3;

export function migrationDocument(tenant: TenantRecord, now: Date): MigrationDocument | null {
  if (tenant.migration === undefined) return null;
  const { source, membersUntil, attempt, rehearsal, diverged = null, finishedAt = null } = tenant.migration;
  const { identity = null, oldTenant = null, unfenced = false } = tenant.migration;
  return {
    stage: stageOf(tenant, now),
    source,
    identity,
    oldTenant,
    keepsCa: oldTenant !== null && !tenant.migration.hasOwnCa,
    membersUntil,
    attempt: attempt
      ? {
          number: attempt.number,
          kind: attempt.kind,
          state: attempt.state,
          startedAt: attempt.startedAt,
          deadline: attempt.deadline,
          fence: attempt.fence ?? null,
          expected: attempt.expected ?? null,
          authRevisionToAbort: authRevisionToAbort(tenant) ?? null,
          graceUntil: graceUntil(tenant) ?? null,
          problem: attempt.problem ?? null,
        }
      : null,
    rehearsal: rehearsal
      ? {
          at: rehearsal.at,
          revision: rehearsal.revision,
          pauseSeconds: Math.round((rehearsal.seconds + publishSeconds) * 10) / 10,
        }
      : null,
    diverged,
    unfenced,
    danger: dangerOf(tenant, now) ?? null,
    finishedAt,
  };
}

function stageOf(tenant: TenantRecord, now: Date): MigrationDocument['stage'] {
  const { attempt, finishedAt, membersUntil } = tenant.migration!;
  if (finishedAt !== undefined) return 'finished';
  if (attempt?.state === 'committed') return 'committed';
  // A rollback lasts while the source is still fenced, or while the tenant still has the cluster that took over.
  if (attempt?.state === 'failed' && (attempt.fence !== undefined || tenant.incarnation.state === 'formed'))
    return 'rolling-back';
  if (isAttemptOpen(attempt)) return attempt?.kind === 'rehearsal' ? 'rehearsing' : 'cutting-over';
  if (now >= new Date(membersUntil) && wantedMembers(tenant).length === 0) return 'dormant';
  return areMembersWaiting(tenant) ? 'waiting' : 'launching';
}
