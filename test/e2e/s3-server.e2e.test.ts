/**
 * The nanny's S3 client, and the code that uses the SDK's, against MinIO. MinIO verifies signatures and checksums,
 * and shares no code with the local cloud. Results are read back with the SDK.
 */
import { hash, randomBytes, randomUUID } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { S3 } from '@aws-sdk/client-s3';
import { STSClient } from '@aws-sdk/client-sts';
import pMap from 'p-map';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { copyVersion, versionsAt } from '../../cli/recover/versions.ts';
import { tenantPrefix } from '../../contracts/backup/keys.ts';
import { ConflictError } from '../../contracts/lib/errors.ts';
import { realTiming } from '../../contracts/lib/timing.ts';
import { type ObjectName, S3Client } from '../../contracts/s3/client.ts';
import type { Credentials } from '../../contracts/s3/credentials.ts';
import { assume } from '../../lambdas/adapters/assume-role.ts';
import { s3Buckets } from '../../lambdas/adapters/s3-buckets.ts';
import { Parts, partBytes } from '../../node-image/src/snapshot/upload.ts';
import { type MinIo, startMinIo } from '../emulator/minio.ts';
import { until } from './support/cloud/until.ts';

const prefix = tenantPrefix('c1', 'acme');
const large = randomBytes(2 * partBytes + 1_234);
const small = Buffer.from('a delta');

let minio: MinIo;
let sdk: S3;
let session: Credentials;
let own: S3Client;

const clientWith = (credentials: Credentials) =>
  new S3Client({ ...minio.settings, credentials: async () => credentials, timing: realTiming });

beforeAll(async () => {
  minio = await startMinIo();
  sdk = new S3(minio.settings);
  for (const Bucket of ['versioned', 'recovered']) {
    await sdk.createBucket({ Bucket });
    await sdk.putBucketVersioning({ Bucket, VersioningConfiguration: { Status: 'Enabled' } });
  }
  await sdk.createBucket({ Bucket: 'locked', ObjectLockEnabledForBucket: true });
  await sdk.putObjectLockConfiguration({
    Bucket: 'locked',
    ObjectLockConfiguration: {
      ObjectLockEnabled: 'Enabled',
      Rule: { DefaultRetention: { Mode: 'COMPLIANCE', Days: 1 } },
    },
  });
  const Action = ['s3:PutObject', 's3:AbortMultipartUpload', 's3:GetObject', 's3:ListBucket'];
  session = await assume(new STSClient(minio.settings), {
    role: 'arn:aws:iam::111122223333:role/BackupAccess',
    session: 'acme',
    policy: { Version: '2012-10-17', Statement: [{ Effect: 'Allow', Action, Resource: ['arn:aws:s3:::*'] }] },
  });
  own = clientWith(session);
});
afterAll(async () => {
  own?.close();
  await minio?.stop();
});

const named = (key: string, bucket = 'versioned'): ObjectName => ({ bucket, key: prefix + key });
const digest = (bytes: Uint8Array) => hash('sha256', bytes);

async function storedDigest({ bucket, key }: ObjectName): Promise<string> {
  const { Body } = await sdk.getObject({ Bucket: bucket, Key: key });
  return digest(await Body!.transformToByteArray());
}

async function written(name: ObjectName, bytes: Buffer): Promise<Parts> {
  const upload = new Parts(own, name, randomUUID(), async () => {});
  await upload.write(bytes);
  return upload;
}

const publish = async (name: ObjectName, bytes: Buffer) => (await written(name, bytes)).publish();
const listed = (below: string, after = '') => Array.fromAsync(own.list('versioned', prefix + below, after));

test('a request that is signed with another secret is refused', async () => {
  const client = clientWith({ ...session, secretAccessKey: 'another' });
  onTestFinished(() => client.close());
  await expect(client.put(named('unsigned'), small, {})).rejects.toMatchObject({
    code: 'SignatureDoesNotMatch',
    retryable: false,
  });
});

