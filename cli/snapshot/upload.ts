import { tmpdir } from 'node:os';
import type { Snapshot } from '../../client/api/documents.ts';
import type { Answer } from '../../client/api/request.ts';
import { describeTransfer } from '../../contracts/api/transfer.ts';
import { S3Client } from '../../contracts/s3/client.ts';
import { specFields } from '../../contracts/spec/spec.ts';
import { storageCredentials, type UploadedSnapshot, uploadSnapshot } from '../../node-image/for-cli.ts';
import type { Api } from '../deployment/api.ts';
import type { JobContext } from '../deployment/job.ts';
import { CliError } from '../system/errors.ts';
import { copyWarning } from './copied-database.ts';
import { alarmWarnings, corruptMemberOf, inspectSnapshot, notImported, refuseIfCorrupt } from './inspect.ts';
import { localSource } from './pipe.ts';
import { type PreparedSnapshot, prepareSnapshot } from './prepare.ts';
import { s3Source } from './s3-source.ts';
import type { SnapshotSource } from './source.ts';

type UploadGrant = Answer<'Upload'>;

/** Time between two lines of progress. */
const progressIntervalMs = 3_000;
const hashBytes = 32;

/**
 * Unpacks and checks a snapshot, asks the API whether it can make such a tenant of it, and only then uploads it.
 * @returns the description of the snapshot for the request that creates the tenant
 * @throws CliError
 */
export async function uploadForImport(
  context: JobContext,
  api: Api,
  request: {
    readonly tenantId: string;
    readonly spec: object;
    readonly from: string;
    readonly acceptSuspect?: boolean | undefined;
  },
): Promise<Snapshot> {
  const { world } = context;
  const { from, tenantId, spec } = request;
  const room = { quotaMiB: quotaOf(spec), temporaryDirectory: world.env.TMPDIR || tmpdir() };
  const original = from.startsWith('s3://')
    ? await s3Source(from, world, api.target.region)
    : await localSource(from, { ...room, cwd: world.cwd, progress: context.progress });
  let prepared: PreparedSnapshot | undefined;
  try {
    prepared = await prepareSnapshot(original, {
      ...room,
      onProgress: progressReporter(context, 'Reading', original),
    });
    if (prepared?.isCopy) context.progress(copyWarning(prepared.name));
    const source = prepared ?? original;
    const facts = await inspectSnapshot(source, progressReporter(context, 'Checking', source));
    if (!request.acceptSuspect) refuseIfCorrupt(source.name, facts);
    const { bytes, etcdVersion, revision, sha256, auth } = facts;
    const minor = etcdVersion.replace(/\.\d+$/, '');
    context.progress(
      `${source.name} ${prepared?.isCopy || corruptMemberOf(facts) !== undefined ? 'is readable' : 'is intact'}: etcd ${minor}, revision ${revision}${auth ? ', with etcd authentication enabled' : ''}`,
    );
    for (const line of [...alarmWarnings(source.name, facts), notImported(facts)]) context.progress(line);
    const ask = (key?: string): Promise<UploadGrant> =>
      api.call('grantUpload', {
        tenantId,
        body: { spec, bytes, etcdVersion, ...(key !== undefined && { key }) },
      });
    const grant = await ask();
    const { key } = grant;
    const uploaded = await uploadFile(context, api, source, grant, { renew: () => ask(key) });
    if (uploaded.sha256 !== sha256) {
      throw new CliError(
        `${source.name} changed during the upload. Try again when nothing is writing to it.`,
        {
          code: 'not-a-snapshot',
        },
      );
    }
    const isCorrupt = corruptMemberOf(facts) !== undefined;
    return { key, bytes, sha256, revision, etcdVersion, ...(isCorrupt && { acceptSuspect: true }) };
  } finally {
    await prepared?.close();
    await original.close();
  }
}

/** @param options.renew asks for new credentials when those of the grant expire */
export function uploadFile(
  context: JobContext,
  api: Api,
  source: SnapshotSource,
  grant: UploadGrant,
  options: { readonly renew?: () => Promise<UploadGrant>; readonly signal?: AbortSignal },
): Promise<UploadedSnapshot> {
  const { world } = context;
  const { renew, signal = new AbortController().signal } = options;
  const s3 = s3For(context, api, grant, renew);
  return uploadSnapshot(s3, { bucket: grant.bucket, key: grant.key }, piecesOf(source), {
    now: world.now,
    onProgress: progressReporter(context, 'Uploading', source),
    onUpload: async () => undefined,
    signal,
  }).finally(() => s3.close());
}

/** A client that may write the grant's object. The caller closes it. */
export function s3For(
  { world }: JobContext,
  api: Api,
  grant: UploadGrant,
  renew = async () => grant,
): S3Client {
  let first: UploadGrant | undefined = grant;
  const nextCredentials = async () => {
    const { credentials } = first ?? (await renew());
    first = undefined;
    return credentials;
  };
  return new S3Client({
    region: api.target.region,
    endpoint: api.target.s3Endpoint,
    credentials: storageCredentials(nextCredentials, world.now),
    timing: { now: world.now, random: Math.random, sleep: (ms) => world.sleep(ms) },
  });
}

/** The quota that the new tenant will have. An invalid one counts as the largest, and the API then rejects it. */
function quotaOf({ quotaMiB = specFields.quotaMiB.default }: { quotaMiB?: unknown }): number {
  const { schema } = specFields.quotaMiB;
  return schema.safeParse(quotaMiB).data ?? schema.maxValue!;
}

/** The same pieces as in etcd's own snapshot stream: `remainingBytes` does not count the hash at the end. */
async function* piecesOf(source: SnapshotSource) {
  let sent = 0;
  for await (const blob of source.stream()) {
    sent += blob.length;
    yield { blob, remainingBytes: Math.max(0, source.bytes - hashBytes - sent) };
  }
}

export function progressReporter(
  { world, progress }: JobContext,
  doing: string,
  { name, bytes: size }: Pick<SnapshotSource, 'name' | 'bytes'>,
) {
  const begin = world.now().getTime();
  let reportedAt = begin;
  return (bytes: number, total = size): void => {
    const now = world.now().getTime();
    if (now - reportedAt < progressIntervalMs) return;
    reportedAt = now;
    progress(`${doing} ${name}: ${describeTransfer(bytes, total, now - begin)}`);
  };
}
