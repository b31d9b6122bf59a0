// The route for a failover: it creates a tenant in this deployment from the backup bucket of another one, whose control
// plane may be down. The bucket has the backups, the CA keys and a descriptor, which is a copy of the tenant's record.
// Under its old name the tenant keeps its CA and replaces the old cluster. Under another name it is an independent
// clone.

import * as z from 'zod';
import { describeDeparture } from '../../../../../contracts/api/migration/departure.ts';
import { problemsOf } from '../../../../../contracts/api/requests/issues.ts';
import type { Pin } from '../../../../../contracts/api/restore/pin.ts';
import { isPatchOf } from '../../../../../contracts/etcd/substitute.ts';
import { NotFoundError } from '../../../../../contracts/lib/errors.ts';
import { tenantIdSchema } from '../../../../../contracts/spec/names.ts';
import type { ApiDeps } from '../../../../api-kit/deps.ts';
import { resumeOperation } from '../../../../api-kit/earlier-attempt.ts';
import { type BodyReader, type Context, endpoint } from '../../../../api-kit/endpoint.ts';
import {
  checkNewName,
  checkQuota,
  createFromBackup,
  firstIncarnation,
  teamsOfCopy,
} from '../../../../api-kit/new-tenant.ts';
import { placeTenant } from '../../../../api-kit/placement.ts';
import { ApiError, SubjectError } from '../../../../api-kit/problem.ts';
import { previewTeamLimits } from '../../../../api-kit/team-limits.ts';
import { documentOf } from '../../../../api-kit/tenant-access.ts';
import { tenantDocumentSchema } from '../../../../api-kit/tenant-document.ts';
import { inheritedVersion } from '../../../../api-kit/versions.ts';
import { detailsOf, hasActivity } from '../../../../engine/activity-of.ts';
import type { SourceBucket } from '../../../../engine/ports/buckets.ts';
import { isBeingDeleted } from '../../../../model/deletion.ts';
import { operationSchema } from '../../../../model/operation.ts';
import {
  bucketNameSchema,
  type FailoverEstimate,
  failoverEstimateSchema,
} from '../../../../model/record/rebuild.ts';
import { type RequestedTarget, storedTarget } from '../../../../model/record/restore-source.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { specForCopy } from '../../../1-cluster/operations/deferred.ts';
import { isTooNew } from '../../../1-cluster/versions/version-rules.ts';
import { type Descriptor, isDeleted } from '../../../2-records/backup/descriptor.ts';
import { authoritiesOf } from '../../../2-records/certificates/ca.ts';
import { adoptPki } from '../../../2-records/certificates/routes/transfer.ts';
import { deliveryOf } from '../../../2-records/restore-source/plan/delivery.ts';
import { withFixedEnd } from '../../../2-records/restore-source/plan/pin.ts';
import { withNewestUsers } from '../../../2-records/restore-source/plan/users.ts';
import { lastWriteIn, readSourceCatalogue } from '../../../2-records/restore-source/steps/source.ts';
import { lastRecordIn } from '../../inheritance/deleted-source.ts';
import { inheritedSpec, type Succession } from '../../inheritance/inherit.ts';
import { restoreBodySchema, withTime } from '../../restore/routes/restore.ts';
import { acceptSuspectSchema, requestedTargetOf } from '../../restore/routes/restore-point.ts';
import { withSource } from '../../restore/routes/sources.ts';
import { estimateFailover } from '../plan/failover.ts';

const failoverBodySchema = z.strictObject({
  to: restoreBodySchema.shape.to.default('newest'),
  /** Creates an independent clone with this name and a new CA. The old cluster may keep running. */
  into: tenantIdSchema.optional(),
  /** Confirms that no client can write to the old cluster any more. Required without `into`. */
  oldClusterStopped: z.boolean().default(false),
  /** Continues even if the old cluster has saved changes within the last minute. */
  force: z.boolean().default(false),
  /** Creates a new CA if the tenant's CA key is not in the bucket. Its client certificates stop working. */
  newCa: z.boolean().default(false),
  acceptSuspect: acceptSuspectSchema,
  dryRun: z.boolean().default(false),
});
type Body = z.infer<typeof failoverBodySchema>;

