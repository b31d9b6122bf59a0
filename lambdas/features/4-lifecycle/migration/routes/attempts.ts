// The routes with which the CLI copies a running etcd (the source) into a new tenant. One copy is an attempt, and its
// states are `copying` (begin), `restoring` (copy), `verified` (set by the control plane) and `committed` (commit), or
// `failed` (cancel). A rehearsal ends at `verified`. For a cutover, the CLI fences the source against writes.

import * as z from 'zod';
import { fenceOf } from '../../../../../contracts/api/migration/fence.ts';
import {
  describeFingerprint,
  fingerprintSchema,
} from '../../../../../contracts/api/migration/fingerprint.ts';
import { uploadKey } from '../../../../../contracts/backup/keys.ts';
import { tenantIdSchema } from '../../../../../contracts/spec/names.ts';
import type { ApiDeps } from '../../../../api-kit/deps.ts';
import { noteStart, ownStart } from '../../../../api-kit/earlier-attempt.ts';
import { endpoint } from '../../../../api-kit/endpoint.ts';
import { plainBody } from '../../../../api-kit/plain-body.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import { cellOf, documentOf, requireTenant } from '../../../../api-kit/tenant-access.ts';
import { tenantDocumentSchema } from '../../../../api-kit/tenant-document.ts';
import { detailsOf } from '../../../../engine/activity-of.ts';
import { bootWhenComplete } from '../../../../model/members.ts';
import {
  type Attempt,
  attemptSchema,
  isAttemptOpen,
  membersUntil,
  withAttempt,
  withMigration,
} from '../../../../model/record/migration.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { requireSpace, requireUploaded, snapshotSchema } from '../../restore/routes/import-snapshot.ts';
import { uploadAnswerSchema } from '../../restore/routes/uploads.ts';
import { areMembersWaiting } from '../plan.ts';
import { changeMigration, migrationAnswers, migrationRefusals, requireMigrating } from './migration.ts';

const attemptParams = z.strictObject({
  tenantId: tenantIdSchema,
  attempt: z
    .string()
    .regex(/^[1-9]\d{0,8}$/, 'must be the number of an attempt')
    .transform(Number),
});

const common = {
  method: 'post',
  params: attemptParams,
  answers: migrationAnswers,
  refusals: migrationRefusals,
} as const;

const attemptBodySchema = z.strictObject({
  kind: attemptSchema.shape.kind,
  /** The attempt fails unless it has ended after this time. The credentials of its upload last an hour. */
  limitSeconds: z.int().min(1).max(3_600),
  /** For a cutover: the source has been stopped, so it needs no fence. */
  sourceIsStopped: z.boolean().default(false),
});

const attemptAnswerSchema = z.strictObject({
  tenant: tenantDocumentSchema,
  upload: uploadAnswerSchema,
});

export const beginAttempt = endpoint({
  method: 'post',
  path: '/v1/tenants/{tenantId}/migration/attempts',
  operationId: 'beginMigrationAttempt',
  schemaNames: { request: 'MigrationAttemptRequest', response: 'MigrationAttempt' },
  access: { role: 'owner', scope: 'tenant' },
  summary: 'Begin a rehearsal or the cutover of a migration',
  description:
    'Requires the stage `waiting`. Returns the location for the copy. For a cutover, the caller then fences the ' +
    "source with etcd's alarm CORRUPT for the member ID in `attempt.fence`.",
  body: plainBody(attemptBodySchema),
  answers: { 200: { description: 'The attempt has begun', schema: attemptAnswerSchema } },
  refusals: migrationRefusals,
  /** Answers a retry of a request that has already begun its attempt, with new credentials for the upload. */
  async resume({ params: { tenantId } }, context) {
    const { deps } = context;
    const tenant = await requireTenant(deps, tenantId);
    const attempt = tenant.migration?.attempt;
    if (!attempt || !(await ownStart(context, tenantId, attempt.key))) return undefined;
    // The caller raises the fence next, which it must not do for an attempt that has been given up.
    requireState(attempt, 'copying', deps.clock.now());
    const upload = await uploadTo(deps, tenant, attempt.key);
    return { status: 200, isSecret: true, body: { tenant: await documentOf(deps, tenant), upload } };
  },
  async handle({ params: { tenantId }, body: { kind, limitSeconds, sourceIsStopped } }, context) {
    const { deps } = context;
    const known = await requireTenant(deps, tenantId);
    const key = uploadKey(known.cell, tenantId, deps.ids.ulid());
    const upload = await uploadTo(deps, known, key);
    // The note comes before the change, so that `resume` can recognize the attempt as this request's own.
    await noteStart(context, tenantId, key);
    const tenant = await changeMigration(context, tenantId, (newest, { attempt: last }, now) => {
      requireWaiting(newest, last);
      const number = (last?.number ?? 0) + 1;
      const isFenced = kind === 'cutover' && !sourceIsStopped;
      const attempt: Attempt = {
        ...{ number, kind, state: 'copying', key, startedAt: now.toISOString() },
        deadline: new Date(now.getTime() + limitSeconds * 1_000).toISOString(),
        ...(isFenced && { fence: fenceOf(newest.id, number) }),
      };
      const source = isFenced ? `is fenced for at most ${limitSeconds} s` : 'has been stopped';
      return {
        tenant: withMigration(newest, { attempt, membersUntil: membersUntil(now) }),
        event: `Attempt ${number}: ${kind === 'cutover' ? `the cutover begins. The source ${source}` : 'a rehearsal begins'}.`,
      };
    });
    return { status: 200, isSecret: true, body: { tenant, upload } };
  },
});

