import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { createPki } from '../../lambdas/adapters/pki/x509-pki.ts';
import { EtcdClient } from '../../node-image/src/etcd/client.ts';
import { anyPort } from './support/cloud/any-port.ts';
import { type TestCloud, testCloud, world } from './support/cloud/cloud.ts';
import { until } from './support/cloud/until.ts';
import { finishMigration, startMigrate, succeeds } from './support/scenarios/migrating.ts';
import { installOpenTofu, workspace } from './support/scenarios/opentofu.ts';
import { startPatroni } from './support/scenarios/patroni.ts';
import { startSource } from './support/scenarios/source-cluster.ts';

/** "After a move" in docs/guides/moving.md. */
const folder = mkdtempSync(join(tmpdir(), 'nanny-after-move-'));
let cloud: TestCloud;
beforeAll(async () => {
  cloud = await testCloud();
});
afterAll(async () => {
  await cloud?.dispose();
  rmSync(folder, { recursive: true });
});

const long = { timeout: 900_000 };
const migrate = (...args: string[]) => startMigrate(cloud, { env: {} }, ...args);
const idle = (name: string) =>
  until(`${name} to be idle`, async () => (await cloud.tenant(name)).requests.hibernate.accepted);

async function move(from: string, to: string): Promise<void> {
  await idle(from);
  await succeeds(migrate(to, '--from-tenant', from, '--no-rehearsal', '--finish', '--yes'));
}

async function nanny(line: string): Promise<string> {
  const [first, second, ...rest] = line.split(' ');
  const { code, stdout, stderr } = await cloud.cliBelow(first, second, ...rest);
  expect(code, `${line}: ${stderr}`).toBe(0);
  return stdout;
}

test('a stack explains the move, rolls back, and then adopts the new tenant', long, async () => {
  const deploy = async (props: object) => {
    const env = {
      ...process.env,
      CDK_OUTDIR: mkdtempSync(join(folder, 'cdk-')),
      TENANT_APP: JSON.stringify({ tenant: { members: 1, removalPolicy: 'retain', ...props } }),
    };
    const app = join(import.meta.dirname, 'support/scenarios/tenant-app.ts');
    expect(await world.capture(process.execPath, [app], env)).toMatchObject({ code: 0 });
    const { stderr } = await cloud.cliBelow('local', 'deploy', env.CDK_OUTDIR);
    return { stderr, status: /^shop +(\S+)/m.exec(await nanny('local stacks'))![1] };
  };
  await deploy({ tenantName: 'shop' });
  await move('shop', 'shop-2');
  const { id } = await cloud.tenant('shop-2');
  const refused = { status: 'UPDATE_ROLLBACK_COMPLETE', stderr: expect.stringContaining('adopt: true') };
  expect(await deploy({ tenantName: 'shop', labels: { a: 'b' } })).toEqual(refused);
  await nanny('delete shop --yes --wait');
  expect(await deploy({ tenantName: 'shop', labels: { a: 'b' } })).toEqual(refused);
  expect(await deploy({ tenantName: 'shop-2', adopt: true, labels: { a: 'b' } })).toMatchObject({
    status: 'UPDATE_COMPLETE',
  });
  expect(await cloud.tenant('shop-2')).toMatchObject({ id, spec: { labels: { a: 'b' } } });
});

test('Terraform and apply create no empty tenant, and a renewer follows', long, async () => {
  const tofu = await workspace(await installOpenTofu(folder), cloud);
  const { csr } = await createPki({ clock: world }).createClientKey('app');
  const configure = (name: string) =>
    tofu.write(`
resource "etcdnanny_tenant" "it" {
  name    = "${name}"
  members = 1
}
resource "etcdnanny_client_certificate" "it" {
  tenant    = etcdnanny_tenant.it.name
  tenant_id = etcdnanny_tenant.it.id
  user      = "app"
  csr_pem   = ${JSON.stringify(csr)}
}
`);
  configure('acme');
  await tofu.apply();
  await nanny(`cert renew ${folder}/web --tenant acme --user web`);
  await move('acme', 'acme-2');
  const moved = 'has moved to "acme-2"';
  expect(await tofu.plansNothing()).toContain(moved);
  expect(await nanny('backup list acme-2')).toContain('nanny backup list acme --url');
  await nanny('delete acme --yes --wait');
  expect(await tofu.plansNothing()).toContain(moved);
  writeFileSync(join(folder, 'tenants.yaml'), 'tenants: {acme: {}}');
  expect(await cloud.cli('apply', '-f', join(folder, 'tenants.yaml'), '--yes')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining(moved),
  });
  for (const renewed of ['moved', null])
    expect(JSON.parse(await nanny(`cert renew ${folder}/web --tenant acme --json`))).toMatchObject({
      tenantId: 'acme-2',
      renewed,
    });

  configure('acme-2');
  expect(await tofu.fails('plan')).toContain('state rm');
  await tofu.succeeds('state', 'rm', 'etcdnanny_tenant.it');
  await tofu.succeeds('import', 'etcdnanny_tenant.it', 'acme-2');
  expect(await tofu.apply()).toContain('nanny cert revoke acme-2');
  expect(await tofu.plansNothing()).not.toContain('Warning');
});

