import * as z from 'zod';
import { type Backup, backupSchema, beginningOf } from '../../../../../contracts/api/backups/backup.ts';
import { pinSchema } from '../../../../../contracts/api/restore/pin.ts';
import { backupPrefix, deltaPrefix } from '../../../../../contracts/backup/keys.ts';
import { isoTimeSchema } from '../../../../../contracts/spec/names.ts';
import { streamGapSchema } from '../../../../../contracts/wire/stream-gap.ts';
import { storageAnswerSchema } from '../../../../../contracts/wire/work.ts';
import type { ApiDeps } from '../../../../api-kit/deps.ts';
import { endpoint } from '../../../../api-kit/endpoint.ts';
import { recordRequest } from '../../../../api-kit/operations.ts';
import { plainBody } from '../../../../api-kit/plain-body.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import { cellOf, requireTenant } from '../../../../api-kit/tenant-access.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { reachOf } from '../../../2-records/backup/catalogue/own.ts';
import { withSuspects } from '../../../2-records/backup/plan/mismatch.ts';
import { restorableOf } from '../../../2-records/backup/plan/restorable.ts';
import { withDisputed } from '../../../2-records/backup/plan/suspect.ts';
import { shippingMemberOf } from '../../../2-records/backup/plan/turn.ts';
import { readBucket } from '../../../2-records/backup/routes/bucket-contents.ts';
import { estimateSchema, restoreBodySchema } from '../../../4-lifecycle/restore/routes/restore.ts';
import {
  acceptSuspectSchema,
  asOfQuery,
  type PointOptions,
  type RestorePoint,
  requestedTargetOf,
  requireCaughtUp,
  resolveRestorePoint,
} from '../../../4-lifecycle/restore/routes/restore-point.ts';
import { memberCopySchema, requireCopies } from './member-copies.ts';
import { requireUsableNewest } from './newest-state.ts';
import { awaitOvertakenDeltas } from './overtaken-deltas.ts';

const dataBodySchema = z.strictObject({
  /** The command that reads the data, for the timeline. */
  purpose: z.enum(['top', 'history', 'diff', 'undo', 'compare']),
  /** Points to resolve as a restore does, the earlier one first: `newest`, a revision or a time. */
  points: z.array(restoreBodySchema.shape.to).max(2).default([]),
  acceptSuspect: acceptSuspectSchema,
  /** A history needs no later revision than this one. */
  untilRevision: z.int().min(1).optional(),
});

const dataAnswerSchema = z.strictObject({
  bucket: z.string(),
  now: isoTimeSchema,
  /** The start of the point-in-time window. */
  windowFrom: isoTimeSchema,
  /** Every write that was acknowledged before this time is in the bucket. Null if the change stream is not working. */
  shippedUntil: isoTimeSchema.nullable(),
  /** If the cluster is down: the time after which it may have accepted writes that the backups lack. */
  unconfirmedAfter: isoTimeSchema.nullable(),
  /** The last compaction that the members have reported. Deltas do not record compactions. */
  compactRevision: z.int(),
  /** The manifests of the full snapshots, newest first. */
  backups: z.array(backupSchema),
  /** Periods of the current incarnation that cannot be restored. */
  gaps: z.array(streamGapSchema),
  points: z.array(
    z.strictObject({
      pin: pinSchema,
      ...estimateSchema.pick({ gap: true, behind: true }).shape,
      /** For a time that the backups do not cover exactly: how many seconds earlier the pinned state is. */
      shortfallSeconds: z.int().nullable(),
    }),
  ),
  /** With the purpose `compare`: a snapshot of each member, in the current incarnation. */
  copies: z.array(memberCopySchema).optional(),
  /** Newest first: the incarnations of the points, or without points those of the point-in-time window. */
  incarnations: z.array(
    z.strictObject({
      number: z.int(),
      /** The prefix of its deltas. */
      deltas: z.string(),
      /** Can read its full snapshots and deltas, for an hour. */
      credentials: storageAnswerSchema,
    }),
  ),
});
export type DataAnswer = z.infer<typeof dataAnswerSchema>;

