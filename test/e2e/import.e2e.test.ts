import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { gunzipSync, gzipSync, zstdCompressSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { etcdVersionsAtHand } from '../node-image/src/support/versions.ts';
import { etcdctl } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { backingUp } from './support/scenarios/backing-up.ts';
import { startOldEtcd } from './support/scenarios/old-etcd.ts';
import { rootClient } from './support/scenarios/tenant-users.ts';

let cloud: TestCloud;
const folder = mkdtempSync(join(tmpdir(), 'nanny-import-'));
beforeAll(async () => {
  cloud = await testCloud();
});
afterAll(async () => {
  if (cloud) await printTimelines(cloud, ['from-3-4', 'from-3-7', 'copied', 'returned']);
  await cloud?.dispose();
  rmSync(folder, { recursive: true, force: true });
});

async function create(tenantId: string, from: string, ...more: string[]): Promise<string> {
  const args = ['--from-snapshot', from, '--client-refresh', '0s', '--wait', ...more];
  const { code, stdout, stderr } = await cloud.cli('create', tenantId, ...args);
  expect({ code, stderr }).toMatchObject({ code: 0 });
  return `${stderr}${stdout}`;
}

describe('a tenant created from an ordinary snapshot', () => {
  test.each([
    ['3.4', '3', 'from-3-4'],
    ['3.7', '1', 'from-3-7'],
  ])(
    'of etcd %s: %s members have its keys, users and leases, and root can log in',
    async (minor, members, name) => {
      const file = join(folder, `${minor}.db`);
      writeFileSync(
        file,
        gunzipSync(readFileSync(join(import.meta.dirname, `../fixtures/snapshots/${minor}.db.gz`))),
      );
      const told = await create(
        name,
        file,
        '--members',
        members,
        '--max-request',
        '4MiB',
        '--max-txn-ops',
        '512',
      );
      expect(told).toMatch(/is intact: etcd 3\.\d, revision 9, with etcd authentication enabled/);
      expect(told).toContain(`is available`);
      const ctl = await etcdctl(cloud, name);
      try {
        expect(await ctl.run('get', '', '--prefix', '--keys-only')).toBe(
          'hello\n\nk2\n\nk3\n\nk4\n\nk5\n\nleased',
        );
        expect(await ctl.run('user', 'list')).toBe('alice\nroot');
        expect(await ctl.run('--user=alice:secret', 'get', 'k5', '--print-value-only')).toBe('v5');
        await expect(ctl.run('--user=alice:secret', 'put', 'k5', 'x')).rejects.toThrow('permission denied');
        const lease = (await ctl.run('lease', 'list')).split('\n').at(-1)!;
        expect(await ctl.run('lease', 'timetolive', lease, '--keys')).toMatch(
          /TTL\(600s\).*attached keys\(\[leased\]\)/,
        );
      } finally {
        ctl.dispose();
      }
      await takesLarge(name);
      expect((await cloud.tenant(name)).members).toHaveLength(Number(members));
    },
  );
});

/** As large as the tenant's own limits allow, and larger than etcd's usual ones. */
async function takesLarge(tenantId: string): Promise<void> {
  const client = await rootClient(cloud, tenantId);
  try {
    const [key, value] = [Buffer.from('large'), Buffer.alloc(3 * 1024 * 1024, 'x')];
    await client.call('put', { key, value });
    const { kvs } = await client.call('range', { key });
    expect(Buffer.from(kvs[0]!.value).equals(value)).toBe(true);
  } finally {
    client.close();
  }
}

describe('data comes from a copied database and leaves as a snapshot', () => {
  const everything = ['get', '', '--prefix'];
  let version: string;
  let atTheEnd: string;
  beforeAll(async () => {
    version = (await etcdVersionsAtHand()).find((each) => each.startsWith('3.6.'))!;
  });

  async function download(name: string, ...more: string[]) {
    const args = ['backup', 'download', 'copied', '--out', join(folder, name), '--json', ...more];
    const { code, stdout, stderr } = await cloud.cli(...args);
    expect({ code, stderr }).toMatchObject({ code: 0 });
    return JSON.parse(stdout) as { file: string; revision: number; coveredUntil: string };
  }

  /** What a plain etcd serves after `etcdutl snapshot restore`. */
  async function contentOf(file: string): Promise<string> {
    const restored = await startOldEtcd(version, file, 'owner:secret');
    return restored.ctl(...everything).finally(() => restored.stop());
  }

  async function inTenant(tenantId: string, ...args: string[]): Promise<string> {
    const ctl = await etcdctl(cloud, tenantId);
    return ctl.run(...args).finally(() => ctl.dispose());
  }

  const put = async (key: string, value: string): Promise<number> =>
    JSON.parse(await inTenant('copied', 'put', key, value, '-w', 'json')).header.revision;

  test('a tenant is created from a compressed copy of member/snap/db', async () => {
    const old = await startOldEtcd(version);
    try {
      for (let n = 0; n < 20; n += 1) await old.ctl('put', `old/${n}`, 'x'.repeat(n * 500 + 1));
      await old.ctl('del', 'old/3');
      // A snapshot makes etcd commit its pending writes to the database file.
      await old.ctl('snapshot', 'save', join(folder, 'unused.db'));
      writeFileSync(join(folder, 'db.zst'), zstdCompressSync(readFileSync(old.database)));
      const told = await create('copied', join(folder, 'db.zst'), '--members', '1');
      expect(told).toMatch(/no checksum[\s\S]*revision 22/);
      expect(await inTenant('copied', ...everything)).toBe(await old.ctl(...everything));
      expect(await inTenant('copied', 'auth', 'status')).toContain('Authentication Status: true');
    } finally {
      await old.stop();
    }
  });

  test('a download to a time has the writes before it and none after, for etcdutl and for an import', async () => {
    const backups = backingUp(() => cloud, 'copied');
    // A download has authentication on too, and the plain etcd has no TLS.
    await inTenant('copied', 'user', 'add', 'owner:secret');
    await inTenant('copied', 'user', 'grant-role', 'owner', 'root');
    expect(await cloud.cli('user', 'set', 'copied', 'reader', '--read-prefix', 'old/')).toMatchObject({
      code: 0,
    });
    await backups.full();
    await inTenant('copied', 'del', 'old/4');
    const revision = await put('new', 'before');
    const expected = await inTenant('copied', ...everything);
    // A restore to a time is exact to one second, so the writes keep that distance.
    await sleep(1_500);
    const time = new Date().toISOString();
    await sleep(1_500);
    await backups.shipped(await put('new', 'after'));
    const saved = await download('then.db', '--to', time);
    expect(saved.revision).toBe(revision);
    expect(await contentOf(saved.file)).toBe(expected);
    writeFileSync(`${saved.file}.gz`, gzipSync(readFileSync(saved.file)));
    await create('returned', `${saved.file}.gz`, '--members', '1');
    expect(await inTenant('returned', ...everything)).toBe(expected);
    expect(await inTenant('returned', 'user', 'get', 'reader')).toContain('etcd-nanny:reader');
    expect((await cloud.cli('timeline', 'copied')).stdout).toContain(`Download of the state at ${time}`);
  });

  test('a hibernated tenant is downloaded with its last write', async () => {
    await put('last', 'write');
    atTheEnd = await inTenant('copied', ...everything);
    expect(await cloud.cli('hibernate', 'copied', '--wait')).toMatchObject({ code: 0 });
    expect(await contentOf((await download('hibernated.db')).file)).toBe(atTheEnd);
  });

  test('a deleted tenant is downloaded too', async () => {
    expect(await cloud.cli('delete', 'copied', '--yes', '--wait')).toMatchObject({ code: 0 });
    expect(await contentOf((await download('deleted.db')).file)).toBe(atTheEnd);
  });
});