test('no move begins without a route, and an abort keeps certificates and revocations', long, async () => {
  await cloud.create('old', { members: 1 });
  await nanny(`cert issue old --user leaked --out ${folder}/leaked`);
  await nanny('user set old later');
  await idle('old');
  const cutover = ['new', '--from-tenant', 'old', '--no-rehearsal', '--yes'];
  const { stderr } = await migrate(...cutover, '--tenant-endpoint', `https://127.0.0.1:${await anyPort()}`)
    .ended;
  expect([stderr, (await cloud.tenant('old')).departure]).toEqual([
    expect.stringContaining('unreachable-tenant'),
    null,
  ]);
  await succeeds(migrate(...cutover));
  await nanny(`cert issue new --user later --out ${folder}/later`);
  await nanny('cert revoke new --user leaked --yes --wait');
  await idle('new');
  await succeeds(migrate('abort', 'new', '--yes'));
  expect(await nanny('cert list old')).toContain('later');
  await idle('old');
  const read = async (user: string) => {
    const client = new EtcdClient((await cloud.tenant('old')).endpoints[0], tlsIn(user));
    return client.call('range', { key: Buffer.from('a') }, 5_000).finally(() => client.close());
  };
  await until('the old tenant to serve', () => read('later'));
  await expect(read('leaked')).rejects.toThrow('cannot be reached');
  await until('the new tenant to be gone', async () => (await cloud.cli('get', 'new')).code === 1);
  expect(JSON.parse(await nanny(`cert renew ${folder}/later --force --json`)).tenantId).toBe('old');
});

function tlsIn(name: string) {
  const [ca, cert, key] = ['ca', 'client', 'client-key'].map((file) =>
    readFileSync(join(folder, name, `${file}.pem`), 'utf8'),
  );
  return { ca, cert, key };
}

test('Patroni logs in again after a migration, a move and a move back', long, async () => {
  const source = await startSource({ security: 'password', members: 1 });
  onTestFinished(source.dispose);
  // One address for all four clusters, so that Patroni runs on with its token.
  let dial = (): Socket => connect(Number(new URL(source.urls[0]).port), '127.0.0.1');
  const proxy = createServer((socket) => pipeline(socket, dial(), socket, () => socket.destroy())).listen(
    0,
    '127.0.0.1',
  );
  await once(proxy, 'listening');
  onTestFinished(() => void proxy.close());
  const settings = mkdtempSync(join(folder, 'patroni-'));
  const etcd3 = {
    hosts: [`127.0.0.1:${proxy.address().port}`],
    use_proxies: true,
    username: 'root',
    password: 'secret',
  };
  writeFileSync(join(settings, 'patroni.yml'), JSON.stringify({ etcd3 }));
  const patroni = await startPatroni(cloud, settings);
  onTestFinished(patroni.stop);
  const switchTo = async (name: string) => {
    const [{ ip }] = (await cloud.tenant(name)).members;
    dial = () => connectTls({ host: ip, port: 2379, ...tlsIn('patroni') });
  };
  const hasPrimary = async () => {
    await patroni.reachEtcd();
    const primary = await until('a primary', patroni.primary, { deadlineMs: 120_000 });
    patroni.sql(
      'create temporary table written (n int)',
      patroni.nodes.find(({ name }) => name === primary),
    );
  };

  await succeeds(startMigrate(cloud, source, 'ha', '--members', '1', '--no-rehearsal', '--yes'));
  await nanny(`cert issue ha --user root --no-common-name --out ${folder}/patroni`);
  await switchTo('ha');
  await finishMigration(cloud, source, 'ha');
  await hasPrimary();
  for (const [from, to] of [
    ['ha', 'ha-2'],
    ['ha-2', 'ha'],
  ]) {
    await idle(from);
    await succeeds(migrate(to, '--from-tenant', from, '--no-rehearsal', '--yes'));
    await switchTo(to);
    await succeeds(migrate('finish', to, '--yes'));
    await hasPrimary();
    await nanny(`delete ${from} --yes --wait`);
  }
});
