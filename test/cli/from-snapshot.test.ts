// @module-tag exhaustive

import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import zlib, { gunzipSync, gzipSync, zstdCompressSync } from 'node:zlib';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { BoltReader } from '../../contracts/bolt/reader.ts';
import { BoltWriter } from '../../contracts/bolt/writer.ts';
import { id, message, uint32 } from '../../contracts/etcd/codec.ts';
import { boltFile } from '../node-image/src/support/bolt-file.ts';
import { bucketName, LocalS3 } from '../node-image/src/support/local-s3.ts';
import { zipFile } from './support/zip-file.ts';
import { type CliWorld, createCliWorld } from './world.ts';

/** Real ones, with users and a lease, at revision 9: test/fixtures/snapshots/make.sh. */
const snapshotOf = (minor: string): Buffer =>
  gunzipSync(readFileSync(join(import.meta.dirname, `../fixtures/snapshots/${minor}.db.gz`)));

const store = new LocalS3('127.75.5.2', 4757);
let world: CliWorld;
const temporary = () => join(world.dir, 'tmp');
beforeAll(() => store.start());
afterAll(() => store.stop());
beforeEach(async () => {
  world = await createCliWorld();
  mkdirSync(temporary());
  // The first upload has the same key in each world.
  store.bucket.objects.clear();
  const { deps } = world.api;
  Object.assign(deps, {
    cells: deps.cells.map((cell) => ({ ...cell, backupBucket: bucketName })),
    versions: { ...deps.versions, offered: [...deps.versions.offered, '3.7.5'] },
    // The API finds the objects of the local S3.
    objectsOf: () => ({
      list: async (prefix: string) =>
        [...store.bucket.objects.values()]
          .filter(({ key }) => key.startsWith(prefix))
          .map(({ key, size: bytes }) => ({ key, bytes })),
    }),
  });
});
afterEach(() => world.close());

function create(from: string, ...more: string[]) {
  return world.run(['create', 'acme', '--region', 'eu-central-1', '--from-snapshot', from, ...more], {
    env: {
      NANNY_URL: world.url,
      AWS_ENDPOINT_URL: store.url,
      AWS_REGION: 'eu-central-1',
      TMPDIR: temporary(),
    },
    now: () => new Date(),
    awsCredentials: async () => ({
      accessKeyId: 'AKIDEXAMPLE',
      secretAccessKey: 'secret',
      sessionToken: 'session',
    }),
  });
}
const write = (name: string, content: Buffer | string): string => {
  writeFileSync(join(world.dir, name), content);
  return name;
};
const changes = () => world.requests.filter(({ method }) => method !== 'GET').map(({ url }) => url);

const leftOut = 'Not imported: the member list, alarms and the history of earlier revisions.';
const v2 = ' If clients use the v2 API, their keys are left out too: no snapshot holds them.';
const effects = 'Note: The idle tenant costs about $52.58 a month.';

function withAlarm(memberId: string, type: number): Buffer {
  const reader = new BoltReader(join(world.dir, write('plain.db', snapshotOf('3.6'))));
  const changed = join(world.dir, 'changed.db');
  const writer = new BoltWriter(changed);
  const alarm = message({ memberId: id(1), type: uint32(2) }).encode({ memberId, type });
  for (const bucket of reader.bucketNames) {
    if (bucket === 'alarm') writer.add(alarm, Buffer.alloc(0));
    for (const { key, value } of reader.entries(bucket)) writer.add(key, value);
    writer.endBucket(bucket);
  }
  writer.finish();
  for (const file of [writer, reader]) file.close();
  const database = readFileSync(changed);
  return Buffer.concat([database, createHash('sha256').update(database).digest()]);
}

const withoutMetaChecksums = (file: Buffer): Buffer => file.fill(0, 72, 80).fill(0, 4096 + 72, 4096 + 80);

