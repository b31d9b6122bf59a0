import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ports, withPort } from '../../contracts/etcd/addresses.ts';
import { createPki } from '../../lambdas/adapters/pki/x509-pki.ts';
import { etcd3ByName } from './support/cloud/clients.ts';
import { type TestCloud, testCloud, world } from './support/cloud/cloud.ts';

/** The output of `nanny connect` is used unchanged by the client that it was printed for. */
let cloud: TestCloud;
let path: string;
const folder = mkdtempSync(join(tmpdir(), 'nanny-connect-'));

beforeAll(async () => {
  cloud = await testCloud();
  const { version } = await cloud.create('acme', { members: 1, grpc: 'shared' });
  const { etcdctl } = await world.etcdBinaries(version, () => {});
  path = `${dirname(etcdctl)}:${process.env.PATH}`;
});
afterAll(async () => {
  await cloud?.dispose();
  rmSync(folder, { recursive: true, force: true });
});

/** Flags of kube-apiserver that concern its storage. */
const kubeApiserverFlags = [
  'etcd-servers',
  'etcd-cafile',
  'etcd-certfile',
  'etcd-keyfile',
  'etcd-prefix',
  'etcd-readycheck-timeout',
  'lease-reuse-duration-seconds',
  'etcd-compaction-interval',
  'etcd-db-metric-poll-interval',
];

/** As inside the VPC: the tenant's name resolves. */
const run = (...command: string[]) => {
  const { program, args, env } = cloud.withNames(...command);
  return world.capture(program, args, { PATH: path, ...env });
};

/** As in a user's shell: nothing but PATH is set. */
const shell = (script: string, ...args: string[]) => run('/bin/sh', '-euc', script, 'sh', ...args);

async function connect(format: string, ...more: string[]): Promise<string> {
  const { code, stdout, stderr } = await cloud.cli('connect', 'acme', '--format', format, ...more);
  expect({ code, stderr }).toMatchObject({ code: 0 });
  return stdout;
}

/** Through the npm client etcd3. */
async function roundTrip(
  key: string,
  hosts: string[],
  files: { ca: string; certificate: string; key: string },
): Promise<void> {
  const [caBundle, certificate, privateKey] = [files.ca, files.certificate, files.key].map((file) =>
    readFileSync(file, 'utf8'),
  ) as [string, string, string];
  const value = 'through etcd3';
  expect(await etcd3ByName(cloud, { hosts, key, value, caBundle, certificate, privateKey })).toBe(value);
}

describe('connect', () => {
  test('env: eval in a shell, then etcdctl, without warnings', async () => {
    const env = await connect('env');
    const ran = await shell('eval "$1"; etcdctl put env works; etcdctl get env --print-value-only', env);
    expect(ran).toEqual({ code: 0, stdout: 'OK\nworks\n', stderr: '' });
  });

  test('etcdctl: the command line, with appended arguments', async () => {
    const line = (await connect('etcdctl')).trim();
    const ran = await shell(`${line} put line works; ${line} get line --print-value-only`);
    expect(ran).toEqual({ code: 0, stdout: 'OK\nworks\n', stderr: '' });
  });

  test('json: endpoints and files for the npm client etcd3', async () => {
    const { endpoints, files } = JSON.parse(await connect('json'));
    await roundTrip('json', endpoints, files);
  });

  test('kube-apiserver: the flags and files in the folder are all that a client needs', async () => {
    await connect('kube-apiserver', '--out', join(folder, 'k8s'));
    const flags = Object.fromEntries(
      readFileSync(join(folder, 'k8s/kube-apiserver.flags'), 'utf8')
        .trim()
        .split('\n')
        .map((line) => line.slice(2).split('=') as [string, string]),
    );
    const files = {
      ca: flags['etcd-cafile']!,
      certificate: flags['etcd-certfile']!,
      key: flags['etcd-keyfile']!,
    };
    await roundTrip('/registry/test', flags['etcd-servers']!.split(','), files);
    expect(Object.keys(flags).filter((flag) => !kubeApiserverFlags.includes(flag))).toEqual([]);
    const ran = await shell(
      'etcdctl --endpoints="$1" --cacert="$2" --cert="$3" --key="$4" get /registry/test --print-value-only',
      ...[flags['etcd-servers']!, files.ca, files.certificate, files.key],
    );
    expect(ran).toEqual({ code: 0, stdout: 'through etcd3\n', stderr: '' });
  });

  test('the --out folder and its files are accessible only to their owner', async () => {
    const out = join(folder, 'k8s');
    const modes = Object.fromEntries(
      [out, ...readdirSync(out).map((file) => join(out, file))].map((file) => [
        relative(folder, file),
        (statSync(file).mode & 0o777).toString(8),
      ]),
    );
    expect(modes).toEqual({
      k8s: '700',
      'k8s/ca.pem': '600',
      'k8s/client.pem': '600',
      'k8s/client-key.pem': '600',
      'k8s/kube-apiserver.flags': '600',
    });
  });

  test('patroni: hosts without scheme, three files and a login', async () => {
    const text = await connect('patroni');
    const value = (name: string) => JSON.parse(new RegExp(`^ {2}${name}: (".*")$`, 'm').exec(text)![1]!);
    const hosts = [...text.matchAll(/^ {4}- "(.*)"$/gm)].map(([, host]) => `https://${host}`);
    const files = { ca: value('cacert'), certificate: value('cert'), key: value('key') };
    const [username, password] = [value('username'), value('password')];
    const login = [
      '--user',
      `${username}:${password}`,
      '--cacert',
      files.ca,
      '--cert',
      files.certificate,
      '--key',
      files.key,
    ];
    const ran = await run(
      'etcdctl',
      '--endpoints',
      withPort(hosts[0], ports.client),
      ...login,
      'put',
      '/service/test',
      '1',
    );
    expect(ran).toEqual({ code: 0, stdout: 'OK\n', stderr: '' });
  });
});

