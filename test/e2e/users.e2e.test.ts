import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Etcd3 } from 'etcd3';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { ports, withPort } from '../../contracts/etcd/addresses.ts';
import { EtcdClient } from '../../node-image/src/etcd/client.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { offered } from './support/cloud/offered.ts';
import { isThorough } from './support/cloud/runtime.ts';
import { callTls } from './support/cloud/task.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { newClusters } from './support/scenarios/new-clusters.ts';
import { setUser } from './support/scenarios/tenant-users.ts';

/** Who may do what on a tenant with default settings, with the files of `nanny connect`: docs/guides/access-control.md. */
const folder = mkdtempSync(join(tmpdir(), 'nanny-users-'));
let cloud: TestCloud;

beforeAll(async () => {
  cloud = await testCloud();
});
afterEach(({ task }) => (task.result?.state === 'fail' ? printTimelines(cloud, ['acme']) : undefined));
afterAll(async () => {
  await cloud?.dispose();
  rmSync(folder, { recursive: true, force: true });
});

/** The options of `nanny connect` for each kind of user. */
const kinds = {
  root: ['--user', 'root'],
  ordinary: [],
  prefix: ['--prefix', '/app/'],
  reader: ['--read-only'],
  prometheus: ['--format', 'prometheus'],
};

const [inside, outside] = [Buffer.from('/app/key'), Buffer.from('/other/key')];
const everything = Buffer.from([0]);
const first = (stream) => stream.next().finally(() => stream.return());

/** An administrative call that would do harm names something that does not exist. etcd checks the permission first. */
const calls = {
  'read /app/': (etcd) => etcd.call('range', { key: inside }),
  'write /app/': (etcd) => etcd.call('put', { key: inside, value: inside }),
  'read elsewhere': (etcd) => etcd.call('range', { key: outside }),
  'write elsewhere': (etcd) => etcd.call('put', { key: outside, value: outside }),
  'read all keys': (etcd) => etcd.call('range', { key: everything, rangeEnd: everything }),
  'grant a lease': (etcd) => etcd.call('leaseGrant', { ttl: '5' }),
  status: (etcd) => etcd.call('status', {}),
  'list members': (etcd) => etcd.call('memberList', {}),
  'remove a member': (etcd) => etcd.call('memberRemove', { id: '1' }),
  'delete a user': (etcd) => etcd.call('userDelete', { name: 'nobody' }),
  compact: (etcd) => etcd.call('compact', { revision: String(2 ** 50) }),
  'take a snapshot': (etcd) => first(etcd.snapshot(10_000)),
};

const everyone = Object.keys(kinds);
const expected = {
  'read /app/': ['root', 'ordinary', 'prefix', 'reader'],
  'write /app/': ['root', 'ordinary', 'prefix'],
  'read elsewhere': ['root', 'ordinary', 'reader'],
  'write elsewhere': ['root', 'ordinary'],
  'read all keys': ['root', 'ordinary', 'reader'],
  'grant a lease': everyone,
  status: everyone,
  'list members': everyone,
  'remove a member': ['root'],
  'delete a user': ['root'],
  compact: ['root'],
  'take a snapshot': ['root'],
  'scrape metrics': everyone,
};

async function connect(tenantId: string, kind: string, options: readonly string[]): Promise<void> {
  const { code, stderr } = await cloud.cli(
    'connect',
    tenantId,
    ...options,
    '--out',
    join(folder, tenantId, kind),
  );
  expect(code, stderr).toBe(0);
}

async function createWithUsers(tenantId: string, spec: object): Promise<void> {
  await cloud.create(tenantId, { ...spec });
  for (const [kind, options] of Object.entries(kinds)) await connect(tenantId, kind, options);
}

/** Only the errors of the harmless calls count as permitted. Any other error is thrown. */
function isPermitted(error: Error): boolean {
  if (/permission denied/.test(error.message)) return false;
  if (/member not found|user name not found|future revision/.test(error.message)) return true;
  throw error;
}

async function permittedCalls(tenantId: string, kind: string): Promise<string[]> {
  const [ca, cert, key] = ['ca.pem', 'client.pem', 'client-key.pem'].map((name) =>
    readFileSync(join(folder, tenantId, kind, name), 'utf8'),
  );
  const url = (await cloud.tenant(tenantId)).members.find(({ isLeader }) => isLeader).clientUrl;
  const etcd = new EtcdClient(url, { ca, cert, key });
  const permitted = [];
  try {
    for (const [name, call] of Object.entries(calls))
      if (await call(etcd).then(() => true, isPermitted)) permitted.push(name);
  } finally {
    etcd.close();
  }
  const { status } = await callTls(`${withPort(url, ports.http)}/metrics`, { ca, cert, key });
  return status === 200 ? [...permitted, 'scrape metrics'] : permitted;
}

/** For each call, the kinds of user that may make it. */
async function tableOf(tenantId: string) {
  const table = Object.fromEntries(Object.keys(expected).map((name) => [name, []]));
  for (const kind of everyone)
    for (const name of await permittedCalls(tenantId, kind)) table[name].push(kind);
  return table;
}