async function uploadTo(deps: ApiDeps, tenant: TenantRecord, key: string) {
  const bucket = cellOf(deps, tenant).backupBucket;
  const credentials = await deps.uploads.lend({ bucket, key, borrower: `${tenant.tenantId}.upload` });
  return { bucket, key, credentials };
}

function requireWaiting(tenant: TenantRecord, last: Attempt | undefined): void {
  const { tenantId } = tenant;
  requireMigrating(tenant);
  if (last && (last.fence !== undefined || isAttemptOpen(last))) {
    const message = `The ${last.kind} of "${tenantId}" that began at ${last.startedAt} is still open. Cancel it first.`;
    throw new ApiError('operation-under-way', message);
  }
  if (areMembersWaiting(tenant)) return;
  const message = `The members of "${tenantId}" are not waiting for a copy. To launch them: nanny migrate prepare ${tenantId}`;
  throw new ApiError('not-available', message, { 'retry-after': '5' });
}

/** @throws ApiError unless this is the latest attempt */
function attemptOf({ tenantId, migration }: TenantRecord, number: number): Attempt {
  if (migration?.attempt?.number === number) return migration.attempt;
  throw new ApiError('conflict', `Attempt ${number} is not the latest attempt to migrate "${tenantId}".`);
}

/** @throws ApiError unless the attempt is in this state and within its time limit */
function requireState(attempt: Attempt, state: Attempt['state'], now: Date): void {
  const { kind, problem, deadline } = attempt;
  if (attempt.state === 'failed') throw new ApiError('conflict', `The ${kind} has failed: ${problem}.`);
  if (attempt.state !== state)
    throw new ApiError('conflict', `The ${kind} is in the state ${attempt.state}, not ${state}.`);
  if (now >= new Date(deadline)) throw new ApiError('conflict', `The time limit ended at ${deadline}.`);
}

const copyBodySchema = snapshotSchema.pick({ sha256: true, bytes: true }).extend({
  expected: fingerprintSchema,
  /** The caller has added this time to the remaining TTL of every lease in the copy. */
  graceSeconds: z
    .int()
    .min(0)
    .max(7 * 86_400),
});

export const restoreCopy = endpoint({
  ...common,
  path: '/v1/tenants/{tenantId}/migration/attempts/{attempt}/copy',
  operationId: 'restoreMigrationCopy',
  schemaNames: { request: 'MigrationCopyRequest' },
  access: { role: 'owner', scope: 'tenant' },
  summary: 'Start the waiting members from the uploaded copy',
  description:
    'The members keep the revisions of the copy. The attempt becomes `verified` when each of them matches ' +
    '`expected`, and otherwise `failed`. The tenant has no DNS records yet.',
  body: plainBody(copyBodySchema),
  async handle({ params: { tenantId, attempt: number }, body }, context) {
    const { deps } = context;
    const { sha256, bytes, expected, graceSeconds } = body;
    const known = await requireTenant(deps, tenantId);
    const { key } = attemptOf(known, number);
    requireSpace(bytes, known.spec);
    await requireUploaded(deps, cellOf(deps, known), { key, bytes });
    const tenant = await changeMigration(context, tenantId, (newest, _migration, now) => {
      const { incarnation } = newest;
      // The request is a repetition: the members have this copy already.
      if (incarnation.state !== 'formed' && incarnation.restore?.key === key) return undefined;
      requireState(attemptOf(newest, number), 'copying', now);
      if (incarnation.state !== 'gathering') throw new Error('An attempt is open while members run.');
      const restore = {
        kind: 'backup',
        key,
        sha256,
        bytes,
        revision: expected.revision,
        bumpRevision: 0,
      } as const;
      const next = withAttempt(newest, { state: 'restoring', expected, graceSeconds });
      return {
        tenant: bootWhenComplete({ ...next, incarnation: { ...incarnation, restore } }, now.toISOString()),
        event: `The source has been copied: ${bytes} bytes, ${describeFingerprint(expected)}.`,
      };
    });
    return { status: 200, body: tenant };
  },
});

