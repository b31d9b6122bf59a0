import { X509Certificate } from 'node:crypto';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ports, withPort } from '../../contracts/etcd/addresses.ts';
import { EtcdClient } from '../../node-image/src/etcd/client.ts';
import { startBrowser } from '../console/browser.ts';
import { goTo } from '../console/in-page.ts';
import { etcdctl, issueCredentials, type KeyPair } from './support/cloud/clients.ts';
import { type TestCloud, testCloud, world } from './support/cloud/cloud.ts';
import { offered } from './support/cloud/offered.ts';
import { callTls } from './support/cloud/task.ts';
import { until } from './support/cloud/until.ts';
import { setUser } from './support/scenarios/tenant-users.ts';

/** What etcd reveals of refused clients: docs/guides/troubleshooting.md#refused-clients. */
let cloud: TestCloud;
beforeAll(async () => {
  cloud = await testCloud();
});
afterAll(() => cloud?.dispose());

const tlsOf = ({ caBundle, certificate, privateKey }: KeyPair) => ({
  ca: caBundle,
  cert: certificate,
  key: privateKey,
});

async function refusedLines(tenantId: string): Promise<string> {
  const { stdout } = await cloud.cli('get', tenantId);
  return stdout
    .split('\n')
    .filter((line) => line.startsWith('Refused'))
    .join('\n');
}

const shows = (tenantId: string, texts: readonly string[]) =>
  until(
    'the refusals in nanny get',
    async () => {
      const lines = await refusedLines(tenantId);
      for (const text of texts) expect(lines).toContain(text);
      return lines;
    },
    { everyMs: 1_000, deadlineMs: 30_000 },
  );

/** The name of a tenant with one member, which has the user alice. */
async function tenantOn(minor: string, grpc: string): Promise<string> {
  const tenantId = `${grpc}-${minor.replace('.', '')}`;
  await cloud.create(tenantId, { members: 1, version: (await offered(cloud, minor))[0], grpc });
  await setUser(cloud, tenantId, 'alice', '--prefix', '/alice/');
  return tenantId;
}

test.concurrent.each([
  ['3.5', 'native'],
  ['3.6', 'shared'],
  ['3.7', 'native'],
])('nanny get shows the clients that etcd %s refuses with %s gRPC', async (minor, grpc) => {
  const tenantId = await tenantOn(minor, grpc);
  const url = (await cloud.tenant(tenantId)).endpoints[0]!;
  const alice = await issueCredentials(cloud, tenantId, 'alice');
  expect(await refusedLines(tenantId)).toBe('');

  const ctl = await etcdctl(cloud, tenantId, alice);
  const withToken = new EtcdClient(url, tlsOf(alice), { token: () => 'forgotten.1' });
  try {
    await expect(ctl.run('put', '/bob/<b>key', 'secret-value')).rejects.toThrow('permission denied');
    await expect(ctl.run('del', '--prefix', '/carol/')).rejects.toThrow('permission denied');
    await expect(ctl.run('get', '/bob/read')).rejects.toThrow('permission denied');
    await expect(ctl.run('--user=root:guess', 'get', 'a')).rejects.toThrow('authentication failed');
    await expect(withToken.call('range', { key: Buffer.from('a') })).rejects.toThrow('invalid auth token');
  } finally {
    ctl.dispose();
    withToken.close();
  }
  const lines = await shows(tenantId, [
    'User "alice": permission denied for a write. Denied: "/carol/" up to "/carol0", "/bob/<b>key".',
    'Permission denied for a read.',
    'User "root": wrong password',
    'invalid token',
  ]);
  expect(lines).not.toContain('secret-value');
  expect(JSON.stringify(await cloud.tenant(tenantId))).not.toContain('/bob/');

  expect(await cloud.cliBelow('cert', 'revoke', tenantId, '--user', 'alice', '--wait')).toMatchObject({
    code: 0,
  });
  const httpUrl = grpc === 'native' ? withPort(url, ports.http) : url;
  expect(await callTls(`${httpUrl}/version`, tlsOf(alice))).toMatchObject({ status: 0 });
  await shows(tenantId, [
    `its certificate ${new X509Certificate(alice.certificate).serialNumber.toLowerCase()} is revoked.`,
  ]);
});

test('a certificate of another CA is listed, except on the native gRPC port, where etcd logs nothing', async () => {
  const url = (await cloud.tenant('native-37')).endpoints[0]!;
  const { caBundle } = await issueCredentials(cloud, 'native-37');
  const foreign = tlsOf({ ...(await issueCredentials(cloud, 'native-35')), caBundle });
  const etcd = new EtcdClient(url, foreign);
  await expect(etcd.status(5_000).finally(() => etcd.close())).rejects.toThrow();
  // A later refusal shows that the nanny has read the log up to here.
  await callTls(`${withPort(url, ports.http)}/version`, { ca: caBundle, cert: '', key: '' });
  expect(await shows('native-37', ['it has sent no certificate'])).not.toContain('unknown CA');
  await callTls(`${withPort(url, ports.http)}/version`, foreign);
  await shows('native-37', ['its certificate is from an unknown CA.']);
});

test("the console's Overview shows the same, as text", async () => {
  const browser = await startBrowser();
  const served = await world.startConsole({ target: { state: cloud.stateDir }, port: 0, flags: [] });
  try {
    const page = await browser.newPage();
    await page.goto(served.address);
    await goTo(page, '#/shared-36');
    await page.locator('.refused-clients').getByText('"/bob/<b>key"').waitFor();
    expect(await page.locator('.refused-clients').textContent()).toContain('is revoked.');
  } finally {
    await browser.close();
    await served.stop();
  }
});
