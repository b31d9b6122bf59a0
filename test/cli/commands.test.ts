import { X509Certificate } from 'node:crypto';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { createPki } from '../../lambdas/adapters/pki/x509-pki.ts';
import { type CliWorld, createCliWorld } from './world.ts';

let world: CliWorld;
beforeEach(async () => {
  world = await createCliWorld();
});
afterEach(() => world.close());

async function available(tenantId: string): Promise<void> {
  expect((await world.run(['create', tenantId])).code).toBe(0);
  await world.api.finishCreation(tenantId);
}

describe('requests', () => {
  test('are signed for execute-api, and writes carry an Idempotency-Key of their own', async () => {
    await world.run(['create', 'acme', '--members', '1', '--quota', '1GiB', '--storage', '20GiB']);
    await world.run(['create', 'bravo', '--max-request', '4MiB', '--max-txn-ops', '512']);
    const [first, second] = world.requests.filter(({ method }) => method === 'PUT');
    expect(first!.headers.authorization).toMatch(
      /^AWS4-HMAC-SHA256 Credential=AKIATEST\/\d{8}\/us-east-1\/execute-api\/aws4_request, SignedHeaders=.*host.*Signature=[0-9a-f]{64}$/,
    );
    expect(first!.headers['x-amz-security-token']).toBe('token');
    expect(JSON.parse(first!.body)).toEqual({ spec: { members: 1, quotaMiB: 1024, storageGiB: 20 } });
    expect(JSON.parse(second!.body)).toEqual({ spec: { maxRequestKiB: 4096, maxTxnOps: 512 } });
    expect(first!.headers['idempotency-key']).not.toBe(second!.headers['idempotency-key']);
  });

  test('are repeated with the same Idempotency-Key when the API answers 503', async () => {
    let refused = 0;
    world.hooks.before = (method) =>
      method === 'PUT' && refused++ < 2
        ? new Response('{"message":"Service Unavailable"}', { status: 503 })
        : undefined;
    expect((await world.run(['create', 'acme'])).code).toBe(0);
    const puts = world.requests.filter(({ method }) => method === 'PUT');
    expect(puts).toHaveLength(3);
    expect(new Set(puts.map((put) => put.headers['idempotency-key'])).size).toBe(1);
  });
});

describe('waiting', () => {
  test('shows each step once and ends when the cluster is available', async () => {
    world.hooks.before = async (method, url) => {
      const waited = world.requests.filter((request) => request.url.includes('/operations/')).length;
      if (method === 'GET' && url.includes('/operations/') && waited === 3)
        await world.api.finishCreation('acme');
      return undefined;
    };
    const { code, out, err } = await world.run(['create', 'acme', '--wait']);
    expect(code).toBe(0);
    expect(out).toMatch(/^Tenant "acme" is available after .*: 3 members, etcd 3\.6\.18$/m);
    expect(out).toContain('  https://10.0.0.7:2379');
    expect(err.match(/launch members: 3 members/g)).toHaveLength(1);
  });

  test('ends with the reason when the operation fails', async () => {
    world.hooks.before = async (method, url) => {
      if (method === 'GET' && url.includes('/operations/')) {
        const operation = (await world.api.store.listOperations('acme', { limit: 1 })).items[0]!;
        await world.api.store.putOperation({
          ...operation,
          state: 'failed',
          message: 'No capacity in us-east-1a',
        });
      }
      return undefined;
    };
    const { code, err, json } = await world.run(['create', 'acme', '--wait', '--json']);
    expect(code).toBe(1);
    expect(err).toMatch(/The create of "acme" failed: No capacity in us-east-1a/);
    expect(json.error.code).toBe('operation-failed');
  });

  test('gives up after --timeout and reports that the operation continues', async () => {
    const { code, err } = await world.run(['create', 'acme', '--wait', '--timeout', '30s']);
    expect(code).toBe(1);
    expect(err).toMatch(/not done after 30\.\d s.*continues in the background/);
  });

  test('quotes a message that is a sentence with one full stop', async () => {
    world.hooks.before = async (method, url) => {
      if (method === 'GET' && url.includes('/operations/')) {
        const operation = (await world.api.store.listOperations('acme', { limit: 1 })).items[0]!;
        await world.api.store.putOperation({ ...operation, message: 'Adding DNS records.' });
      }
      return undefined;
    };
    const { err } = await world.run(['create', 'acme', '--wait', '--timeout', '30s']);
    expect(err).toContain(': Adding DNS records. It continues');
  });
});

