import * as z from 'zod';
import { problemsOf } from '../../../../../contracts/api/requests/issues.ts';
import { uploadKey } from '../../../../../contracts/backup/keys.ts';
import { storageAnswerSchema } from '../../../../../contracts/wire/work.ts';
import type { ApiDeps } from '../../../../api-kit/deps.ts';
import { endpoint } from '../../../../api-kit/endpoint.ts';
import { checkNewName, checkQuota } from '../../../../api-kit/new-tenant.ts';
import { placeTenant } from '../../../../api-kit/placement.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import { readSpecBody, specBodySchema } from '../../../../api-kit/spec-body.ts';
import { requireTeamLabels } from '../../../../api-kit/team-labels.ts';
import { previewTeamLimits } from '../../../../api-kit/team-limits.ts';
import { teamOf } from '../../../../model/team.ts';
import { ownUpload, snapshotSchema, specFor } from './import-snapshot.ts';

const uploadBodySchema = specBodySchema.omit({ fast: true }).extend({
  ...snapshotSchema.pick({ bytes: true, etcdVersion: true }).shape,
  /** The key from an earlier response. Renews its credentials if they expire before the upload finishes. */
  key: z.string().optional(),
});

/** Validates the spec and the other fields separately, and reports the problems of both. */
function readUploadBody(raw: unknown, deps: Pick<ApiDeps, 'versions'>) {
  const parsed = uploadBodySchema
    .omit({ spec: true })
    .extend({ spec: z.unknown().optional() })
    .safeParse(raw);
  const { spec, ...rest } = parsed.data ?? {};
  const read = readSpecBody({ spec }, deps);
  const outer = parsed.success ? [] : problemsOf(parsed.error);
  return {
    value: { ...read.value, ...(rest as Omit<z.infer<typeof uploadBodySchema>, 'spec'>) },
    problems: [...outer, ...read.problems],
  };
}

export const uploadAnswerSchema = z.strictObject({
  bucket: z.string(),
  /** For `snapshot.key` of the request that creates the tenant. */
  key: z.string(),
  /** May put this one object, for an hour. */
  credentials: storageAnswerSchema,
});

export const grantUpload = endpoint({
  method: 'post',
  path: '/v1/tenants/{tenantId}/uploads',
  operationId: 'grantUpload',
  schemaNames: { request: 'UploadRequest' },
  access: { role: 'owner', scope: 'tenant' },
  summary: 'Get a location to upload the etcd snapshot of a new tenant',
  description:
    'Checks that a tenant with this spec can be created from the snapshot. Returns an upload location and ' +
    'credentials for that upload only. After uploading the file, create the tenant with `snapshot`. Unused ' +
    'uploads are removed after a week.',
  body: { schema: uploadBodySchema, read: readUploadBody },
  answers: { 200: { description: 'The upload location and credentials', schema: uploadAnswerSchema } },
  refusals: [403, 409, 413, 415, 422],
  async handle({ params: { tenantId }, body }, context) {
    const { deps } = context;
    if ((await deps.store.get(tenantId)) !== undefined) {
      throw new ApiError(
        'conflict',
        `Tenant "${tenantId}" already exists, and a snapshot can only be imported into a new tenant. Choose another name.`,
      );
    }
    checkNewName(tenantId, 'tenantId');
    await checkQuota(context);
    const spec = specFor(deps, body, body);
    requireTeamLabels(teamOf(deps.teams, tenantId), spec.labels);
    await previewTeamLimits(deps, tenantId, spec);
    // A request with a key renews the credentials of an earlier upload, which stays in its cell.
    const known = body.key === undefined ? undefined : ownUpload(tenantId, body.key);
    // Reserve the tenant's place in the cell now. Without a reservation, the upload might never become a tenant.
    const cell =
      deps.cells.find(({ id }) => id === known?.cell) ?? (await placeTenant(deps, tenantId, spec.members));
    const key = body.key ?? uploadKey(cell.id, tenantId, deps.ids.ulid());
    const bucket = cell.backupBucket;
    const credentials = await deps.uploads.lend({ bucket, key, borrower: `${tenantId}.upload` });
    return { status: 200, isSecret: true, body: { bucket, key, credentials } };
  },
});
