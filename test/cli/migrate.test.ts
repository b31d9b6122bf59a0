import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, describe, expect, test } from 'vitest';
import { accessOf } from '../../cli/migrate/access.ts';
import { Amendment } from '../../cli/migrate/amendment.ts';
import type { SourceFacts } from '../../cli/migrate/check.ts';
import { stateOf } from '../../cli/migrate/database.ts';
import { specForSource } from '../../cli/migrate/settings.ts';
import { explained } from '../../cli/migrate/source-member.ts';
import { BoltReader } from '../../contracts/bolt/reader.ts';
import { BoltRevision } from '../../contracts/bolt/stream-revision.ts';
import { BoltWriter } from '../../contracts/bolt/writer.ts';
import { int64, message } from '../../contracts/etcd/codec.ts';
import { rebuild } from '../../contracts/rebuild/rebuild.ts';
import { createPki } from '../../lambdas/adapters/pki/x509-pki.ts';
import { hashOf } from '../../node-image/src/disk/stopped-database.ts';
import { notReached } from '../../node-image/src/etcd/errors.ts';

const folder = mkdtempSync(join(tmpdir(), 'nanny-migrate-test-'));
afterAll(() => rmSync(folder, { recursive: true }));

describe('the connection to the source', () => {
  const access = (options: object, env: Record<string, string> = {}) =>
    accessOf({ env, cwd: folder }, options);

  test.each([
    ['https', 'write its URL with http://'],
    ['http', 'whether it needs https://'],
  ])('a reset of an %s connection suggests the other scheme', (scheme, advice) => {
    const reset = notReached('Status', `${scheme}://127.0.0.1:2379`, new Error('read ECONNRESET'));
    expect(String(explained(reset))).toContain(advice);
  });

  test("comes from etcdctl's variables, and options take precedence", async () => {
    const env = { ETCDCTL_ENDPOINTS: 'a:1', ETCDCTL_USER: 'root:pass:word' };
    expect(await access({}, env)).toMatchObject({
      endpoints: ['http://a:1'],
      login: { name: 'root', password: 'pass:word' },
    });
    expect((await access({ endpoints: 'b, https://[::1]:443/,' }, env)).endpoints).toEqual([
      'http://b:2379',
      'https://[::1]:443',
    ]);
    expect((await access({ insecureSkipTlsVerify: true }, env)).endpoints).toEqual(['https://a:1']);
  });

  test('falls back on an earlier command, and asks for the password of its user', async () => {
    const earlier = { endpoints: 'https://a:1', user: 'root', insecureSkipTlsVerify: true };
    const found = await accessOf({ env: {}, cwd: folder, askSecret: async () => 'typed' }, {}, earlier);
    expect(found).toMatchObject({ endpoints: ['https://a:1'], login: { password: 'typed' } });
    expect(found.options).toEqual({ user: 'root', insecureSkipTlsVerify: true });
  });

  test('names a client certificate that has expired', async () => {
    const { certificate, key } = await createPki({
      clock: { now: () => new Date('2001-01-01') },
    }).createAuthority('old');
    writeFileSync(join(folder, 'old.pem'), certificate + key);
    await expect(access({ endpoints: 'a', cert: 'old.pem', key: 'old.pem' })).rejects.toThrow(
      '--cert old.pem expired on 2011-01-01',
    );
  });

  test('is printed without the password', async () => {
    const { etcdctl } = await access({ endpoints: 'a:1', user: 'root:secret' });
    expect(etcdctl).toBe('etcdctl --endpoints=http://a:1 --user=root');
  });

  test.each([
    [{}, /Specify the cluster/],
    [{ endpoints: 'unix:///run/etcd' }, /not a client URL/],
    [{ endpoints: 'http://root:secret@a:1' }, /^"http:\/\/a:1" is not a client URL/],
    [{ endpoints: 'a', user: 'root' }, /ETCDCTL_PASSWORD/],
    [{ endpoints: 'a', cert: 'c.pem' }, /both --cert and --key/],
    [{ endpoints: 'a', cacert: 'missing.pem' }, /--cacert missing.pem cannot be read/],
  ])('%j is refused', (options, why) => expect(access(options)).rejects.toThrow(why));
});

describe("the tenant's settings", () => {
  const small: SourceFacts = {
    ...{ version: '3.5.9', revision: 9, keys: 5, bytes: 20_000, quotaBytes: undefined },
    ...{ maxRequestKiB: 1536, maxTxnOps: 128, kubernetes: undefined },
  };
  const chosen = (facts: Partial<SourceFacts>, wanted = {}) =>
    specForSource({ ...small, ...facts }, ['3.5', '3.6'], wanted);

  test('keep the minor version of the source if it is offered', () => {
    expect(chosen({}).spec).toMatchObject({ version: '3.5', size: 'small', quotaMiB: 2048, storageGiB: 10 });
    expect(chosen({ version: '3.4.23' }).spec).not.toHaveProperty('version');
  });

  test('leave room for the data, also under a quota that the user has chosen', () => {
    expect(chosen({ bytes: 3 * 2 ** 30 }).spec).toMatchObject({
      size: 'xlarge',
      quotaMiB: 6144,
      storageGiB: 14,
    });
    expect(chosen({}, { quotaMiB: 8192 }).spec).toMatchObject({ quotaMiB: 8192, storageGiB: 19 });
  });

  test('are those for Kubernetes if the source has its objects', () => {
    const { spec } = chosen({ kubernetes: { nodes: 40, objects: 9_000 } });
    expect(spec).toMatchObject({ size: 'large', autoCompaction: { mode: 'off' }, grpc: 'native' });
  });

  test('warn of a request limit that no tenant can match', () => {
    const { spec, warnings } = chosen({ maxRequestKiB: 10_241, maxTxnOps: 500 });
    expect(spec).toMatchObject({ maxRequestKiB: 10_240, maxTxnOps: 500 });
    expect(warnings).toEqual([expect.stringContaining('above 10240 KiB')]);
  });
});

