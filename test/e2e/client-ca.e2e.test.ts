import { afterAll, beforeAll, expect, test } from 'vitest';
import { createClientCa } from '../../cli/credentials/create-client-ca.ts';
import { ports } from '../../contracts/etcd/addresses.ts';
import { etcdctl, issueCredentials, type KeyPair } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { callTls } from './support/cloud/task.ts';
import { operating } from './support/scenarios/operating.ts';
import { signWithOwnCa } from './support/scenarios/own-ca.ts';

/** A CA of the user is trusted for etcd's clients only: docs/guides/certificates.md#trust-your-own-ca. */
const tenantId = 'own';
const ca = await createClientCa({ clock: { now: () => new Date() } }, 'own CA');
let cloud: TestCloud;
const { change, command } = operating(() => cloud, tenantId);

/** The subjects of etcd-nanny's own certificates (lambdas/adapters/pki/x509-pki.ts). */
const subjects = {
  peer: 'O=etcd-nanny, OU=peer, CN=etcd-peer',
  controlPlane: 'O=etcd-nanny, OU=control-plane, CN=control-plane',
  nannyAdmin: 'O=etcd-nanny, OU=nanny-admin, CN=etcd-nanny-admin',
  server: 'O=etcd-nanny, OU=server',
  nannyClient: 'O=etcd-nanny, OU=nanny-client, CN=root',
};

beforeAll(async () => {
  cloud = await testCloud();
  const users = { app: { write: ['/app/'] } };
  await cloud.create(tenantId, { members: 1, grpc: 'shared', clientCas: [ca.certificate], users });
});
afterAll(() => cloud?.dispose());

const addressOf = async (tenant = tenantId): Promise<string> => (await cloud.tenant(tenant)).members[0]!.ip!;

async function signed(subject: string, tenant = tenantId): Promise<KeyPair> {
  const path = `/v1/tenants/${tenant}/connection`;
  const { caBundle } = await cloud.api.call<{ caBundle: string }>({ method: 'GET', path });
  return { caBundle, ...(await signWithOwnCa(ca, subject, await addressOf(tenant))) };
}

const call = async (pair: KeyPair, port: number, path: string, body?: object) =>
  callTls(
    `https://${await addressOf()}:${port}${path}`,
    { ca: pair.caBundle, cert: pair.certificate, key: pair.privateKey },
    body && { method: 'POST', body: JSON.stringify(body) },
  );

/** The output of each etcdctl command, or its error. */
async function outputs(pair: KeyPair, commands: readonly string[], tenant = tenantId): Promise<string[]> {
  const ctl = await etcdctl(cloud, tenant, pair);
  const results = [];
  for (const each of commands) results.push(await ctl.run(...each.split(' ')).catch(String));
  ctl.dispose();
  return results;
}

async function expectRejectedByPeersAndNanny(subject: string): Promise<void> {
  const pair = await signed(subject);
  // The same certificate passes on the client port, so the others reject it because of its CA.
  expect((await call(pair, ports.client, '/version')).status).toBe(200);
  for (const [port, path] of [
    [ports.peer, '/members'],
    [ports.admin, '/v1/status'],
  ] as const) {
    const rejected = { status: 0, text: expect.stringMatching(/alert|socket hang up|ECONNRESET|EPIPE/) };
    expect(await call(pair, port, path), `port ${port}`).toEqual(rejected);
  }
}

test('a certificate of the CA has the permissions of its etcd user', async () => {
  expect(await outputs(await signed('CN=app'), ['put /app/a 1', 'get /other'])).toEqual([
    'OK',
    expect.stringContaining('permission denied'),
  ]);
});

test.each(Object.values(subjects))(
  'ports 2380 and 2378 reject a certificate for %s',
  expectRejectedByPeersAndNanny,
);

test.each([subjects.peer, subjects.controlPlane, subjects.nannyAdmin, subjects.server])(
  'a certificate for %s has no permissions on port 2379, over gRPC or JSON',
  async (subject) => {
    const pair = await signed(subject);
    const commands = [
      'get /app/a',
      'put /app/a 2',
      'member add other --learner --peer-urls=https://127.0.0.1:1',
      'defrag',
      'compaction 1',
      'endpoint hashkv',
      'user add other --no-password',
      'auth disable',
    ];
    const denied = /permission denied|user name is empty|user name not found/;
    expect(await outputs(pair, commands)).toEqual(commands.map(() => expect.stringMatching(denied)));
    for (const [path, body] of [
      ['/v3/kv/range', { key: btoa('/app/a') }],
      ['/v3/maintenance/snapshot', {}],
    ] as const) {
      expect((await call(pair, ports.client, path, body)).text).toMatch(
        /CommonName of client|user name is empty|permission denied/,
      );
    }
  },
);

test("a certificate for root is etcd's administrator, like one from nanny cert issue", async () => {
  for (const pair of [await signed(subjects.nannyClient), await issueCredentials(cloud, tenantId, 'root')]) {
    expect(await outputs(pair, ['user list'])).toEqual(['app\nroot']);
  }
});

test('a certificate of the CA cannot be revoked, because its serial number could be that of a member', async () => {
  const { certificate } = await signed('CN=app');
  const path = `/v1/tenants/${tenantId}/credentials/withdraw`;
  await expect(cloud.api.call({ method: 'POST', path, body: { certificate } })).rejects.toThrow(
    /was not issued by the CA of this tenant/,
  );
});

test("the CA stays trusted, and only for clients, when the tenant's CA is replaced", async () => {
  const before = await signed('CN=app');
  await command('cert rotate-ca', tenantId, '--retire-old-now', '--reason', 'test', '--wait');
  const after = await signed('CN=app');
  expect(after.caBundle).not.toContain(before.caBundle);
  expect(await outputs({ ...before, caBundle: after.caBundle }, ['put /app/b 1'])).toEqual(['OK']);
  await expectRejectedByPeersAndNanny(subjects.peer);
  await expectRejectedByPeersAndNanny(subjects.controlPlane);
});

test('a clone trusts the CA and has the same users', async () => {
  await command('backup create', tenantId, '--wait');
  await command('restore', tenantId, '--to', 'newest', '--into', 'copy', '--wait');
  const pair = await signed('CN=app', 'copy');
  expect(await outputs(pair, ['get /app/a --print-value-only', 'get /other'], 'copy')).toEqual([
    '1',
    expect.stringContaining('permission denied'),
  ]);
});

test('after the CA is removed, its certificates are rejected', async () => {
  await cloud.ended(await change({ clientCas: [] }));
  expect((await call(await signed('CN=app'), ports.client, '/version')).status).toBe(0);
  expect((await call(await issueCredentials(cloud, tenantId), ports.client, '/version')).status).toBe(200);
});
