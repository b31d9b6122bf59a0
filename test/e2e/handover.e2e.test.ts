import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from 'vitest';
import { ulidOf } from '../../contracts/lib/ulid.ts';
import type { MemberDocument } from '../../lambdas/api-kit/tenant-document.ts';
import type { Operation } from '../../lambdas/model/operation.ts';
import { EtcdClient } from '../../node-image/src/etcd/client.ts';
import { issueCredentials } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { look } from './support/cloud/look.ts';
import { recordsOf } from './support/cloud/record.ts';
import { printTimelines, timelineOf } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { calm } from './support/recovery-times/times.ts';
import { clientsInOutage } from './support/scenarios/clients-in-outage.ts';

let cloud: TestCloud;
beforeAll(async () => {
  cloud = await testCloud();
});
afterEach(() => cloud.cloud.hurt.act({ do: 'heal' }));
afterAll(async () => {
  if (cloud) await printTimelines(cloud, ['unseen', 'stale', 'unproven', 'restored', 'sole', 'survivor']);
  await cloud?.dispose();
});

async function chaos(...args: string[]): Promise<void> {
  expect(await cloud.cliBelow('chaos', ...args)).toMatchObject({ code: 0 });
}

const said = (tenantId: string, text: string) =>
  until(
    `the timeline to say "${text}"`,
    async () => (await timelineOf(cloud, tenantId)).some(({ message }) => message.includes(text)),
    { deadlineMs: 300_000, everyMs: 500 },
  );

/** Writes through one member, and checks later that the tenant has every write that was acknowledged. */
async function ledgerOf(tenantId: string, member: MemberDocument) {
  const { caBundle: ca, certificate: cert, privateKey: key } = await issueCredentials(cloud, tenantId);
  const clientOf = ({ clientUrl }: MemberDocument): EtcdClient => {
    const client = new EtcdClient(clientUrl!, { ca, cert, key });
    onTestFinished(() => client.close());
    return client;
  };
  const writer = clientOf(member);
  const acknowledged: string[] = [];
  let sent = 0;
  return {
    acknowledged,
    async write(): Promise<void> {
      const name = `k${sent++}`;
      await writer.call('put', { key: Buffer.from(name), value: Buffer.from('1') }, 2_000).then(
        () => acknowledged.push(name),
        () => undefined,
      );
    },
    async expectAllThere(): Promise<void> {
      const { members } = await calm(cloud, tenantId, 300_000);
      const range = { key: Buffer.from('k'), rangeEnd: Buffer.from('l') };
      const { kvs } = await clientOf(members[0]!).call('range', range, 5_000);
      expect(kvs.map((each) => String(each.key))).toEqual(expect.arrayContaining(acknowledged));
    },
  };
}

test('a majority that serves unseen is stopped after an approval, and its last writes are recovered', async () => {
  const tenantId = 'unseen';
  const { members } = await cloud.create(tenantId, { quorumLossConfirmSeconds: 10 });
  const [alone, ...serving] = members.toSorted((a, b) => Number(a.isLeader) - Number(b.isLeader));
  const ledger = await ledgerOf(tenantId, serving[1]!);
  for (const { zone } of serving)
    await chaos('partition', '--zone', zone, '--from', 'control-plane', '--direction', 'in');
  await chaos('partition', alone!.name, '--from', 'peers');
  const question = await until('a question', async () => (await cloud.tenant(tenantId)).question ?? false, {
    deadlineMs: 300_000,
  });
  expect(question.revision).toBeNull();
  await ledger.write();

  let isFenced = false;
  const writing = until('the fence', () => ledger.write().then(() => isFenced), {
    deadlineMs: 360_000,
    everyMs: 50,
  });
  expect(await cloud.cli('approve', tenantId, '--question', question.id)).toMatchObject({ code: 0 });
  const atApproval = ledger.acknowledged.length;
  await said(tenantId, 'The old cluster is fenced').finally(() => {
    isFenced = true;
  });
  await writing;
  await chaos('heal');
  expect(ledger.acknowledged.length).toBeGreaterThan(atApproval);
  await ledger.expectAllThere();
}, 900_000);