const body: BodyReader<Body> = {
  schema: failoverBodySchema,
  optional: true,
  read(raw, { clock }) {
    const typed = withTime(raw, clock.now());
    const { data, error } = failoverBodySchema.safeParse(typed.value);
    const problems = [...typed.problems, ...(error ? problemsOf(error) : [])];
    // A reader has to return a value even for an invalid body. The problems make the request fail.
    return { value: data ?? failoverBodySchema.parse({ dryRun: true }), problems };
  },
};

const failoverAnswerSchema = z.strictObject({
  estimate: failoverEstimateSchema,
  /** The old cluster has saved changes within the last minute. */
  oldClusterActive: z.boolean(),
  /** The tenant has a new CA, so its old client certificates do not work. */
  newCa: z.boolean(),
  /** Set if this deployment has only an older patch release of etcd than the tenant ran. */
  olderPatch: z.strictObject({ from: z.string(), to: z.string() }).optional(),
  /** null for a dry run, unless the tenant has been restored already. */
  tenant: tenantDocumentSchema.nullable(),
  operation: operationSchema.nullable(),
});

/** A cluster that takes writes saves them every few seconds. */
const activeMs = 60_000;

export const restoreFromSource = endpoint({
  method: 'post',
  path: '/v1/sources/{bucket}/tenants/{tenantId}/restore',
  operationId: 'restoreFromSource',
  schemaNames: { request: 'FailoverRequest', response: 'Failover' },
  access: { role: 'administrator', scope: 'deployment' },
  summary: "Restore a tenant from another deployment's bucket",
  description:
    'The tenant keeps its name, spec, users, CA and list of revoked certificates. Only complete backups are used, and ' +
    'the estimate shows the point that they reach. If the tenant has already been restored, returns 200 with that ' +
    'operation.',
  params: z.strictObject({ bucket: bucketNameSchema, tenantId: tenantIdSchema }),
  body,
  answers: {
    200: { description: 'Nothing was started', schema: failoverAnswerSchema },
    202: { description: 'Accepted', schema: failoverAnswerSchema },
  },
  refusals: [403, 404, 409, 413, 415, 422],
  resume: ({ params, body }, context) => resumeOperation(context, body.into ?? params.tenantId),
  async handle({ params: { bucket, tenantId }, body: wanted }, context) {
    const { deps } = context;
    const name = wanted.into ?? tenantId;
    checkNewName(name, 'into');
    const keepsName = name === tenantId;
    const target = requestedTargetOf(wanted.to);
    const found = await withSource(deps, bucket, async (source) => {
      const descriptor = await requireDescriptor(source, bucket, tenantId);
      const begun = await alreadyBegun(deps, name, bucket, descriptor);
      if (begun !== undefined) return { begun };
      const point = await chooseRestorePoint(deps, source, descriptor, {
        target,
        keepsName,
        acceptSuspect: wanted.acceptSuspect,
      });
      const caKeys = keepsName ? await readCaKeys(source, descriptor, wanted.newCa) : undefined;
      return { descriptor, caKeys, ...point };
    });
    if (found.begun !== undefined) return { status: 200, body: found.begun };
    const { descriptor, pin, estimate, caKeys, lastRevision } = found;
    const old = lastRecordIn(descriptor);
    if (keepsName) refuseMoved(old, wanted);
    const { version, ...fallback } = versionFor(deps, specForCopy(old).version, pin);
    const succession: Succession = {
      kind: keepsName ? 'failover' : 'remote-clone',
      source: { ...old, highestRevision: Math.max(old.highestRevision, lastRevision) },
      stated: { version },
      ...teamsOfCopy(deps, tenantId, name),
    };
    const spec = inheritedSpec(succession);
    const now = deps.clock.now();
    const oldClusterActive =
      !estimate.isComplete && now.getTime() - Date.parse(estimate.lastWriteAt) < activeMs;
    const report = { estimate, oldClusterActive, newCa: caKeys === undefined, ...fallback };
    if (wanted.dryRun) {
      // These calls are made only for their errors, so that a dry run is refused whenever the real request would be.
      await checkQuota(context);
      await previewTeamLimits(deps, name, spec);
      await firstIncarnation(context, name);
      return { status: 200, body: { ...report, tenant: null, operation: null } };
    }
    if (keepsName) requireStopped(tenantId, wanted, oldClusterActive ? estimate : undefined);

    const pki = old.pki && caKeys && (await adoptPki(deps, name, old.pki, caKeys));
    const requestedAt = now.toISOString();
    const { tenant, operation } = await createFromBackup(context, {
      tenantId: name,
      succession: { ...succession, source: { ...succession.source, pki } },
      place: async () => (await placeTenant(deps, name, spec.members)).id,
      restore: {
        target: storedTarget(target, pin),
        pin: { ...pin, bucket },
        requestedAt,
        ...(wanted.acceptSuspect && { acceptSuspect: true }),
      },
      message: `Restore from bucket ${bucket} requested by ${context.caller.arn}: revision ${estimate.revision} of ${tenantId}, with everything written before ${estimate.coveredUntil}.`,
      details: report,
      more: (operationId) => ({
        origin: {
          ...{ bucket, tenantId, id: old.id, operationId, estimate },
          // The old bucket is watched for later writes, which would mean that two clusters serve one tenant.
          ...(keepsName && { watch: { revision: lastRevision, at: requestedAt } }),
        },
      }),
      async prepare(id) {
        const clients = pki ? descriptor.clients.filter((client) => client.id === old.id) : [];
        await Promise.all(clients.map((client) => deps.store.putClient({ ...client, id })));
      },
    });
    return {
      status: 202,
      body: { ...report, tenant: await documentOf(deps, tenant), operation },
    };
  },
});

