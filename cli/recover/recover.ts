import { GetObjectCommand, S3Client } from '@aws-sdk/client-s3';
import pMap from 'p-map';
import { plural } from '../../contracts/api/amounts.ts';
import { tenantPrefix, withAuthors } from '../../contracts/backup/keys.ts';
import { ControlPlaneError } from '../../contracts/lib/errors.ts';
import {
  authoritiesOf,
  type BackupObjects,
  caKeyKey,
  caKeysPrefix,
  chooseBackup,
  descriptorsPrefix,
  isDeleted,
  parseDescriptor,
  readSourceCatalogue,
  S3BackupObjects,
  S3Documents,
} from '../../lambdas/without-api/recover.ts';
import { type AwsAccess, clientOf, transferHandler } from '../system/aws-access.ts';
import { CliError } from '../system/errors.ts';
import { copyVersion, type ObjectVersion, versionsAt } from './versions.ts';

export interface RecoveryRequest {
  readonly from: string;
  readonly into: string;
  readonly at: Date;
  /** Empty for all tenants. */
  readonly tenants: readonly string[];
  readonly newestOnly: boolean;
  readonly dryRun: boolean;
}

export type RecoveredTenant = { readonly tenantId: string } & (
  | { readonly problem: string }
  | {
      readonly objects: number;
      readonly bytes: number;
      readonly revision: number;
      readonly coveredUntil: string;
      readonly warnings: readonly string[];
    }
);

type Progress = (line: string) => void;

/** Says what the destination holds, so that an interrupted command continues and two times are never mixed. */
const markerKey = 'recovered.json';

/** Copies backups as they were at a time into another bucket. It deletes nothing, and only reads the source. */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
export async function recoverVersions(
  access: AwsAccess,
  request: RecoveryRequest,
  progress: Progress,
): Promise<RecoveredTenant[]> {
  const { from, into, at, tenants } = request;
  const client = new S3Client({
    ...clientOf(access),
    forcePathStyle: access.endpoint !== undefined,
    followRegionRedirects: true,
    requestHandler: transferHandler,
  });
  try {
    const described = await versionsAt(client, from, descriptorsPrefix, at);
    const byName = new Map(
      described.map((each) => [each.key.slice(descriptorsPrefix.length, -'.json'.length), each]),
    );
    const missing = `Bucket ${from} has no descriptor from ${at.toISOString()} or earlier. Overwritten versions expire after 7 days, unless they are locked.`;
    if (byName.size === 0) throw new CliError(missing);
    await requireDestination(client, request);
    const results: RecoveredTenant[] = [];
    for (const tenantId of tenants.length > 0 ? new Set(tenants) : byName.keys()) {
      const descriptor = byName.get(tenantId);
      const result = descriptor
        ? await recoverTenant(client, request, tenantId, descriptor, progress)
        : { problem: missing };
      if (result) results.push({ tenantId, ...result });
    }
    return results;
  } catch (error) {
    const cause = error instanceof ControlPlaneError ? (error.cause ?? error) : error;
    if (error instanceof CliError || !(cause instanceof Error) || cause instanceof TypeError) throw error;
    throw new CliError(
      `S3 answered ${cause.name}: ${cause.message}. Both buckets must exist. You need s3:ListBucketVersions and s3:GetObjectVersion on ${from}, read and write access to ${into}, and their KMS keys. To continue, repeat the command with --at ${at.toISOString()}.`,
      { cause, about: ['from', 'into'] },
    );
  } finally {
    client.destroy();
  }
}

const markerOf = ({ from, at }: RecoveryRequest): string => JSON.stringify({ from, at });

async function requireDestination(client: S3Client, request: RecoveryRequest): Promise<void> {
  const bucket = request.into;
  if ((await new S3BackupObjects({ bucket, client }).list('', { limit: 1 })).length === 0) return;
  const marker = (await new S3Documents({ bucket, client }).read(markerKey))?.text;
  if (marker === markerOf(request)) return;
  throw new CliError(
    marker === undefined
      ? `Bucket ${bucket} is not empty, so nothing was copied. Give an empty bucket with --into.`
      : `Bucket ${bucket} holds another recovery: ${marker.slice(0, 200)}. Continue that one with its --at, or empty the bucket: aws s3 rm --recursive s3://${bucket}`,
    { code: 'conflict' },
  );
}

/** @returns undefined for a deleted tenant without backups that was not asked for by name */
async function recoverTenant(
  client: S3Client,
  request: RecoveryRequest,
  tenantId: string,
  described: ObjectVersion,
  progress: Progress,
) {
  const { from, into, at } = request;
  const object = await client.send(
    new GetObjectCommand({ Bucket: from, Key: described.key, VersionId: described.versionId }),
  );
  const { descriptor } = parseDescriptor(tenantId, {
    etag: '',
    text: await object.Body!.transformToString(),
  });
  if (descriptor === undefined)
    return { problem: 'Its descriptor was already unreadable then. Choose an earlier time.' };
  const { tenant } = descriptor;
  const prefix = tenantPrefix(tenant.cell, tenantId);
  progress(`${tenantId}: listing the versions of its backups`);
  const all = await versionsAt(client, from, prefix, at);
  const caKeys = await versionsAt(client, from, `${caKeysPrefix}${tenantId}/`, at);
  const list: BackupObjects['list'] = async (start, { after = '', limit } = {}) =>
    all.filter(({ key }) => key > after && key.startsWith(start)).slice(0, limit);
  const target = { kind: 'newest' } as const;
  const choice = chooseBackup(target, await readSourceCatalogue({ list }, descriptor, target));
  if (choice.kind === 'none') {
    const isSkipped = request.tenants.length === 0 && isDeleted(tenant, descriptor.tombstones);
    return isSkipped ? undefined : { problem: `It cannot be restored: ${choice.problem}.` };
  }
  const { full, segments, revision, coveredUntil, gap } = choice;
  const deltas = new Set(withAuthors(segments.map(({ key }) => key)));
  // A receipt's key begins with that of its snapshot.
  const wanted = [
    ...caKeys,
    ...all.filter(({ key }) => !request.newestOnly || key.startsWith(full.key) || deltas.has(key)),
  ];
  if (!request.dryRun) {
    await new S3Documents({ bucket: into, client }).write(markerKey, markerOf(request));
    const there = new Set(
      (await new S3BackupObjects({ bucket: into, client }).list(prefix)).map(({ key }) => key),
    );
    const left = wanted.filter(({ key }) => !there.has(key));
    let done = 0;
    await pMap(
      left,
      async (version) => {
        await copyVersion(client, version, into);
        if (++done % 1_000 === 0 || done === left.length)
          progress(`${tenantId}: copied ${done} of ${plural(left.length, 'object')}`);
      },
      { concurrency: 32 },
    );
    // The descriptor comes last, so that a failover never finds a tenant that is partly copied.
    await copyVersion(client, described, into);
  }
  const hasCa = authoritiesOf(tenant).every(({ certificate }) =>
    caKeys.some(({ key }) => key === caKeyKey(tenantId, certificate)),
  );
  const warnings = [
    ...(gap ? [`Revisions ${gap.from} to ${gap.to} are missing, so later ones cannot be restored.`] : []),
    ...(hasCa ? [] : ['Its CA key is missing, so a failover needs --new-ca.']),
  ];
  return {
    objects: wanted.length + 1,
    bytes: wanted.reduce((sum, each) => sum + each.bytes, described.bytes),
    revision,
    coveredUntil,
    warnings,
  };
}