test.runIf(isThorough).each(['3.5', '3.7'])('etcd %s permits each user exactly its calls', async (minor) => {
  const tenantId = `v${minor.replace('.', '')}`;
  await createWithUsers(tenantId, { members: 1, version: (await offered(cloud, minor))[0] });
  expect(await tableOf(tenantId)).toEqual(expected);
  await cloud.cli('delete', tenantId, '--yes', '--no-final-backup');
});

describe('a tenant of etcd 3.6', () => {
  const { ways, whole } = newClusters(() => cloud, 'acme');
  const asRoot = (...args: string[]) => cloud.cli('etcdctl', 'acme', '--', ...args);
  const usersOfSpec = async () => Object.keys((await cloud.tenant('acme')).spec.users);
  const canRead = async (kind: string) => (await permittedCalls('acme', kind)).includes('read /app/');

  test('permits each user exactly its calls', async () => {
    const spec = { members: isThorough ? 3 : 1, version: '3.6', quorumLossConfirmSeconds: 10 };
    await createWithUsers('acme', spec);
    expect(await tableOf('acme')).toEqual(expected);
  });

  test('a removed user loses its keys, and returns only on request', async () => {
    await connect('acme', 'leaver', ['--user', 'leaver', '--all-keys']);
    expect(await cloud.cliBelow('user', 'remove', 'acme', 'leaver', '--yes')).toMatchObject({ code: 0 });
    expect((await cloud.cli('connect', 'acme', '--user', 'leaver')).stderr).toContain('was removed');
    expect((await cloud.cli('etcdctl', 'acme', '--user', 'leaver', '--', 'get', 'x')).stderr).toContain(
      'permission denied',
    );
    expect(await canRead('leaver')).toBe(false);
    await setUser(cloud, 'acme', 'leaver', '--read-only');
    expect(await canRead('leaver')).toBe(true);
  });

  test('the watch of a user ends before the loss of its keys is reported', async () => {
    await connect('acme', 'watcher', ['--user', 'watcher', '--prefix', '/app/']);
    const [ca, cert, key] = ['ca.pem', 'client.pem', 'client-key.pem'].map((name) =>
      readFileSync(join(folder, 'acme', 'watcher', name)),
    );
    const client = new Etcd3({
      hosts: (await cloud.tenant('acme')).members.map(({ clientUrl }) => clientUrl),
      grpcOptions: { 'grpc.ssl_target_name_override': 'localhost' },
      credentials: { rootCertificate: ca, certChain: cert, privateKey: key },
    });
    onTestFinished(() => client.close());
    const seen = [];
    const watcher = await client.watch().prefix('/app/').create();
    for (const event of ['put', 'disconnected']) watcher.on(event, () => seen.push(event));
    watcher.on('error', () => undefined);
    await asRoot('put', '/app/watched', '1');
    await until('the watch to work', () => seen.includes('put'));
    await setUser(cloud, 'acme', 'watcher', '--prefix', '/elsewhere/');
    expect(seen).toContain('disconnected');
  });

  test('a role that root grants is listed, and new permissions take it away', async () => {
    await asRoot('user', 'grant-role', 'watcher', 'root');
    const list = async () => (await cloud.cliBelow('user', 'list', 'acme')).stdout;
    await until('the role to be listed', async () => /^watcher .*administrator/m.test(await list()));
    await setUser(cloud, 'acme', 'watcher', '--prefix', '/elsewhere/');
    expect([await canRead('watcher'), /administrator/.test(await list())]).toEqual([false, false]);
  });

  test('a user that root deletes in etcd leaves the spec', async () => {
    expect(await asRoot('user', 'delete', 'leaver')).toMatchObject({ code: 0 });
    await until('the spec to follow', async () => !(await usersOfSpec()).includes('leaver'), {
      deadlineMs: 180_000,
    });
    expect(await canRead('leaver')).toBe(false);
  });

  test('a certificate gives no keys to a user that was made by hand', async () => {
    expect(await asRoot('user', 'add', 'guest', '--no-password')).toMatchObject({ code: 0 });
    await connect('acme', 'guest', ['--user', 'guest']);
    expect(await canRead('guest')).toBe(false);
    expect(await usersOfSpec()).not.toContain('guest');
  });

  test.runIf(isThorough)('the table holds after the leader is replaced', async () => {
    const { name } = (await cloud.tenant('acme')).members.find(({ isLeader }) => isLeader);
    expect(await cloud.cli('replace', 'acme', name, '--wait')).toMatchObject({ code: 0 });
    expect(await tableOf('acme')).toEqual(expected);
  });

  test.runIf(isThorough).each(['a restore in place', 'a recovery after the loss of all members'])(
    'the table holds after %s, and a user that was removed since the backup stays removed',
    async (way) => {
      await setUser(cloud, 'acme', 'leaver', '--all-keys');
      await whole();
      expect(await cloud.cliBelow('user', 'remove', 'acme', 'leaver', '--yes')).toMatchObject({ code: 0 });
      await ways[way]();
      await whole();
      expect(await tableOf('acme')).toEqual(expected);
      expect(await canRead('leaver')).toBe(false);
    },
    600_000,
  );
});
