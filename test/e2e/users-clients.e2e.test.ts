import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { printedFlags } from './support/kubernetes/api-server.ts';
import { launchKubeApiserver } from './support/kubernetes/kube-apiserver.ts';
import { startPatroni } from './support/scenarios/patroni.ts';
import { pythonWithClients, pythonWithOldPatroni } from './support/scenarios/python-clients.ts';
import { setUser, whileUsersAreAdded } from './support/scenarios/tenant-users.ts';
import { startVault } from './support/scenarios/vault.ts';

/** Real programs use a default tenant with only the files of `nanny connect`, while its users change. */
const tenantId = 'acme';
let cloud: TestCloud;
const folders: string[] = [];

beforeAll(async () => {
  cloud = await testCloud();
  await cloud.create(tenantId);
});
afterAll(async () => {
  await cloud?.dispose();
  for (const folder of folders) rmSync(folder, { recursive: true, force: true });
});

function newFolder(): string {
  folders.push(mkdtempSync(join(tmpdir(), 'nanny-users-')));
  return folders.at(-1)!;
}

test('no write of kube-apiserver fails while ten users are added', async ({ onTestFinished }) => {
  const server = await launchKubeApiserver(cloud, (folder) => printedFlags(cloud, tenantId, folder));
  onTestFinished(() => server.stop());
  const write = (number) =>
    server.api.call('POST', '/api/v1/namespaces/default/configmaps', { metadata: { name: `n-${number}` } });
  expect(await whileUsersAreAdded(cloud, tenantId, 'kubernetes', write)).toEqual([]);
}, 600_000);

test('no write of Vault fails while ten users are added', async ({ onTestFinished }) => {
  const vault = await startVault(cloud, tenantId, newFolder(), ['active']);
  onTestFinished(async () => void (await vault.stop()));
  const write = (number) => vault.call('active', `secret/n-${number}`, { number });
  expect(await whileUsersAreAdded(cloud, tenantId, 'vault', write)).toEqual([]);
}, 600_000);

test.for([
  ['3.0.2', pythonWithOldPatroni],
  ['4', pythonWithClients],
] as const)(
  'Patroni %s keeps its primary while ten users are added',
  { timeout: 600_000 },
  async ([version, python], { onTestFinished }) => {
    const folder = newFolder();
    expect(
      await cloud.cli('connect', tenantId, '--format', 'patroni', '--all-keys', '--out', folder),
    ).toMatchObject({
      code: 0,
    });
    await cloud.cli('etcdctl', tenantId, '--', 'del', '--prefix', '/service/');
    const patroni = await startPatroni(cloud, folder, python);
    onTestFinished(() => patroni.stop());
    patroni.sql('create table kept (n int)');
    const write = (number) =>
      patroni.sqlLater(`insert into kept values (${number})`, patroni.nodes[0]).then(() => sleep(200));
    expect(await whileUsersAreAdded(cloud, tenantId, `patroni-${version}`, write)).toEqual([]);
    await patroni.reachEtcd();
    expect([await patroni.primary(), await patroni.nodes[0].ask('/history')]).toEqual(['n1', []]);
  },
);

test('Patroni keeps its primary when authentication is turned on by the guide', async ({
  onTestFinished,
}) => {
  await cloud.create('open', { auth: 'off' });
  const folder = newFolder();
  const connect = ['connect', 'open', '--format', 'patroni', '--user', 'patroni', '--out', folder];
  expect(await cloud.cli(...connect)).toMatchObject({ code: 0 });
  const file = join(folder, 'patroni.yml');
  const generated = readFileSync(file, 'utf8');
  writeFileSync(file, generated.replaceAll(/^ {2}(username|password):.*$/gm, ''));
  const patroni = await startPatroni(cloud, folder);
  onTestFinished(() => patroni.stop());

  await setUser(
    cloud,
    'open',
    'patroni',
    '--prefix',
    '/service/',
    '--password-file',
    join(folder, 'password'),
  );
  writeFileSync(file, generated);
  patroni.reloadWith(folder);
  await patroni.reachEtcd();
  // patronictl is a new process, and so starts with the login while authentication is off.
  await patroni.patronictl('list');

  const before = patroni.roles.length;
  expect(await cloud.cli('update', 'open', '--auth', 'on', '--yes', '--wait')).toMatchObject({ code: 0 });
  expect((await cloud.cli('etcdctl', 'open', '--', 'auth', 'status')).stdout).toContain('Status: true');
  await patroni.reachEtcd();
  await patroni.reachEtcd();
  expect([await patroni.primary(), patroni.roles.slice(before)]).toEqual(['n1', []]);
}, 600_000);