// A POST below `credentials`, like a download: an IAM policy that allows only GET, or denies `…/credentials*`, keeps
// this route closed. The request names no key, so none reaches the API's log or the table.
export const readData = endpoint({
  method: 'post',
  path: '/v1/tenants/{tenantId}/credentials/data',
  operationId: 'readData',
  schemaNames: { request: 'DataAccessRequest', response: 'DataAccess' },
  access: { role: 'owner', scope: 'tenant' },
  summary: "Get read-only credentials for the tenant's keys, values and their history",
  description:
    '`nanny top`, `history`, `diff`, `undo` and `compare` read full snapshots and deltas with these S3 credentials, which are valid ' +
    'for an hour. The credentials expose all data of the tenant, and the timeline records the caller. The points, ' +
    'and for a history the newest state, are resolved as for a download.',
  query: asOfQuery,
  body: plainBody(dataBodySchema),
  answers: { 200: { description: 'The backups, and credentials to read them', schema: dataAnswerSchema } },
  refusals: [404, 409, 413, 415, 422],
  async handle({ params: { tenantId }, query: { asOf }, body }, context) {
    const { deps, caller } = context;
    const tenant = await requireTenant(deps, tenantId);
    const refusal = `Cannot read the data of "${tenantId}"`;
    const copies = body.purpose === 'compare' ? requireCopies(tenant) : undefined;
    const { points, unconfirmedAfter } = await resolvePoints(deps, tenant, body, { refusal, asOf });
    // Suspect backups are marked as such. Those of a deleted tenant of the same name are left out, unless this tenant
    // was restored from it.
    const backups = withDisputed(tenant, withSuspects(await deps.store.listBackups(tenantId))).filter(
      ({ incarnation }) => incarnation >= reachOf(tenant),
    );
    const now = deps.clock.now();
    const shipping = shippingMemberOf(tenant);
    const windowFrom = new Date(
      now.getTime() - tenant.spec.backup.pointInTimeHours * 3_600_000,
    ).toISOString();
    const incarnationNumbers = copies
      ? [tenant.incarnation.number]
      : points.length > 0
        ? points.map(({ pin }) => pin.incarnation)
        : incarnationsSince(backups, windowFrom);
    if (incarnationNumbers.length === 0) {
      throw new ApiError(
        'conflict',
        `${refusal}: it has no usable backup yet. Take one: nanny backup create ${tenantId} --wait`,
      );
    }
    const bucket = cellOf(deps, tenant).backupBucket;
    const incarnations = await Promise.all(
      newestFirst(incarnationNumbers).map(async (number) => {
        const prefix = backupPrefix(tenant.cell, tenantId, number);
        // The snapshot that an incarnation began from may lie below the prefix of an earlier one.
        const { key } =
          copies?.[0] ?? beginningOf(backups, number) ?? backups.find((each) => each.incarnation === number)!;
        const credentials = await deps.downloads.lend({
          bucket,
          key,
          deltas: prefix,
          borrower: `${tenantId}.data`,
        });
        return { number, deltas: deltaPrefix(tenant.cell, tenantId, number), credentials };
      }),
    );
    // Recorded before the response, so that credentials are never issued without an audit entry.
    await recordRequest(
      context,
      tenantId,
      `Read access to the data (${body.purpose}) requested by ${caller.arn}`,
      'data-read',
    );
    const answer: DataAnswer = {
      bucket,
      now: now.toISOString(),
      windowFrom,
      shippedUntil: shipping && shipping.problem === undefined ? shipping.upToDateAt : null,
      unconfirmedAfter,
      compactRevision: tenant.space?.usage?.compactRevision ?? 0,
      backups,
      gaps: await confirmedGaps(deps, tenant, backups, now),
      points: points.map(({ pin, gap = null, behind = null, shortfallSeconds = null }) => ({
        pin,
        gap,
        behind,
        shortfallSeconds,
      })),
      incarnations,
      ...(copies && { copies }),
    };
    return { status: 200, isSecret: true, body: answer };
  },
});

/** Resolves the points, once the backups have every write that the command needs. @throws ApiError */
async function resolvePoints(
  deps: ApiDeps,
  tenant: TenantRecord,
  { purpose, points: requested, acceptSuspect, untilRevision = Infinity }: z.infer<typeof dataBodySchema>,
  { refusal, asOf }: Pick<PointOptions, 'refusal' | 'asOf'>,
): Promise<{ points: RestorePoint[]; unconfirmedAfter: string | null }> {
  const begunMs = deps.clock.now().getTime();
  const points: RestorePoint[] = [];
  let unconfirmedAfter: string | null = null;
  const resolve = (point: (typeof requested)[number], isWritten: boolean) => {
    // The members are asked for their current revision, unless the point is a fixed revision. The second point
    // continues with the record that resolving the first one has returned.
    const toProbe = typeof point === 'number' ? undefined : (points[0]?.seen ?? tenant);
    const options = {
      target: requestedTargetOf(point),
      refusal,
      asOf,
      acceptSuspect: acceptSuspect || !isWritten,
    };
    return resolveRestorePoint(deps, tenant, toProbe, options);
  };
  const check = async (resolved: RestorePoint) => {
    await requireCaughtUp(deps, resolved, refusal);
    await awaitOvertakenDeltas(deps, tenant, resolved, begunMs);
    if (resolved.isComplete) return;
    requireUsableNewest(resolved, purpose, refusal);
    unconfirmedAfter = resolved.pin.contentAt;
  };

  // The later point first, because it waits for the newest changes to reach S3, which the earlier one may need too.
  for (const [index, point] of [...requested.entries()].toReversed()) {
    // Only an undo writes, and only the values of the earlier point.
    const resolved = await resolve(point, purpose === 'undo' && index === 0);
    await check(resolved);
    points.unshift(resolved);
  }
  if (purpose === 'history') {
    const newest = await resolve('newest', false);
    if (untilRevision > newest.furthest) await check(newest);
  }
  return { points, unconfirmedAfter };
}

/** The bucket is listed only if the record suggests a gap. The reader finds any other missing delta itself. */
async function confirmedGaps(deps: ApiDeps, tenant: TenantRecord, backups: readonly Backup[], now: Date) {
  const isSuspected = (tenant.backups?.gaps ?? []).length > 0 || backups.some((each) => each.damagedSegments);
  if (!isSuspected) return [];
  const contents = await readBucket(deps, tenant, tenant, backups);
  return restorableOf(tenant, contents.backups, contents, now)?.gaps ?? [];
}

const newestFirst = (numbers: readonly number[]): number[] => [...new Set(numbers)].sort((a, b) => b - a);

/** The incarnation that was current at a time, and all later ones, if they have a usable full snapshot. */
function incarnationsSince(backups: readonly Backup[], since: string): number[] {
  const earlier = backups.filter(({ contentAt }) => contentAt <= since).map(({ incarnation }) => incarnation);
  const first = Math.max(0, ...earlier);
  return backups.flatMap(({ incarnation, damaged }) => (incarnation >= first && !damaged ? incarnation : []));
}
