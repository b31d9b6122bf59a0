import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, describe, expect, test } from 'vitest';
import { accessOf } from '../../cli/migrate/access.ts';
import type { SourceFacts } from '../../cli/migrate/check.ts';
import { stateOf } from '../../cli/migrate/database.ts';
import { specForSource } from '../../cli/migrate/settings.ts';
import { BoltReader } from '../../contracts/bolt/reader.ts';
import { int64, message } from '../../contracts/etcd/codec.ts';
import { rebuild } from '../../contracts/rebuild/rebuild.ts';
import { hashOf } from '../../node-image/src/disk/stopped-database.ts';

const folder = mkdtempSync(join(tmpdir(), 'nanny-migrate-test-'));
afterAll(() => rmSync(folder, { recursive: true }));

describe('the connection to the source', () => {
  const access = (options: object, env: Record<string, string> = {}) =>
    accessOf({ env, cwd: folder }, options);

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