describe('nanny create --from-snapshot', () => {
  test.each([
    ['a1b2', 2, /is readable.*\nWarning: .* alarm CORRUPT: .* named member a1b2/, ['--accept-suspect']],
    ['a1b2', 1, /is intact.*\nWarning: .* alarm NOSPACE/, []],
    ['fece012345670001', 2, /is intact.*\nWarning: .* the fence of a migration/, []],
  ])('names the alarm of member %s and type %i', async (memberId, type, text, more) => {
    const { code, err } = await create(write('old.db', withAlarm(memberId, type)), ...more);
    expect({ code, err }).toEqual({ code: 0, err: expect.stringMatching(text) });
    expect((await world.api.store.get('acme'))!.restore!.acceptSuspect ?? false).toBe(more.length > 0);
  });

  test('refuses a snapshot with the alarm CORRUPT, and says how to accept it', async () => {
    const { code, err } = await create(write('old.db', withAlarm('a1b2', 2)));
    expect({ code, err }).toEqual({
      code: 1,
      err: expect.stringMatching(/CORRUPT.*a1b2.*--accept-suspect/s),
    });
    expect(await world.api.store.get('acme')).toBeUndefined();
  });

  test.each(['3.4', '3.5', '3.6', '3.7'])('checks a snapshot of etcd %s, and uploads it', async (minor) => {
    const file = snapshotOf(minor);
    const { code, out, err } = await create(write('old.db', file));
    expect({ code, err }).toEqual({
      code: 0,
      err: `old.db is intact: etcd ${minor}, revision 9, with etcd authentication enabled\n${leftOut}${minor < '3.6' ? v2 : ''}\n${effects}`,
    });
    expect(out).toContain('Tenant "acme" is creating');
    const { restore } = (await world.api.store.get('acme'))!;
    expect(restore?.pin).toMatchObject({ revision: 9, etcdVersion: `${minor}.0`, bytes: file.length });
    expect(await store.content(restore!.pin.key)).toEqual(file);
  });

  test('reads a snapshot from S3 with the permissions of the caller', async () => {
    await store.seed('old/acme.db', snapshotOf('3.5'));
    expect(await create(`s3://${bucketName}/old/acme.db`)).toMatchObject({ code: 0 });
    expect(await store.content((await world.api.store.get('acme'))!.restore!.pin.key)).toEqual(
      snapshotOf('3.5'),
    );
    const missing = await create(`s3://${bucketName}/old/other.db`);
    expect([missing.code, missing.err]).toEqual([1, expect.stringContaining('there is no such object')]);
    expect((await create('s3://just-a-bucket')).code).toBe(2);
  });

  const good = snapshotOf('3.5');
  const flipped = Buffer.from(good);
  flipped[9_000]! ^= 1;
  test.each<[string, Buffer | string, RegExp]>([
    ['an empty file', '', /is empty/],
    ['an xz archive', Buffer.from('fd377a585a00', 'hex'), /compressed with xz\. Unpack it first/],
    ['a snapshot that ends within a page', good.subarray(0, 9_999), /truncated/],
    [
      'a snapshot with missing pages',
      Buffer.concat([good.subarray(0, 8192), good.subarray(12_288)]),
      /altered, or are missing/,
    ],
    ['a snapshot with one flipped bit', flipped, /does not match etcd's own hash/],
    ['JSON', '{"kvs":[]}', /is JSON/],
    ['an SQLite database', 'SQLite format 3\0', /k3s/],
    ['a text', 'hello', /is not an etcd snapshot/],
    [
      'a database without a valid meta page',
      withoutMetaChecksums(boltFile({ revisions: [2] })),
      /two meta pages are damaged/,
    ],
  ])('refuses %s with the reason, and sends nothing', async (_, content, why) => {
    const { code, err } = await create(write('wrong.db', content));
    expect([code, err]).toEqual([2, expect.stringMatching(why)]);
    expect(changes()).toEqual([]);
  });

  test('reports when there is no file, or a folder', async () => {
    mkdirSync(join(world.dir, 'data'));
    expect((await create('data')).err).toContain('data is a folder');
    expect((await create('nothing.db')).err).toContain('There is no file nothing.db');
  });

  test('uploads nothing when the API would refuse the tenant', async () => {
    const before = store.bucket.objects.size;
    const old = await create(write('new.db', snapshotOf('3.6')), '--version', '3.5');
    expect([old.code, old.err]).toEqual([1, expect.stringContaining('3.6, which 3.5.37 cannot read')]);
    await world.api.send('PUT', '/v1/tenants/acme');
    expect((await create('new.db')).err).toContain('Tenant "acme" already exists');
    expect(store.bucket.objects.size).toBe(before);
  });
});

const uploaded = async (): Promise<Buffer> =>
  (await store.content((await world.api.store.get('acme'))!.restore!.pin.key))!;

async function expectRefusal(content: Buffer, why: RegExp, ...more: string[]): Promise<void> {
  const { code, err } = await create(write('wrong', content), ...more);
  expect([code, err]).toEqual([2, expect.stringMatching(why)]);
  expect(changes()).toEqual([]);
  expect(readdirSync(temporary())).toEqual([]);
}

function withFlippedBit(content: Buffer, at: number): Buffer {
  const altered = Buffer.from(content);
  altered[at < 0 ? content.length + at : at]! ^= 1;
  return altered;
}

const snapshot = snapshotOf('3.6');
const zstd = (content: Buffer) =>
  zstdCompressSync(content, { params: { [zlib.constants.ZSTD_c_checksumFlag]: 1 } });
const mebibytes = (count: number) => Buffer.alloc(count * 2 ** 20);

describe('nanny create --from-snapshot with an archive', () => {
  const archives: [string, Buffer][] = [
    ['gzip', gzipSync(snapshot)],
    [
      'gzip of two members',
      Buffer.concat([gzipSync(snapshot.subarray(0, 999)), gzipSync(snapshot.subarray(999))]),
    ],
    ['zlib, as etcd-backup-restore writes it', zlib.deflateSync(snapshot)],
    ['zstd', zstd(snapshot)],
    ['zip as k3s writes it', zipFile({ 'on-demand-server-1766700000': snapshot })],
    ['zip64', zipFile({ snapshot }, { zip64: true })],
    ['zip without compression', zipFile({ snapshot }, { method: 0 })],
    [
      'zip with other files',
      zipFile({ 'a/': '', 'a/notes.db': 'hello', 'a/empty': '', '/a/data': snapshot }),
    ],
  ];

  test.each(archives)('uploads the snapshot in a file of %s, whatever its name', async (_, content) => {
    const { code, err } = await create(write('old.db', content));
    expect({ code, err }).toEqual({
      code: 0,
      err: `old.db (unpacked) is intact: etcd 3.6, revision 9, with etcd authentication enabled\n${leftOut}\n${effects}`,
    });
    expect(await uploaded()).toEqual(snapshot);
    expect(readdirSync(temporary())).toEqual([]);
  });

  test.each(archives)('reads %s from S3', async (_, content) => {
    await store.seed('old/acme', content);
    expect(await create(`s3://${bucketName}/old/acme`)).toMatchObject({ code: 0 });
    expect(await uploaded()).toEqual(snapshot);
  });

  const zip = zipFile({ snapshot });
  test.each<[string, Buffer, RegExp]>([
    ['a truncated gzip', gzipSync(snapshot).subarray(0, -20), /truncated: the gzip archive ends early/],
    ['a gzip with a wrong checksum', withFlippedBit(gzipSync(snapshot), -6), /corrupt gzip archive/],
    ['a truncated zlib stream', zlib.deflateSync(snapshot).subarray(0, -20), /the zlib archive ends early/],
    ['a truncated zip', zip.subarray(0, -30), /truncated: the zip archive ends early/],
    [
      'a zip with altered content',
      withFlippedBit(zipFile({ snapshot }, { method: 0 }), 9000),
      /corrupt zip archive/,
    ],
    ['a zip with a damaged stream', withFlippedBit(zip, 60), /corrupt zip archive|zip archive without/],
    ['an empty zip', zipFile({}), /without an etcd snapshot: it is empty/],
    [
      'a zip of other files',
      zipFile({ 'a.txt': 'a', 'b.db': 'b' }),
      /without an etcd snapshot: it contains a.txt, b.db/,
    ],
    [
      'a zip of two snapshots',
      zipFile({ a: snapshot, b: snapshot }, { zip64: true }),
      /with 2 snapshots \(a, b\)/,
    ],
    ['an encrypted zip', zipFile({ snapshot }, { encrypted: true }), /snapshot is encrypted/],
    ['a zip that uses bzip2', zipFile({ snapshot }, { method: 12 }), /other than deflate/],
    ['an archive of nothing', gzipSync(''), /\(unpacked\) is empty/],
    ['a tar.gz', gzipSync(Buffer.concat([Buffer.alloc(257), Buffer.from('ustar')])), /is a tar archive/],
    ['an archive of an archive', gzipSync(zip), /\(unpacked\) is a zip archive/],
    ['an archive of a truncated snapshot', gzipSync(snapshot.subarray(0, 9_999)), /truncated/],
    [
      'an archive of an altered snapshot',
      gzipSync(withFlippedBit(snapshot, 9000)),
      /does not match etcd's own hash/,
    ],
  ])('refuses %s with the reason, and sends nothing', (_, content, why) => expectRefusal(content, why));

  // These archives are truncated. Only a reader that stops early reports the quota instead of the truncation.
  test('stops unpacking when the content exceeds the quota', async () => {
    const archive = gzipSync(Buffer.concat([snapshot, mebibytes(64)])).subarray(0, -20);
    await expectRefusal(archive, /is larger than the quota of 16 MiB/, '--quota', '16MiB');
  });

  test('refuses a database whose first pages show that it exceeds the quota', async () => {
    const large = Buffer.concat([snapshot, mebibytes(4)]);
    large.writeBigUInt64LE(2n ** 20n, 56);
    let checksum = 0xcbf29ce484222325n;
    for (const byte of large.subarray(16, 72))
      checksum = BigInt.asUintN(64, (checksum ^ BigInt(byte)) * 0x100000001b3n);
    large.writeBigUInt64LE(checksum, 72);
    await expectRefusal(
      gzipSync(large).subarray(0, -20),
      /database of 4097 MiB, larger than the quota of 2048 MiB/,
    );
  });

  test('reports when the temporary file cannot be written', async () => {
    rmSync(temporary(), { recursive: true });
    const { code, err } = await create(write('old.gz', gzipSync(snapshot)));
    expect([code, err]).toEqual([1, expect.stringContaining('Set TMPDIR')]);
  });
});

describe.each(['with', 'without'])('nanny create --from-snapshot, %s zstd in node:zlib', (native) => {
  const original = Object.getOwnPropertyDescriptor(zlib, 'createZstdDecompress')!;
  beforeEach(() => {
    if (native === 'without') Object.defineProperty(zlib, 'createZstdDecompress', { value: undefined });
  });
  afterEach(() => void Object.defineProperty(zlib, 'createZstdDecompress', original));

  const skippable = Buffer.from('502a4d180400000001020304', 'hex');
  test.each<[string, Buffer]>([
    ['one frame', zstd(snapshot)],
    ['a frame without a checksum', zstdCompressSync(snapshot)],
    [
      'several frames, as pzstd writes them',
      Buffer.concat([skippable, zstd(snapshot.subarray(0, 5000)), skippable, zstd(snapshot.subarray(5000))]),
    ],
  ])('unpacks %s', async (_, content) => {
    expect(await create(write('old.zst', content))).toMatchObject({ code: 0 });
    expect(await uploaded()).toEqual(snapshot);
  });

  test('unpacks a frame of many blocks', async () => {
    expect((await create(write('db.zst', zstd(copyAt(22))))).err).toContain('revision 22');
  });

  test.each<[string, Buffer, RegExp]>([
    ['a frame that ends within a block', zstd(snapshot).subarray(0, 500), /the zstd archive ends early/],
    ['a frame that ends within its checksum', zstd(snapshot).subarray(0, -2), /the zstd archive ends early/],
    ['a wrong checksum', withFlippedBit(zstd(snapshot), -1), /corrupt zstd archive/],
    [
      'other bytes after the frame',
      Buffer.concat([zstd(snapshot), Buffer.from('hello')]),
      /corrupt zstd archive/,
    ],
  ])('refuses %s', (_, content, why) => expectRefusal(content, why));

  test('stops unpacking when the content exceeds the quota', async () => {
    // A reader that went on to the end would report the wrong checksum instead.
    const archive = withFlippedBit(zstd(Buffer.concat([snapshot, mebibytes(64)])), -1);
    await expectRefusal(archive, /is larger than the quota of 16 MiB/, '--quota', '16MiB');
  });
});

/** member/snap/db of a real etcd: test/fixtures/snapshots/make-copies.sh. */
const copyAt = (revision: number): Buffer => snapshotOf(`copy-${revision}`);
const pageSize = 4096;
const currentPageOf = (copy: Buffer): number =>
  copy.readBigUInt64LE(64) > copy.readBigUInt64LE(pageSize + 64) ? 0 : 1;
const usedBytesOf = (copy: Buffer): number =>
  copy.readUInt32LE(currentPageOf(copy) * pageSize + 56) * pageSize;

describe('nanny create --from-snapshot with a copied member/snap/db', () => {
  test('the fixtures cover both meta pages', () => {
    expect([22, 23].map((revision) => currentPageOf(copyAt(revision))).sort()).toEqual([0, 1]);
  });

  test.each([22, 23])('warns, and uploads a regular snapshot of revision %i', async (revision) => {
    const copy = copyAt(revision);
    const { code, err } = await create(write('db', copy));
    expect([code, err]).toEqual([0, expect.stringMatching(/^Warning: db .* no checksum.* write-ahead log/)]);
    expect(err).toContain(`db is readable: etcd 3.6, revision ${revision}`);
    const file = await uploaded();
    expect(file.length).toBe(usedBytesOf(copy) + 32);
    expect(file.length).toBeLessThan(copy.length);
    expect(file.subarray(-32)).toEqual(createHash('sha256').update(file.subarray(0, -32)).digest());
    expect(currentPageOf(file)).toBe(0);
    expect(readFileSync(join(world.dir, 'db')).equals(copy)).toBe(true);
  });

  test.each([22, 23])(
    'falls back to the previous transaction if the meta page of %i is torn',
    async (revision) => {
      const copy = copyAt(revision);
      const torn = withFlippedBit(copy, currentPageOf(copy) * pageSize + 33);
      expect((await create(write('db', torn))).err).toContain(`revision ${revision - 1}`);
    },
  );

  test.each<[string, (copy: Buffer) => Buffer]>([
    ['gzip', (copy) => gzipSync(copy)],
    ['a zip of the data directory', (copy) => zipFile({ 'member/wal/0.wal': 'log', 'member/snap/db': copy })],
  ])('accepts it in %s', async (_, pack) => {
    const { code, err } = await create(write('db', pack(copyAt(23))));
    expect([code, err]).toEqual([0, expect.stringMatching(/no checksum[\s\S]*revision 23/)]);
  });

  test('does not count the unused end of the file against the quota', async () => {
    const copy = copyAt(23);
    const padded = Buffer.concat([copy.subarray(0, usedBytesOf(copy)), mebibytes(17)]);
    expect(await create(write('db', padded), '--quota', '16MiB')).toMatchObject({ code: 0 });
  });

  test('refuses a copy that is truncated, at a page boundary or within a page', async () => {
    const copy = copyAt(23);
    await expectRefusal(copy.subarray(0, usedBytesOf(copy) - pageSize), /is truncated: it has \d+ bytes/);
    await expectRefusal(copy.subarray(0, usedBytesOf(copy) - 100), /is truncated/);
  });

  test('refuses a copy in which a page of keys was overwritten', async () => {
    const copy = copyAt(23);
    for (let at = copy.indexOf('k10'); at >= 0; at = copy.indexOf('k10', at + 1)) {
      copy.fill(0, at - (at % pageSize), at - (at % pageSize) + pageSize);
    }
    await expectRefusal(copy, /is a damaged database: page \d+ is inconsistent/);
  });
});

describe('a snapshot from a pipe', () => {
  async function createFromPipe(content: Buffer) {
    const pipe = join(world.dir, 'pipe');
    execFileSync('mkfifo', [pipe]);
    const [ran] = await Promise.all([create('pipe'), writeFile(pipe, content)]);
    return ran;
  }

  test.each([
    ['plain', (bytes: Buffer) => bytes],
    ['compressed', (bytes: Buffer) => gzipSync(bytes)],
  ])('is imported, and leaves no file: %s', async (_name, pack) => {
    expect(await createFromPipe(pack(snapshotOf('3.6')))).toMatchObject({ code: 0 });
    const sha256 = createHash('sha256').update(snapshotOf('3.6')).digest('hex');
    expect((await world.api.store.get('acme'))?.restore?.pin.sha256).toBe(sha256);
    expect(readdirSync(temporary())).toEqual([]);
  });

  test('is refused by its beginning if it is something else, even without an end', async () => {
    expect((await create('/dev/zero')).err).toContain('is not an etcd snapshot');
  });
});