export const commitAttempt = endpoint({
  ...common,
  path: '/v1/tenants/{tenantId}/migration/attempts/{attempt}/commit',
  operationId: 'commitMigration',
  access: { role: 'owner', scope: 'tenant' },
  summary: 'Let the tenant serve the verified copy',
  description:
    'Send this only after checking that the source is still fenced and unchanged. From then on, the fence may be ' +
    'lifted only after a successful `cancel`.',
  async handle({ params: { tenantId, attempt: number } }, context) {
    const body = await changeMigration(context, tenantId, (tenant, _migration, now) => {
      const attempt = attemptOf(tenant, number);
      if (attempt.state === 'committed') return undefined;
      if (attempt.kind === 'rehearsal') throw new ApiError('conflict', 'A rehearsal cannot be committed.');
      requireState(attempt, 'verified', now);
      return {
        tenant: withAttempt(tenant, { state: 'committed' }),
        event: `The cutover is committed: the source is unchanged at revision ${attempt.expected!.revision}.`,
      };
    });
    return { status: 200, body };
  },
});

const cancelBodySchema = z.strictObject({
  reason: z.string().min(1).max(500),
  /** The source accepts writes again. */
  fenceIsLifted: z.boolean().default(false),
});

export const cancelAttempt = endpoint({
  ...common,
  path: '/v1/tenants/{tenantId}/migration/attempts/{attempt}/cancel',
  operationId: 'cancelMigrationAttempt',
  schemaNames: { request: 'MigrationCancelRequest' },
  access: { role: 'owner', scope: 'tenant' },
  summary: 'Give up a rehearsal or a cutover',
  description:
    'After a successful answer the tenant does not serve this copy, so the caller may lift the fence, and then ' +
    'sends the request again with `fenceIsLifted`. A tenant that has served must be hibernated at the revision of ' +
    'the cutover, which shows that it has taken no write.',
  body: plainBody(cancelBodySchema),
  async handle({ params: { tenantId, attempt: number }, body: { reason, fenceIsLifted } }, context) {
    const body = await changeMigration(context, tenantId, (tenant) => {
      const { fence, ...attempt } = attemptOf(tenant, number);
      if (tenant.incarnation.state === 'formed') requireUnwritten(tenant, attempt);
      // The request comes twice: first to make the attempt fail, and then to report that the fence has been lifted.
      const marksAsFailed = attempt.state === 'committed' || isAttemptOpen(attempt);
      const clearsFence = fenceIsLifted && fence !== undefined;
      if (!marksAsFailed && !clearsFence) return undefined;
      const next: Attempt = {
        ...attempt,
        ...(marksAsFailed && { state: 'failed', problem: reason }),
        ...(!clearsFence && fence !== undefined && { fence }),
      };
      const events = [
        ...(marksAsFailed ? [`The ${attempt.kind} is cancelled: ${reason}.`] : []),
        ...(clearsFence ? ['The fence is lifted, and the source accepts writes again.'] : []),
      ];
      return { tenant: withMigration(tenant, { attempt: next }), event: events.join(' ') };
    });
    return { status: 200, body };
  },
});

/**
 * Refuses to cancel a cutover whose tenant may have accepted a write. The tenant must be hibernated at the revision of
 * the copy. A hibernation stops the cluster before it takes its last snapshot, so no write can follow that revision.
 */
function requireUnwritten(tenant: TenantRecord, { expected }: Attempt): void {
  const { tenantId, operation, migration } = tenant;
  const snapshot = detailsOf(tenant, 'hibernated')?.source;
  const isUnwritten = snapshot && operation === undefined && snapshot.revision === expected?.revision;
  if (isUnwritten && migration?.finishedAt === undefined) return;
  throw new ApiError(
    'not-cancellable',
    `Tenant "${tenantId}" has taken over from the source. To go back while it has taken no write: nanny migrate abort ${tenantId}`,
  );
}