describe('reading', () => {
  test('list says how to create a tenant when there is none', async () => {
    const { code, out } = await world.run(['list']);
    expect(code).toBe(0);
    expect(out).toBe('No tenants yet. Create one: nanny create acme --members 3 --wait');
    expect((await world.run(['list', '-o', 'name'])).out).toBe('');
    expect((await world.run(['list', '--json'])).json).toEqual({ items: [] });
  });

  test('list shows tenants in the order of their names', async () => {
    for (const id of ['t2', 't1']) await world.run(['create', id]);
    const { out } = await world.run(['list']);
    expect(out.split('\n').map((line) => line.split(' ')[0])).toEqual(['TENANT', 't1', 't2']);
    expect(out).toMatch(/^t1 +creating +0\/3 +3\.6\.18 +small +now +- +- +unknown +no \(Creating\)$/m);
  });

  test('list reads all pages of the API', async () => {
    await world.run(['create', 'acme']);
    const tenant = (await world.run(['get', 'acme', '--json'])).json;
    world.hooks.before = (_method, url) => {
      if (!url.startsWith('/v1/tenants?')) return undefined;
      const last = url.includes('cursor=more');
      return Response.json(last ? { items: [tenant] } : { items: [tenant, tenant], cursor: 'more' });
    };
    expect((await world.run(['list', '--json'])).json.items).toHaveLength(3);
  });

  test('get --json has every promised field and times in ISO', async () => {
    await available('acme');
    const { json, out } = await world.run(['get', 'acme', '--json']);
    expect(Object.keys(json)).toEqual(
      expect.arrayContaining([
        'tenantId',
        'phase',
        'conditions',
        'clusterId',
        'version',
        'endpoints',
        'members',
      ]),
    );
    expect(Object.keys(json.members[0])).toEqual(
      expect.arrayContaining([
        'name',
        'zone',
        'ip',
        'clientUrl',
        'etcdId',
        'role',
        'isLeader',
        'version',
        'healthy',
        'taskArn',
      ]),
    );
    expect(json.createdAt).toBe('2026-11-22T12:00:00.000Z');
    expect(out.startsWith('{')).toBe(true);
    world.api.advance(180_000);
    const text = (await world.run(['get', 'acme'])).out;
    expect(text).not.toContain('DNS names');
    expect(text).toMatch(/^Created +3 min ago$/m);
    expect(text).toMatch(
      /mbbbbbbbb +us-east-1b +https:\/\/10\.0\.1\.7:2379 +2f +voting +3\.6\.18 +healthy, leader/,
    );
  });

  test('timeline shows the oldest event first, operations the newest operation', async () => {
    await available('acme');
    const timeline = await world.run(['timeline', 'acme']);
    expect(timeline.out).toMatch(/decided +user\/paula +Creation requested: 3 members, etcd 3\.6\.18/);
    const operations = await world.run(['operations', 'acme']);
    expect(operations.out).toMatch(/^create {2}succeeded .* took 0 ms/m);
    expect(operations.out).toMatch(/done +launch members: 3 members \(0 ms\)/);
    const { items } = (await world.run(['operations', 'acme', '--json'])).json;
    const one = await world.run(['operations', 'acme', items[0].operationId, '--json']);
    expect(one.json).toEqual(items[0]);
  });

  test('commands on an unknown tenant print an error and exit with 1', async () => {
    for (const command of ['get', 'timeline', 'operations', 'connect']) {
      const { code, out, err } = await world.run([command, 'nobody']);
      expect(code).toBe(1);
      expect(out).toBe('');
      expect(err).toMatch(/^There is no tenant "nobody"\./);
    }
  });

  test('versions marks the default', async () => {
    expect((await world.run(['versions'])).out).toMatch(/^3\.6\.18 \(default\) +supported/m);
  });
});