describe.for([
  { bucket: 'versioned', parts: 1, bytes: small },
  { bucket: 'versioned', parts: 3, bytes: large },
  { bucket: 'locked', parts: 1, bytes: small },
  { bucket: 'locked', parts: 3, bytes: large },
])('an upload of $parts part(s) to a $bucket bucket', ({ bucket, parts, bytes }) => {
  test('is stored and read back unchanged', async () => {
    const name = named(`stored/${parts}`, bucket);
    await publish(name, bytes);
    expect(await storedDigest(name)).toBe(digest(bytes));
    const { size, body } = await own.get(name);
    expect([size, digest(await buffer(body))]).toEqual([bytes.length, digest(bytes)]);
    const { ETag, ObjectLockMode } = await sdk.headObject({ Bucket: bucket, Key: name.key });
    expect(Number(/-(\d+)"$/.exec(ETag!)?.[1] ?? 1)).toBe(parts);
    expect(ObjectLockMode).toBe(bucket === 'locked' ? 'COMPLIANCE' : undefined);
  });

  test('does not overwrite an object that appeared in the meantime', async () => {
    const name = named(`raced/${parts}`, bucket);
    const upload = await written(name, bytes);
    const first = Buffer.from('first');
    await own.put(name, first, {});
    await expect(upload.publish()).rejects.toMatchObject({ code: 'PreconditionFailed' });
    expect(await storedDigest(name)).toBe(digest(first));
  });

  test('recognizes its own object when it is published again, and adds no version', async () => {
    const name = named(`repeated/${parts}`, bucket);
    const upload = await written(name, bytes);
    await upload.publish();
    await upload.publish();
    expect((await sdk.listObjectVersions({ Bucket: bucket, Prefix: name.key })).Versions).toHaveLength(1);
  });
});

test('an aborted upload leaves neither parts nor an object', async () => {
  const name = named('aborted');
  const open = async () =>
    (await sdk.listMultipartUploads({ Bucket: name.bucket, Prefix: name.key })).Uploads ?? [];
  const upload = await written(name, large);
  expect(await open()).toHaveLength(1);
  await upload.abort();
  expect([await open(), await own.head(name)]).toEqual([[], undefined]);
});

test.for(['a b+c', "!'()*~", '100%25=?#', '<a>&"b"', 'größe-日本', '2027-01-01T00:00:00.000Z'])(
  'the key %s is signed, stored and listed as it is',
  async (key) => {
    const name = named(`keys/${key}`);
    await own.put(name, small, { note: 'two  spaces' });
    expect(await storedDigest(name)).toBe(digest(small));
    expect(await own.head(name)).toEqual({ size: small.length, metadata: { note: 'two  spaces' } });
    expect(await listed(`keys/${key}`)).toEqual([[{ key: name.key, bytes: small.length }]]);
  },
);

test('more objects than fit one page are listed in order and deleted', async () => {
  const names = Array.from({ length: 1_010 }, (_, index) => named(`many/${1_000 + index}`));
  await pMap(names, (name) => own.put(name, small, {}), { concurrency: 8 });
  const all = names.map(({ key }) => ({ key, bytes: small.length }));
  const { objects } = s3Buckets(sdk)('versioned');
  expect(await listed('many/', all[4]!.key)).toEqual([all.slice(5, 1_005), all.slice(1_005)]);
  expect(await objects.list(`${prefix}many/`)).toEqual(all);
  expect(await versionsAt(sdk, 'versioned', `${prefix}many/`, new Date())).toMatchObject(all);
  await objects.remove(all.map(({ key }) => key));
  expect((await listed('many/')).flat()).toEqual([]);
});

test('objects that were deleted or overwritten are recovered from their versions', async () => {
  const [snapshot, delta] = [named('versions/full snapshot'), named('versions/delta')];
  await publish(snapshot, large);
  await publish(delta, small);
  const at = new Date();
  await until('a later time', () => new Date() > at);
  await s3Buckets(sdk)('versioned').objects.remove([snapshot.key]);
  await sdk.putObject({ Bucket: delta.bucket, Key: delta.key, Body: 'overwritten' });
  expect(await own.head(snapshot)).toBeUndefined();
  await expect(own.get(snapshot)).rejects.toMatchObject({ code: 'NoSuchKey' });

  const versions = (time: Date) => versionsAt(sdk, 'versioned', `${prefix}versions/`, time);
  expect(await versions(new Date())).toMatchObject([{ key: delta.key, bytes: 'overwritten'.length }]);
  for (const version of await versions(at)) await copyVersion(sdk, version, 'recovered', partBytes);
  expect(await storedDigest({ ...snapshot, bucket: 'recovered' })).toBe(digest(large));
  expect(await storedDigest({ ...delta, bucket: 'recovered' })).toBe(digest(small));
});

test('a document is replaced only by a writer that has read its current version', async () => {
  const { documents } = s3Buckets(sdk)('versioned');
  await documents.write('document', 'first', { etag: undefined });
  const first = await documents.read('document');
  await documents.write('document', 'second', first);
  for (const outdated of [first, { etag: undefined }])
    await expect(documents.write('document', 'third', outdated)).rejects.toThrow(ConflictError);
  expect(await documents.read('document')).toMatchObject({ text: 'second' });
});