test('the output of connect keeps working after every member has been replaced', async () => {
  const env = await connect('env');
  const { dnsName, members: before } = await cloud.tenant('acme');
  for (const { name } of before) {
    const replaced = await cloud.cli('replace', 'acme', name, '--wait');
    expect(replaced).toMatchObject({ code: 0 });
  }
  const { members: after } = await cloud.tenant('acme');
  const addresses = after.map(({ ip }) => ip);
  expect(before.filter(({ ip }) => addresses.includes(ip))).toEqual([]);
  const ran = await shell('eval "$1"; etcdctl put again works; etcdctl get again --print-value-only', env);
  expect(ran).toEqual({ code: 0, stdout: 'OK\nworks\n', stderr: '' });
  const resolved = await shell('getent ahostsv4 "$1"', dnsName);
  expect(new Set(resolved.stdout.match(/^\S+/gm))).toEqual(new Set(addresses));
});

describe('credentials', () => {
  test('--csr: the certificate of a key that never left its owner is accepted by etcd', async () => {
    const { csr, key } = await createPki({ clock: { now: () => new Date() } }).createClientKey('whoever');
    const [request, own] = [join(folder, 'alice.csr'), join(folder, 'alice-key.pem')];
    writeFileSync(request, csr);
    writeFileSync(own, key, { mode: 0o600 });
    const out = join(folder, 'alice');
    const issued = await cloud.cli('cert issue', 'acme', '--user', 'alice', '--csr', request, '--out', out);
    expect(issued).toMatchObject({ code: 0 });
    expect(readdirSync(out).sort()).toEqual(['ca.pem', 'client.pem']);
    const { endpoints } = await cloud.tenant('acme');
    const ran = await shell(
      'etcdctl --endpoints="$1" --cacert="$2/ca.pem" --cert="$2/client.pem" --key="$3" put alice works',
      ...[endpoints.join(','), out, own],
    );
    expect(ran).toEqual({ code: 0, stdout: 'OK\n', stderr: '' });
  });

  test('--csr: a file that is missing or holds something else gives a clear error', async () => {
    const missing = await cloud.cli('cert issue', 'acme', '--user', 'alice', '--csr', join(folder, 'none'));
    expect(missing.code).toBe(1);
    expect(missing.stderr).toMatch(/certificate request .*none cannot be read/);
    const wrong = await cloud.cli(
      'cert issue',
      'acme',
      '--user',
      'a',
      '--csr',
      join(folder, 'alice-key.pem'),
    );
    expect(wrong.code).toBe(2);
    expect(wrong.stderr).toMatch(/PKCS#10/);
    // A private key that was given by mistake is not printed.
    expect(wrong.stdout + wrong.stderr).not.toContain('PRIVATE KEY');
  });
});

test('connect gives a clear error for a tenant without a cluster, and for an unknown one', async () => {
  for (const zone of ['a', 'b', 'c'])
    cloud.cloud.chaos.failLaunchesInZone(`${cloud.cloud.region}${zone}`, 'refuse', 'no room');
  await cloud.api.call({ method: 'PUT', path: '/v1/tenants/young', body: { spec: { members: 1 } } });
  const young = await cloud.cli('connect', 'young', '--out', join(folder, 'young'));
  expect(young).toMatchObject({ code: 1, stdout: '' });
  expect(young.stderr).toMatch(
    /"young" has no cluster to connect to yet \(phase creating\)\. Try again when/,
  );
  expect(existsSync(join(folder, 'young'))).toBe(false);
  const nobody = await cloud.cli('connect', 'nobody');
  expect(nobody).toMatchObject({ code: 1, stdout: '' });
  expect(nobody.stderr).toMatch(/no tenant "nobody"/);
  for (const zone of ['a', 'b', 'c'])
    cloud.cloud.chaos.failLaunchesInZone(`${cloud.cloud.region}${zone}`, 'refuse', undefined);
});

test('nanny etcdctl passes on the output, the exit code and --json', async () => {
  expect((await cloud.cli('etcdctl', 'acme', '--', 'put', 'hello', 'world')).stdout).toBe('OK\n');
  expect((await cloud.cli('etcdctl', 'acme', 'get', 'hello', '--print-value-only')).stdout).toBe('world\n');
  const json = await cloud.cli('etcdctl', 'acme', '--json', '--', 'get', 'hello');
  expect(JSON.parse(json.stdout).count).toBe(1);
  expect((await cloud.cli('etcdctl', 'acme', '--', 'frobnicate')).code).not.toBe(0);
});

test('a tenant recreated under its old name is reached with new credentials, although old ones are cached', async () => {
  expect((await cloud.cli('delete', 'acme', '--yes', '--wait')).code).toBe(0);
  await cloud.create('acme', { members: 1 });
  const { code, stdout } = await cloud.cli('etcdctl', 'acme', '--', 'put', 'hello', 'again');
  expect({ code, stdout }).toEqual({ code: 0, stdout: 'OK\n' });
});