test('a hibernation keeps the writes that followed an election while it was waiting', async () => {
  const tenantId = 'stale';
  const { members } = await cloud.create(tenantId, { unreachableSeconds: 120 });
  const [other, , leader] = members.toSorted((a, b) => Number(a.isLeader) - Number(b.isLeader));
  const ledger = await ledgerOf(tenantId, other!);
  const ask = (what: string) =>
    cloud.api.call<{ operation: Operation }>({ method: 'POST', path: `/v1/tenants/${tenantId}/${what}` });
  await chaos('throttle', '--service', 'servicediscovery', '--operation', 'DeregisterInstance');
  const { operation } = await ask('hibernate');
  await said(tenantId, `the leader ${leader!.name} will take the last snapshot`);
  await chaos('partition', leader!.name, '--from', 'peers');
  await until('50 writes', () => ledger.write().then(() => ledger.acknowledged.length >= 50), {
    everyMs: 10,
  });
  await chaos('clear');
  await cloud.ended(operation);
  expect(await cloud.tenant(tenantId)).toMatchObject({ phase: 'hibernated' });
  await cloud.ended((await ask('wake')).operation);
  await ledger.expectAllThere();
}, 600_000);

test('a recovery starts with the settings that have run, if etcd cannot start with those of an open resize', async () => {
  const tenantId = 'unproven';
  const before = await cloud.create(tenantId, { members: 1 });
  const [member] = before.members;
  const ledger = await ledgerOf(tenantId, member!);
  await until('20 writes', () => ledger.write().then(() => ledger.acknowledged.length >= 20), {
    everyMs: 10,
  });
  // The API refuses such a CA, but a record of an earlier release can have one.
  const unreadable = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n';
  const records = recordsOf(cloud);
  await records.change(tenantId, (record) => ({
    ...record,
    generation: record.generation + 1,
    spec: { ...record.spec, clientCas: [unreadable] },
    operation: {
      operationId: ulidOf(Date.now(), tenantId),
      kind: 'resize',
      since: new Date().toISOString(),
      before: { clientCas: [] },
    },
  }));
  await look(cloud, tenantId);
  await until(
    'a new member to fail',
    async () => (await records.read(tenantId)).membership?.startFailure ?? false,
    {
      deadlineMs: 120_000,
    },
  );
  await chaos('stop-task', member!.name, '--hard');
  await until(
    'a new cluster to serve',
    async () => {
      const { clusterId, members } = await cloud.tenant(tenantId);
      return ![null, before.clusterId].includes(clusterId) && members.some(({ healthy }) => healthy);
    },
    { deadlineMs: 240_000, everyMs: 500 },
  );
  const { stdout } = await until('the keys to be read', async () => {
    const result = await cloud.cli('etcdctl', tenantId, '--', 'get', 'k', '--prefix', '--keys-only');
    return result.code === 0 && result;
  });
  expect(stdout.split('\n')).toEqual(expect.arrayContaining(ledger.acknowledged));
}, 600_000);

test('Go clients with the default backoff write within 10 s of the end of a long outage', async () => {
  const [restored, sole, survivor] = await Promise.all([
    clientsInOutage(cloud, 'restored', {}),
    clientsInOutage(cloud, 'sole', { members: 1 }),
    clientsInOutage(cloud, 'survivor', { recovery: 'auto' }),
  ]);
  const { faults, hurt } = cloud.cloud;
  onTestFinished(() => faults.clear());
  expect(await cloud.cliBelow('backup', 'create', 'restored', '--wait')).toMatchObject({ code: 0 });

  // The restored cluster gets no DNS records, and the recoveries get no new member and no worker.
  await chaos('throttle', '--service', 'servicediscovery', '--operation', 'RegisterInstance');
  expect(await cloud.cli('restore', 'restored', '--to', 'newest', '--yes')).toMatchObject({ code: 0 });
  await said('restored', 'The old cluster is fenced');
  faults.add({ match: { service: 'execute-api', operation: 'POST /join' }, action: { type: 'deny' } });
  await hurt.act({ do: 'stop-task', member: sole.members[0]!.name, hard: false });
  const lost = survivor.members.toSorted((a, b) => Number(a.isLeader) - Number(b.isLeader)).slice(1);
  await Promise.all(lost.map(({ name }) => hurt.act({ do: 'stop-task', member: name, hard: true })));

  const outages = [restored, sole, survivor];
  // Each write waits 5 s. By then gRPC would wait about 27 s between attempts, and 43 s after the next.
  await Promise.all(outages.map((outage) => outage.failWrites(9)));
  const returning = Promise.all(outages.map((outage) => outage.returnOfClients()));
  faults.clear();
  await chaos('clear');
  const returns = await returning;
  console.log(JSON.stringify(returns));
  for (const { tenantId, lateMs } of returns) expect.soft(Math.max(...lateMs), tenantId).toBeLessThan(10_000);
  await Promise.all(outages.map((outage) => outage.oldTasksEnd()));
}, 900_000);
