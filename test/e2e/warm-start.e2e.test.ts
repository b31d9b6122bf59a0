import { once } from 'node:events';
import { get } from 'node:https';
import { text } from 'node:stream/consumers';
import type { ConnectionOptions } from 'node:tls';
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from 'vitest';
import { clientUrl, ports } from '../../contracts/etcd/addresses.ts';
import { nextMembers } from '../../lambdas/model/members.ts';
import { EtcdClient } from '../../node-image/src/etcd/client.ts';
import { issueCredentials } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { etcdWitness, isWhole } from './support/cloud/etcd-truth.ts';
import { isAlive, processesOf } from './support/cloud/processes.ts';
import { recordsOf } from './support/cloud/record.ts';
import { until } from './support/cloud/until.ts';
import { calm } from './support/recovery-times/times.ts';
import { expectReissued, grantWithKey, type HeldLease } from './support/scenarios/leases.ts';
import { rootClient } from './support/scenarios/tenant-users.ts';

const tenantId = 'warm';
const patiently = { deadlineMs: 240_000, everyMs: 200 };
let cloud: TestCloud;
/** These clients do not even check the server's name, so only the missing quorum can stop them. */
let tls: ConnectionOptions;
let lock: HeldLease;
beforeAll(async () => {
  cloud = await testCloud();
  await cloud.create(tenantId, {});
  const { caBundle: ca, certificate: cert, privateKey: key } = await issueCredentials(cloud, tenantId);
  tls = { ca, cert, key, checkServerIdentity: () => undefined };
  lock = await grantWithKey(cloud, tenantId, 'lock');
  expect(await cloud.cliBelow('backup', 'create', tenantId, '--wait')).toMatchObject({ code: 0 });
}, 600_000);
afterEach(() => cloud.cloud.faults.clear());
afterAll(() => cloud?.dispose());

const put = (name) => ({ key: Buffer.from(name), value: Buffer.from('1') });

async function metricOf({ ip }, name): Promise<number> {
  const [response] = await once(get(`https://${ip}:${ports.metrics}/metrics`, tls), 'response');
  return Number(new RegExp(`^${name} (.*)$`, 'm').exec(await text(response))[1]);
}

/** Begins a restore whose seal waits for a member with a hung nanny. The two others run, and would be a quorum. */
async function beginHeldRestore() {
  const { faults, hurt } = cloud.cloud;
  const match = { service: 's3', operation: 'GetObject', resource: `${tenantId}/1/prepared/` };
  faults.add({ match, action: { type: 'deny' } });
  expect(await cloud.cli('restore', tenantId, '--to', 'newest', '--yes')).toMatchObject({ code: 0 });
  const next = async () => nextMembers(await recordsOf(cloud).read(tenantId));
  const [hung] = await until(
    'three new members',
    () => next().then((members) => members.filter(({ ip }) => ip).length === 3 && members),
    patiently,
  );
  await hurt.act({ do: 'hang-nanny', member: hung.name });
  faults.clear();
  const warm = await until(
    'two members to run',
    async () => {
      const loaded = (await next()).filter((member) => member.loaded);
      return loaded.length === 2 && loaded;
    },
    patiently,
  );
  return { hung, warm, pids: warm.map(({ name }) => processesOf(cloud.stateDir, name).etcd.pid) };
}

async function expectNoService(members): Promise<void> {
  await Promise.all(
    members.map(async (member) => {
      const client = new EtcdClient(clientUrl(member.ip), tls);
      onTestFinished(() => client.close());
      // That is six election timeouts.
      await expect(client.call('put', put('early'), 3_000)).rejects.toThrow();
      expect(await metricOf(member, 'etcd_debugging_mvcc_keys_total')).toBeGreaterThan(0);
      expect(await metricOf(member, 'etcd_server_leader_changes_seen_total')).toBe(0);
    }),
  );
}

test('the new members run without a leader, and a cancelled restore leaves the old cluster untouched', async () => {
  const before = await cloud.tenant(tenantId);
  const oldPids = () => before.members.map(({ name }) => processesOf(cloud.stateDir, name).etcd.pid);
  const pidsBefore = oldPids();
  const { warm, pids } = await beginHeldRestore();
  await expectNoService(warm);
  const client = await rootClient(cloud, tenantId);
  onTestFinished(() => client.close());
  const { header } = await client.call('put', put('meanwhile'));

  expect(await cloud.cli('cancel', tenantId)).toMatchObject({ code: 0 });
  await until('the new members to end', async () => !pids.some(isAlive), patiently);
  expect(await calm(cloud, tenantId, 300_000)).toMatchObject({ clusterId: before.clusterId });
  expect(oldPids()).toEqual(pidsBefore);
  expect((await client.call('leaseKeepAlive', { id: lock.id })).ttl).toBe('3600');
  const found = await client.call('range', { key: Buffer.from('a'), rangeEnd: Buffer.from('z') });
  expect(found.kvs.map(({ key }) => String(key))).toEqual(['lock', 'meanwhile']);
  expect(found.header.revision).toBe(header.revision);
}, 900_000);

test('the processes that ran before the seal become the new cluster, and the old holder loses its lock', async () => {
  const before = await cloud.tenant(tenantId);
  const { hung, warm, pids } = await beginHeldRestore();
  await expectNoService(warm);
  await cloud.cloud.hurt.act({ do: 'crash-nanny', member: hung.name });
  await until(
    'the new cluster',
    async () => ![null, before.clusterId].includes((await cloud.tenant(tenantId)).clusterId),
    patiently,
  );
  await calm(cloud, tenantId, 300_000);
  expect(warm.map(({ name }) => processesOf(cloud.stateDir, name).etcd.pid)).toEqual(pids);
  await expectReissued(cloud, tenantId, lock);

  // The data is where the next start of etcd looks for it.
  for (const { name } of warm) await cloud.cloud.hurt.act({ do: 'kill-member', member: name });
  await until('both to exit', async () => !pids.some(isAlive), patiently);
  // The tenant's document may not show the kill yet, so etcd itself is asked.
  const witness = await etcdWitness(cloud, tenantId);
  onTestFinished(() => witness.close());
  await until('all members to serve', async () => isWhole(await witness.look(), 3), patiently);
  const after = await calm(cloud, tenantId, 300_000);
  expect(after.members.map(({ name }) => name)).toEqual(expect.arrayContaining(warm.map(({ name }) => name)));
  const client = await rootClient(cloud, tenantId);
  onTestFinished(() => client.close());
  const { kvs } = await client.call('range', { key: Buffer.from('a'), rangeEnd: Buffer.from('z') });
  expect(kvs.map(({ key }) => String(key))).toEqual(['meanwhile']);
}, 900_000);
