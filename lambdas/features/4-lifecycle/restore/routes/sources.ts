// Lists what can be restored from the backup buckets of other deployments. Their tables are not available, so each tenant
// is read from its *descriptor*, a copy of its record and its list of backups in the bucket.

import * as z from 'zod';
import { copyDrillSchema, copyDrillsSchema, drillsKey } from '../../../../../contracts/api/backups/copy.ts';
import { isKeptAt } from '../../../../../contracts/api/backups/kept-at.ts';
import { labelsOf } from '../../../../../contracts/api/team-labels.ts';
import { ControlPlaneError } from '../../../../../contracts/lib/errors.ts';
import { labelsSchema } from '../../../../../contracts/spec/labels.ts';
import { isoTimeSchema, tenantIdSchema, ulidSchema } from '../../../../../contracts/spec/names.ts';
import type { ApiDeps } from '../../../../api-kit/deps.ts';
import { endpoint } from '../../../../api-kit/endpoint.ts';
import { ApiError, SubjectError } from '../../../../api-kit/problem.ts';
import { pageOf, pageQuery } from '../../../../api-kit/schemas.ts';
import type { SourceBucket } from '../../../../engine/ports/buckets.ts';
import { bucketNameSchema } from '../../../../model/record/rebuild.ts';
import { teamOf } from '../../../../model/team.ts';
import { isDeleted } from '../../../2-records/backup/descriptor.ts';

export const sourceTenantSchema = z.strictObject({
  tenantId: tenantIdSchema,
  id: ulidSchema,
  labels: labelsSchema,
  /** `deleted`, `moving` during the cutover of a move, or the tenant's phase when its descriptor was written. */
  phase: z.string(),
  describedAt: isoTimeSchema,
  /** The last drill at the second site. null if the bucket is not a backup copy, or no drill has run yet. */
  drill: copyDrillSchema.nullable(),
  /** The kept snapshots: the name or id of each, and its date. */
  kept: z.array(z.strictObject({ backup: z.string(), until: isoTimeSchema })),
});

const sourcePageSchema = pageOf(sourceTenantSchema).extend({
  unreadable: z.array(z.strictObject({ tenantId: z.string(), problem: z.string() })),
});

const sourceListSchema = z.strictObject({ items: z.array(bucketNameSchema) });

export const listSources = endpoint({
  method: 'get',
  path: '/v1/sources',
  operationId: 'listSources',
  schemaNames: { response: 'SourceList' },
  access: { role: 'administrator', scope: 'deployment' },
  summary:
    'List the buckets of other deployments that this one may restore from (the setting restoreSources)',
  answers: { 200: { description: 'The bucket names', schema: sourceListSchema } },
  refusals: [],
  handle: async (_input, { deps }) => ({ status: 200, body: { items: deps.restoreSources } }),
});

export const listSourceTenants = endpoint({
  method: 'get',
  path: '/v1/sources/{bucket}/tenants',
  operationId: 'listSourceTenants',
  schemaNames: { response: 'SourcePage' },
  access: { role: 'administrator', scope: 'deployment' },
  summary: "List the tenants in another deployment's bucket",
  params: z.strictObject({ bucket: bucketNameSchema }),
  query: pageQuery,
  answers: { 200: { description: 'One page', schema: sourcePageSchema } },
  refusals: [404, 409],
  handle: ({ params: { bucket }, query: { cursor: after, limit } }, { deps }) =>
    withSource(deps, bucket, async ({ descriptors, documents }) => {
      const [names, drilled] = await Promise.all([
        descriptors.list({ after, limit }),
        documents.read(drillsKey),
      ]);
      const drills = drilled === undefined ? {} : copyDrillsSchema.parse(JSON.parse(drilled.text));
      const found = await Promise.all(
        names.map(async (tenantId) => ({ tenantId, stored: await descriptors.get(tenantId) })),
      );
      const items = found.flatMap(({ tenantId, stored }) => {
        const descriptor = stored?.descriptor;
        if (descriptor === undefined) return [];
        const { tenant, tombstones, writtenAt: describedAt } = descriptor;
        const living = tenant.departure?.state === 'held' ? 'moving' : tenant.status.phase;
        const phase = isDeleted(tenant, tombstones) ? 'deleted' : living;
        const drill = Object.hasOwn(drills, tenantId) ? drills[tenantId]! : null;
        const kept = descriptor.backups
          .filter((each) => isKeptAt(each, deps.clock.now()))
          .map((each) => ({ backup: each.kept!.name ?? each.backupId, until: each.kept!.until }));
        return {
          tenantId,
          id: tenant.id,
          labels: labelsOf(teamOf(deps.teams, tenantId), tenant.spec.labels),
          phase,
          describedAt,
          drill,
          kept,
        };
      });
      const unreadable = found.flatMap(({ tenantId, stored }) =>
        stored?.problem === undefined ? [] : { tenantId, problem: stored.problem },
      );
      return {
        status: 200,
        body: { items, unreadable, ...(names.length === limit && { cursor: names.at(-1) }) },
      };
    }),
});

/**
 * Runs `read` on a bucket of the setting restoreSources.
 * @throws NotFoundError for any other bucket; ApiError `conflict` if AWS refuses access
 */
export async function withSource<T>(
  deps: Pick<ApiDeps, 'restoreSources' | 'sourceOf'>,
  bucket: string,
  read: (source: SourceBucket) => Promise<T>,
): Promise<T> {
  if (!deps.restoreSources.includes(bucket)) {
    throw new SubjectError(
      'not-found',
      'source-bucket',
      `This deployment may not read bucket ${bucket}. Add it to the setting restoreSources and deploy: -c restoreSources=${[...deps.restoreSources, bucket].join(',')}`,
    );
  }
  try {
    return await read(deps.sourceOf(bucket));
  } catch (error) {
    if (!(error instanceof ControlPlaneError) || !['access-denied', 'aws-refused'].includes(error.code))
      throw error;
    const cause = error.cause instanceof Error ? error.cause.name : error.code;
    throw new ApiError(
      'conflict',
      `Bucket ${bucket} cannot be read (${cause}). It must exist in this deployment's Region, and its policy and its KMS key must admit this account.`,
    );
  }
}