test.each(['3.4', '3.7'])(
  'the copy of a snapshot of %s differs only by the grace, which an export drops',
  async (minor) => {
    const [original, copy, exported] = ['original', 'copy', 'exported'].map((name) =>
      join(folder, `${name}-${minor}`),
    );
    writeFileSync(
      original!,
      gunzipSync(readFileSync(join(import.meta.dirname, `../fixtures/snapshots/${minor}.db.gz`))),
    );
    const usual = { compact: 0, deltas: async function* () {}, signal: new AbortController().signal };
    await rebuild({ ...usual, snapshot: original!, output: copy!, graceSeconds: 3_600, keepsHash: true });
    await rebuild({ ...usual, snapshot: copy!, output: exported! });
    const lease = message({ ttl: int64(2), remainingTtl: int64(3) });
    const [before, after, later] = await Promise.all(
      [original, copy, exported].map(async (file) => {
        const reader = new BoltReader(file!);
        const stored = [...reader.entries('lease')].map(({ value }) => lease.decode(value));
        const read = { state: { ...stateOf(reader), hash: await hashOf(reader) }, stored };
        reader.close();
        return read;
      }),
    );
    expect(before!.state).toMatchObject({ revision: 9, leases: { count: 1 } });
    expect(after).toEqual({ state: before!.state, stored: [{ ttl: '600', remainingTtl: '4200' }] });
    expect(later).toEqual(before);
  },
);

const readerOf = (bytes: Buffer) =>
  new BoltReader((offset, length) => bytes.subarray(offset, offset + length));

describe('a snapshot that is amended while it is uploaded', () => {
  function amended(snapshot: Buffer, leases: number): Buffer | undefined {
    const amendment = Amendment.of(snapshot, leases)!;
    const chunks = [];
    for (let at = 0; at < snapshot.length; at += 5_000)
      chunks.push(amendment.kept(snapshot.subarray(at, at + 5_000), at));
    const tail = amendment.tail(readerOf(snapshot), 60);
    return tail && Buffer.concat([amendment.head(), ...chunks, tail]);
  }
  function written(buckets: Record<string, Buffer[][]>): Buffer {
    const writer = new BoltWriter(join(folder, 'written'));
    for (const [name, entries] of Object.entries(buckets)) {
      for (const [key, value] of entries) writer.add(key!, value!);
      writer.endBucket(name);
    }
    writer.finish();
    writer.close();
    return readFileSync(join(folder, 'written'));
  }
  const lease = message({ id: int64(1), ttl: int64(2), remainingTtl: int64(3) });

  test.each(['3.4', '3.7'])('of %s is a valid database in which only the leases differ', (minor) => {
    const snapshot = gunzipSync(
      readFileSync(join(import.meta.dirname, `../fixtures/snapshots/${minor}.db.gz`)),
    );
    const bytes = amended(snapshot, 1)!;
    const [before, after] = [readerOf(snapshot), readerOf(bytes)];
    after.verify();
    expect([after.bucketNames, after.usedBytes]).toEqual([before.bucketNames, bytes.length]);
    for (const name of before.bucketNames.filter((each) => each !== 'lease'))
      expect([...after.entries(name)]).toEqual([...before.entries(name)]);
    expect(lease.decode(after.lastEntry('lease')!.value)).toMatchObject({ ttl: '600', remainingTtl: '660' });
  });

  test('has no alarm and room for its leases, and is given up if there are more than were counted', () => {
    const leases = Array.from({ length: 8_000 }, (_, n) => [
      Buffer.from(`f${n.toString(16).padStart(15, '0')}`, 'hex'),
      lease.encode({ ttl: '9000000000' }),
    ]);
    const snapshot = written({ key: [], alarm: [[Buffer.from('fence'), Buffer.alloc(0)]], lease: leases });
    const after = readerOf(amended(snapshot, leases.length)!);
    after.verify();
    expect([[...after.entries('alarm')], stateOf(after)]).toEqual([[], stateOf(readerOf(snapshot))]);
    expect(amended(snapshot, 0)).toBeUndefined();
  });

  test('of a source without keys is at revision 1, as etcd is', () => {
    const revision = new BoltRevision();
    revision.update(amended(written({ key: [], lease: [] }), 0)!);
    expect(revision.finish()).toBe(1);
  });
});