describe('changing and deleting', () => {
  test('protection is switched on and off, and blocks deletion', async () => {
    await available('acme');
    expect((await world.run(['update', 'acme', '--deletion-protection'])).out).toMatch(
      /cannot be deleted now/,
    );
    const refused = await world.run(['delete', 'acme', '--yes', '--json']);
    expect(refused.code).toBe(1);
    expect(refused.json.error).toMatchObject({ code: 'deletion-protected' });
    expect(refused.err).toContain('nanny update acme --no-deletion-protection');
    await world.run(['update', 'acme', '--no-deletion-protection']);
    const gone = await world.run(['delete', 'acme', '--yes', '--json']);
    expect(gone.json.operation).toMatchObject({ kind: 'delete', state: 'pending' });
  });

  test('an update that also switches protection confirms the other settings', async () => {
    await available('acme');
    const { out } = await world.run(['update', 'acme', '--deletion-protection', '--recovery', 'approve']);
    expect(out).toMatch(/^Tenant "acme": .*recovery.*approve/m);
    expect(out).toMatch(/^Deletion protection is on: "acme" cannot be deleted now\.$/m);
  });

  test('delete --no-final-backup asks the API for no last backup', async () => {
    await available('acme');
    await world.run(['delete', 'acme', '--yes', '--no-final-backup']);
    expect(world.requests.at(-1)?.url).toBe('/v1/tenants/acme?finalBackup=false');
  });

  test('delete without --yes is a usage error and sends nothing', async () => {
    const { code, err } = await world.run(['delete', 'acme']);
    expect(code).toBe(2);
    expect(err).toMatch(/with all its data.*nanny delete acme --yes/);
    expect(world.requests).toEqual([]);
  });

  test('update without a change is a usage error', async () => {
    expect((await world.run(['update', 'acme'])).code).toBe(2);
  });
});

describe('credentials', () => {
  test('are written to private files, and the key never leaves this machine', async () => {
    await available('acme');
    const { code, json } = await world.run([
      'cert',
      'issue',
      'acme',
      '--user',
      'alice',
      '--ttl',
      '2h',
      '--out',
      'alice',
      '--json',
    ]);
    expect(code).toBe(0);
    expect(json.privateKey).toBeUndefined();
    const key = readFileSync(join(world.dir, 'alice/client-key.pem'), 'utf8');
    expect(statSync(join(world.dir, 'alice/client-key.pem')).mode & 0o777).toBe(0o600);
    expect(statSync(join(world.dir, 'alice')).mode & 0o777).toBe(0o700);
    const certificate = new X509Certificate(readFileSync(join(world.dir, 'alice/client.pem')));
    expect(certificate.subject).toContain('CN=alice');
    expect(json.notAfter).toBe('2026-11-22T14:00:00.000Z');
    const sent = world.requests.findLast(({ method }) => method === 'POST')!.body;
    expect(JSON.parse(sent)).toMatchObject({
      user: 'alice',
      ttlSeconds: 7200,
      csr: expect.stringContaining('CERTIFICATE REQUEST'),
    });
    expect(sent).not.toContain(key.split('\n')[1]);
  });

  test('--no-common-name leaves the common name out of the certificate', async () => {
    await available('acme');
    await world.run(['cert', 'issue', 'acme', '--user', 'ha', '--no-common-name', '--out', 'ha']);
    const { subject } = new X509Certificate(readFileSync(join(world.dir, 'ha/client.pem')));
    expect(subject).toBe('O=etcd-nanny\nOU=tenant-client');
  });

  test('are printed without --out, and without a key when the caller brings a certificate request', async () => {
    await available('acme');
    const { csr } = await createPki({ clock: { now: () => new Date() } }).createClientKey('x');
    writeFileSync(join(world.dir, 'my.csr'), csr);
    const { code, out } = await world.run(['cert', 'issue', 'acme', '--user', 'bob', '--csr', 'my.csr']);
    expect(code).toBe(0);
    expect(out.match(/BEGIN CERTIFICATE/g)).toHaveLength(2);
    expect(out).not.toContain('PRIVATE KEY');
    const missing = await world.run(['cert', 'issue', 'acme', '--user', 'bob', '--csr', 'none.csr']);
    expect(missing.code).toBe(1);
    expect(missing.err).toMatch(/none\.csr cannot be read/);
  });

  test('--csr sends only the certificate request of a file, and refuses a private key', async () => {
    await available('acme');
    const { csr, key } = await createPki({ clock: { now: () => new Date() } }).createClientKey('x');
    const credentials = async (text: string) => {
      writeFileSync(join(world.dir, 'some.pem'), text);
      const before = world.requests.length;
      const ran = await world.run(['cert', 'issue', 'acme', '--user', 'bob', '--csr', 'some.pem']);
      return { ...ran, sent: world.requests.slice(before).map(({ body }) => body) };
    };
    const wrong = await credentials(key);
    expect([wrong.code, wrong.sent]).toEqual([2, []]);
    expect(wrong.err).toMatch(
      /some\.pem holds a private key, not a certificate request.*openssl req -new -key/,
    );
    const other = await credentials('AWS_SECRET_ACCESS_KEY=abc');
    expect([other.code, other.sent]).toEqual([2, []]);
    expect(other.err).toMatch(/no certificate request/);
    const both = await credentials(`Subject: CN = x\n${csr}\n${key}`);
    expect(both.code).toBe(0);
    expect(both.sent.join()).toContain('BEGIN CERTIFICATE REQUEST');
    expect(both.sent.join()).not.toMatch(/PRIVATE KEY|Subject/);
  });
});