/** A tenant that has been moved elsewhere may have newer data there than in this bucket. */
function refuseMoved({ tenantId, departure }: TenantRecord, { force }: Body): void {
  if (force || departure === undefined || departure.state === 'released') return;
  throw new ApiError(
    'conflict',
    `Tenant "${tenantId}" ${describeDeparture(departure)}, which may have newer data. Restore it under another name with --into or, if that tenant does not serve, override this check with --force.`,
  );
}

async function requireDescriptor(
  source: SourceBucket,
  bucket: string,
  tenantId: string,
): Promise<Descriptor> {
  const stored = await source.descriptors.get(tenantId);
  if (stored === undefined) {
    throw new NotFoundError(
      `Bucket ${bucket} has no tenant "${tenantId}". List them: nanny sources ${bucket}`,
    );
  }
  if (stored.descriptor === undefined) throw new ApiError('conflict', stored.problem);
  return stored.descriptor;
}

/** The response to a repeated request. @throws ApiError `conflict` if another tenant has the name */
async function alreadyBegun(deps: ApiDeps, name: string, bucket: string, { tenant: old }: Descriptor) {
  const tenant = await deps.store.get(name);
  if (tenant === undefined) return undefined;
  const { origin } = tenant;
  if (
    origin?.bucket !== bucket ||
    origin.id !== old.id ||
    isBeingDeleted(tenant) ||
    hasActivity(tenant, 'hibernated')
  ) {
    throw new ApiError(
      'conflict',
      `This deployment already has a tenant "${name}". Delete it, or restore into another name. If it is left from a failback: nanny delete ${name} --yes --wait`,
    );
  }
  const failure = detailsOf(tenant, 'failed');
  if (failure !== undefined) {
    throw new ApiError(
      'conflict',
      `An earlier restore of "${name}" failed: ${failure.reason}. Delete the tenant (nanny delete ${name} --yes), then restore again.`,
    );
  }
  const operation = (await deps.store.getOperation(name, origin.operationId)) ?? null;
  return {
    estimate: origin.estimate,
    oldClusterActive: false,
    newCa: tenant.pki?.caBundle !== old.pki?.caBundle,
    tenant: await documentOf(deps, tenant),
    operation,
  };
}

