import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { DescribeSnapshotsCommand, DescribeVolumesCommand, EC2Client } from '@aws-sdk/client-ec2';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type TestCloud, testCloud, world } from './support/cloud/cloud.ts';
import { until } from './support/cloud/until.ts';
import { type KubeApiserver, launchKubeApiserver } from './support/kubernetes/kube-apiserver.ts';
import { newReader, type Reader } from './support/scenarios/reader.ts';

/** A renewer with the printed policy serves a real kube-apiserver, in a deployment with a company's settings. */
let cloud: TestCloud;
let renewer: Reader;
let server: KubeApiserver;
let written = 0;
const write = () =>
  server.api
    .call('POST', '/api/v1/namespaces/default/configmaps', { metadata: { generateName: 'c-' } })
    .then(() => ++written);

beforeAll(async () => {
  cloud = await testCloud({ settings: { tags: 'CostCenter=4711', apiAllowedCidrs: '127.0.0.0/8' } });
  const { version } = await cloud.create('acme', { members: 1 });
  renewer = newReader((await world.etcdBinaries(version)).etcdctl);
  await renewer.run(`eval "$(nanny local env --state ${cloud.stateDir})"`);
  await renewer.run('nanny connect acme --format kube-apiserver --out etcd');
  await renewer.run('nanny policy renewer acme --user root > policy.json');
  await renewer.run(`eval "$(nanny local env --state ${cloud.stateDir} --policy policy.json)"`);
  server = await launchKubeApiserver(cloud, async () =>
    readFileSync(join(renewer.home, 'etcd/kube-apiserver.flags'), 'utf8').trim().split('\n'),
  );
}, 600_000);
afterAll(async () => {
  await server?.stop();
  renewer?.dispose();
  await cloud?.dispose();
});

test('kube-apiserver writes through three renewals without an error, and then uses a renewed certificate', async () => {
  const errors: unknown[] = [];
  let goesOn = true;
  const writing = (async () => {
    for (; goesOn; await sleep(20)) await write().catch((error) => errors.push(error));
  })();
  await renewer.run('cp etcd/client.pem first.pem');
  for (let n = 0; n < 3; n++) {
    expect(await renewer.run('nanny cert renew etcd --force --exec "echo reloaded"')).toMatch(
      /Renewed.*reloaded/s,
    );
    const before = written;
    await until('more writes', () => written > before + 20);
  }
  goesOn = false;
  await writing;
  console.log(`kube-apiserver ${server.version}: ${written} writes, ${errors.length} errors`);
  expect(errors).toEqual([]);
  // This closes the connections, and also revokes the current certificate, which has the same key.
  expect(
    await cloud.cliBelow('cert', 'revoke', 'acme', join(renewer.home, 'first.pem'), '--wait'),
  ).toMatchObject({ code: 0 });
  expect(await renewer.run('nanny cert renew etcd --json')).toMatch(/"renewed": ?"revoked"/);
  await until('a write on a new connection', write, { deadlineMs: 90_000 });
});

test("the renewer's policy gives it no other certificate", async () => {
  for (const command of ['cert renew other --tenant acme --user other', 'cert issue acme --user root'])
    expect(await renewer.run(`nanny ${command}`, [1])).toMatch(
      /The resource to allow is arn:aws:execute-api:/,
    );
});

test('the renewer follows a rotation of the CA', async () => {
  expect(await cloud.cliBelow('cert', 'rotate-ca', 'acme', '--wait')).toMatchObject({ code: 0 });
  expect(await renewer.run("nanny cert renew etcd --exec 'echo $NANNY_CA_CHANGED'")).toMatch(
    /CA rotated.*true/s,
  );
  expect(await renewer.run('nanny cert renew etcd')).toContain('Not due');
  const [endpoint] = (await cloud.tenant('acme')).endpoints;
  await renewer.run(
    `etcdctl --endpoints ${endpoint} --cacert etcd/ca.pem --cert etcd/client.pem --key etcd/client-key.pem put k v`,
  );
});

test("what is created at run time has the deployment's tags", async () => {
  await cloud.cliBelow('chaos', 'stop-all', 'acme');
  const { url: endpoint, region, credentials } = cloud.cloud;
  const ec2 = new EC2Client({ endpoint, region, credentials });
  const snapshot = await until(
    'a snapshot of the disk',
    async () => (await ec2.send(new DescribeSnapshotsCommand({ OwnerIds: ['self'] }))).Snapshots?.[0],
    { deadlineMs: 120_000 },
  );
  const volume = (await ec2.send(new DescribeVolumesCommand({}))).Volumes![0]!;
  const alarm = await until('the alarms', () => cloud.cloud.alarms.get('etcd-nanny/acme/page'));
  for (const tags of [snapshot.Tags, volume.Tags, alarm.tags])
    expect(tags).toContainEqual({ Key: 'CostCenter', Value: '4711' });
  expect(readFileSync(join(cloud.stateDir, 'servicediscovery/services.json'), 'utf8')).toContain(
    'CostCenter',
  );
});