describe('connect', () => {
  test.each(['env', 'json', 'etcdctl', 'kube-apiserver', 'patroni', 'apisix'])(
    '%s names files that exist',
    async (format) => {
      await available('acme');
      const { code, out, err } = await world.run(['connect', 'acme', '--format', format]);
      expect(code).toBe(0);
      expect(err).toMatch(/short-lived; .*--out <dir>/);
      const files = [...out.matchAll(/\/[^\s",]+\.pem/g)].map(([file]) => file);
      expect(new Set(files).size).toBe(3);
      for (const file of files) expect(statSync(file).mode & 0o777).toBe(0o600);
      expect(out).toContain(`acme.etcd-nanny.internal:${/patroni|apisix/.test(format) ? 2377 : 2379}`);
      expect(err).not.toMatch(/does not resolve|present addresses/);
    },
  );

  test('prometheus: the configuration is written beside the certificate that it names', async () => {
    await available('acme');
    const { code } = await world.run(['connect', 'acme', '--format', 'prometheus', '--out', 'prom']);
    expect(code).toBe(0);
    const written = readFileSync(join(world.dir, 'prom/prometheus.yml'), 'utf8');
    expect(written).toContain('names: ["acme.etcd-nanny.internal"]');
    for (const [, file] of written.matchAll(/_file: "(.+)"/g))
      expect(statSync(file!).mode & 0o777).toBe(0o600);
  });

  test('kube-apiserver warns of a tenant with auto-compaction', async () => {
    await available('acme');
    const format = ['--format', 'kube-apiserver'];
    expect((await world.run(['connect', 'acme', ...format])).err).toMatch(
      /"acme" has auto-compaction on.*nanny resize acme --auto-compaction off/,
    );
    await world.run(['create', 'k8s', '--auto-compaction', 'off']);
    await world.api.finishCreation('k8s');
    expect((await world.run(['connect', 'k8s', ...format])).err).not.toMatch(/compacts/);
  });

  const subjectIn = (folder: string) =>
    new X509Certificate(readFileSync(join(world.dir, folder, 'client.pem'))).subject;

  test.each([
    ['patroni', 'patroni.yml'],
    ['apisix', 'config.yaml'],
  ])('%s: the certificate has no common name, and the password stays the same', async (format, file) => {
    await available('acme');
    const connect = (...more: string[]) =>
      world.run(['connect', 'acme', '--format', format, '--user', 'ha', '--out', 'ha', ...more]);
    const { code, out } = await connect();
    expect(code).toBe(0);
    expect(subjectIn('ha')).toBe('O=etcd-nanny\nOU=tenant-client');
    const password = readFileSync(join(world.dir, 'ha/password'), 'utf8').trim();
    expect(password).toMatch(/^[\w-]{8,}$/);
    expect(statSync(join(world.dir, 'ha/password')).mode & 0o777).toBe(0o600);
    expect(out).toContain(`${world.dir}/ha/password`);
    const first = readFileSync(join(world.dir, 'ha', file), 'utf8');
    expect(first).toContain(`password: "${password}"`);
    await connect();
    expect(readFileSync(join(world.dir, 'ha', file), 'utf8')).toBe(first);

    writeFileSync(join(world.dir, 'own'), 'p w "1"\n');
    await world.run(['user', 'set', 'acme', 'ha', '--password-file', 'own']);
    expect((await connect('--password-file', 'own')).code).toBe(0);
    expect(readFileSync(join(world.dir, 'ha', file), 'utf8')).toMatch(/^ +password: "p w \\"1\\""$/m);
    expect(readFileSync(join(world.dir, 'ha/password'), 'utf8')).toBe('p w "1"\n');
  });

  test('a cached certificate is used again only for the same common name', async () => {
    await available('acme');
    const issued = () =>
      world.requests.filter(({ method, url }) => method === 'POST' && url.endsWith('/credentials')).length;
    const connect = (...more: string[]) => world.run(['connect', 'acme', '--user', 'ha', ...more]);
    for (const more of [[], ['--no-common-name'], []]) await connect(...more);
    expect(issued()).toBe(2);
  });

  test('a password file that cannot be used is refused with the reason', async () => {
    await available('acme');
    writeFileSync(join(world.dir, 'two'), 'a\nb\n');
    const patroni = ['connect', 'acme', '--format', 'patroni', '--password-file'];
    expect((await world.run([...patroni, 'two'])).err).toMatch(/must hold one line/);
    expect((await world.run([...patroni, 'none'])).err).toMatch(/none cannot be read/);
    const env = await world.run(['connect', 'acme', '--password-file', 'two']);
    expect(env).toMatchObject({ code: 2, out: '' });
    expect(env.err).toMatch(/--password-file is for the formats patroni, apisix and curl/);
  });

  test('--endpoints members warns that an address stops working when its member is replaced', async () => {
    await available('acme');
    const { out, err } = await world.run(['connect', 'acme', '--endpoints', 'members']);
    expect(out).toContain('ETCDCTL_ENDPOINTS=https://10.0.0.7:2379,https://10.0.1.7:2379,');
    expect(err).toMatch(/Each stops working when its member is replaced/);
  });

  test('says where the DNS name resolves when it does not resolve on this machine', async () => {
    await available('acme');
    const { code, out, err } = await world.run(['connect', 'acme'], { resolves: async () => false });
    expect(code).toBe(0);
    expect(out).toContain('ETCDCTL_ENDPOINTS=https://acme.etcd-nanny.internal:2379\n');
    expect(err).toMatch(/acme\.etcd-nanny\.internal does not resolve on this machine.*nanny local run/);
  });

  test('--out writes configuration and credentials for a month', async () => {
    await available('acme');
    const { code } = await world.run(['connect', 'acme', '--format', 'kube-apiserver', '--out', 'k8s']);
    expect(code).toBe(0);
    expect(readFileSync(join(world.dir, 'k8s/kube-apiserver.flags'), 'utf8')).toBe(
      '--etcd-servers=https://acme.etcd-nanny.internal:2379\n' +
        `--etcd-cafile=${world.dir}/k8s/ca.pem\n--etcd-certfile=${world.dir}/k8s/client.pem\n` +
        `--etcd-keyfile=${world.dir}/k8s/client-key.pem\n` +
        '--etcd-readycheck-timeout=5s\n--lease-reuse-duration-seconds=10\n',
    );
    expect(JSON.parse(world.requests.at(-1)!.body).ttlSeconds).toBe(30 * 86_400);
  });
});

describe('etcdctl', () => {
  const issued = () =>
    world.requests.filter(({ method, url }) => method === 'POST' && url.endsWith('/credentials')).length;

  test('runs the tenant’s version with short-lived credentials, and returns its exit code', async () => {
    await available('acme');
    const { code } = await world.run(['etcdctl', 'acme', '--', 'put', 'hello', '--', '-world']);
    expect(code).toBe(7);
    const { program, args, env } = world.ran[0]!;
    expect(program).toBe('/etcd/3.6.18/etcdctl');
    expect(args).toEqual(['put', 'hello', '--', '-world']);
    expect(env.ETCDCTL_ENDPOINTS).toBe('https://10.0.0.7:2379,https://10.0.1.7:2379,https://10.0.2.7:2379');
    expect(readFileSync(env.ETCDCTL_KEY!, 'utf8')).toContain('PRIVATE KEY');
    expect(env.ETCDCTL_USER).toBeUndefined();
    expect(env.PATH).toBe('/bin');
  });

  test('works without -- too, and a flag of the user replaces the variable that nanny sets', async () => {
    await available('acme');
    await world.run([
      'etcdctl',
      'acme',
      '--url',
      world.url,
      'get',
      '--prefix',
      '',
      '--endpoints=https://10.0.0.7:2379',
    ]);
    expect(world.ran[0]!.args).toEqual(['get', '--prefix', '', '--endpoints=https://10.0.0.7:2379']);
    expect(world.ran[0]!.env.ETCDCTL_ENDPOINTS).toBeUndefined();
    await world.run(['etcdctl', 'acme', '--json', '--', 'get', 'x']);
    expect(world.ran[1]!.args).toEqual(['get', 'x', '-w', 'json']);
  });

  test('uses its certificate again until it is about to expire, or the CA changes', async () => {
    await available('acme');
    const get = () => world.run(['etcdctl', 'acme', '--', 'get', 'x']);
    await get();
    await get();
    expect(issued()).toBe(1);
    world.api.advance(55 * 60_000);
    await get();
    expect(issued()).toBe(2);
    const tenant = (await world.api.store.get('acme'))!;
    const ca = await world.api.deps.pki.createAuthority('acme');
    const caKey = await world.api.keyVault.encrypt('acme', 'ca', ca.key);
    const pki = { ...tenant.pki!, caBundle: ca.certificate, caKey };
    await world.api.store.save(
      { ...tenant, recordVersion: tenant.recordVersion + 1, pki },
      tenant.recordVersion,
    );
    await get();
    expect(issued()).toBe(3);
  });
});