/** Chooses the snapshot and the deltas to restore (the pin), and estimates what is lost. */
async function chooseRestorePoint(
  { clock }: Context['deps'],
  { objects }: SourceBucket,
  descriptor: Descriptor,
  {
    target,
    keepsName,
    acceptSuspect,
  }: { target: RequestedTarget; keepsName: boolean; acceptSuspect: boolean },
): Promise<{ pin: Pin; estimate: FailoverEstimate; lastRevision: number }> {
  const { tenantId, cell } = descriptor.tenant;
  if (target.kind === 'time' && new Date(target.at) > clock.now()) {
    throw new ApiError('conflict', `${target.at} is in the future: choose a time that has passed.`);
  }
  const catalogue = await readSourceCatalogue(objects, descriptor, target);
  // A snapshot that is requested by its ID may belong to an earlier tenant of the name, as after a failback. `reach: 1`
  // allows such snapshots, but only for a clone, because that data must not get this tenant's CA.
  const reachable = target.kind === 'backup' && !keepsName ? { ...catalogue, reach: 1 } : catalogue;
  const now = clock.now();
  // The old cluster is out of reach, so there is nothing to wait for.
  const request = { target, acceptSuspect, requestedAt: now.toISOString() };
  const delivery = deliveryOf(request, reachable, cell, undefined, now);
  if (delivery.kind === 'refused')
    throw new SubjectError(
      delivery.code,
      'source-point',
      `"${tenantId}" cannot be restored: ${delivery.problem}.`,
    );
  const pinned = { ...delivery.pinned, pin: withNewestUsers(delivery.pinned.pin, catalogue) };
  const lastWrite = lastWriteIn(catalogue);
  return {
    pin: withFixedEnd(pinned.pin),
    estimate: estimateFailover(descriptor, pinned, lastWrite),
    lastRevision: lastWrite.revision,
  };
}

/** The version of the new tenant. A backup from before a downgrade needs the newer minor version that wrote it. */
function versionFor({ versions }: ApiDeps, old: string, { etcdVersion }: Pin) {
  const needed = isTooNew(etcdVersion, old) ? etcdVersion : old;
  const version = inheritedVersion(versions, needed);
  return { version, ...(!isPatchOf(version, needed) && { olderPatch: { from: needed, to: version } }) };
}

function requireStopped(
  tenantId: string,
  { oldClusterStopped, force }: Body,
  active?: FailoverEstimate,
): void {
  if (!oldClusterStopped) {
    throw new ApiError(
      'conflict',
      `Make sure that no client can write to the old cluster of "${tenantId}": hibernate or delete it, or block access to it. Then confirm that with "oldClusterStopped": true.`,
    );
  }
  if (active === undefined || force) return;
  throw new ApiError(
    'conflict',
    `The old cluster of "${tenantId}" saved changes at ${active.lastWriteAt}, so it may still take writes. Stop it and try again in a minute, or override this check with --force ("force": true).`,
  );
}

type Authority = { readonly certificate: string; readonly key: string };

/** @returns undefined if a key is missing and the tenant may get a new CA */
async function readCaKeys(
  { descriptors }: SourceBucket,
  { tenant, tombstones }: Descriptor,
  mayReplace: boolean,
): Promise<Authority[] | undefined> {
  const found: Authority[] = [];
  for (const { certificate } of authoritiesOf(tenant)) {
    const key = await descriptors.getCaKey(tenant.tenantId, certificate);
    if (key === undefined && mayReplace) return undefined;
    if (key === undefined) {
      // The key is removed before the descriptor gets the tombstone.
      const why =
        isDeleted(tenant, tombstones) || isBeingDeleted(tenant)
          ? 'was removed when the tenant was deleted'
          : 'is not in the bucket. If replication is still running, try again';
      throw new ApiError(
        'conflict',
        `The CA key of "${tenant.tenantId}" ${why}. With --new-ca ("newCa": true) the tenant gets a new CA, and all clients need new certificates.`,
      );
    }
    found.push({ certificate, key });
  }
  return found;
}
