import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import type { MemberDocument } from '../../lambdas/api-kit/tenant-document.ts';
import { EtcdClient } from '../../node-image/src/etcd/client.ts';
import { issueCredentials } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { recordsOf } from './support/cloud/record.ts';
import { isThorough } from './support/cloud/runtime.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { type Load, startLoad } from './support/load/load.ts';
import { namesOf, operating } from './support/scenarios/operating.ts';

const tenantId = 'limping';
const patiently = { deadlineMs: 150_000, everyMs: 500 };
let cloud: TestCloud;
let load: Load;
let slow: MemberDocument;
const { lines, command } = operating(() => cloud, tenantId);

beforeAll(async () => {
  cloud = await testCloud();
  await cloud.create(tenantId, { size: 'large', unreachableSeconds: 600 });
  // strace stops etcd at every system call, so a heavy load would make its processor slow too.
  load = await startLoad(cloud, tenantId, { perSecond: 10, hotKeys: 1, hotPauseMs: 500 });
  await load.goesOn();
});
afterEach(({ task }) => (task.result?.state === 'fail' ? printTimelines(cloud, [tenantId]) : undefined));
afterAll(async () => {
  await load?.stop().catch(() => {});
  await cloud?.dispose();
});

const said = (text: string) =>
  until(`"${text}"`, async () => (await lines()).find((line) => line.includes(text)), patiently);

async function answerOf({ clientUrl }): Promise<string> {
  const { caBundle: ca, certificate: cert, privateKey: key } = await issueCredentials(cloud, tenantId);
  const etcd = new EtcdClient(clientUrl, { ca, cert, key });
  return etcd
    .status(3_000)
    .then(() => 'ok', String)
    .finally(() => etcd.close());
}

const healthyWithout = (name: string) =>
  until(
    `three healthy members without ${name}`,
    async () => {
      const tenant = await cloud.tenant(tenantId);
      return !namesOf(tenant).includes(name) && tenant.members.filter(({ healthy }) => healthy).length === 3;
    },
    patiently,
  );

test('a leader with a slow disk loses its leadership and its clients, and the cause is named', async () => {
  slow = (await cloud.tenant(tenantId)).members.find(({ isLeader }) => isLeader);
  await cloud.cloud.hurt.act({ do: 'slow-disk', member: slow.name, ms: 250 });
  await said('Leadership moves to another member');
  const isSuccessor = ({ name, isLeader }) => isLeader && name !== slow.name;
  await until(
    'a new leader',
    async () => (await cloud.tenant(tenantId)).members.some(isSuccessor),
    patiently,
  );
  expect(await said('It is taken out of service')).toMatch(/its disk is slow \(a sync takes \d{3} ms on/);
  // The timeline has only changes of the status, which is false already if the member has just failed a readiness check.
  await until(
    'the condition to say that the member is out of service',
    async () => {
      const { conditions } = await cloud.tenant(tenantId);
      expect(conditions.find(({ type }) => type === 'AllMembersHealthy')).toMatchObject({
        status: 'False',
        message: `Out of service, but still voting: ${slow.name}.`,
      });
      return true;
    },
    patiently,
  );
  // A client tries the next address only after this error, which is also that of a stopped member.
  await until(
    'the member to vote again, and to refuse clients',
    async () => {
      const { healthy } = (await cloud.tenant(tenantId)).members.find(({ name }) => name === slow.name);
      return healthy && (await answerOf(slow)).includes('ECONNREFUSED');
    },
    patiently,
  );
  await said(`Removed DNS records: ${slow.name}`);
});

test('if a second member is killed meanwhile, writes resume without a recovery', async () => {
  const { name } = (await cloud.tenant(tenantId)).members.find(({ isLeader }) => isLeader);
  await cloud.cloud.hurt.act({ do: 'stop-task', member: name, hard: true });
  await load.goesOn(10, patiently.deadlineMs);
  await cloud.cloud.hurt.act({ do: 'heal' });
  await healthyWithout(name);
  expect((await recordsOf(cloud).read(tenantId)).incarnation.number).toBe(1);
});

test('the member accepts clients again when its disk has recovered', { timeout: 400_000 }, async () => {
  // It stays out of service for two minutes.
  await until('the repair to end', async () => (await cloud.tenant(tenantId)).remediation === null, {
    ...patiently,
    deadlineMs: 240_000,
  });
  await until('the member to answer', async () => (await answerOf(slow)) === 'ok', patiently);
});

test.runIf(isThorough)(
  'a member without its peer port sends its clients away, and is replaced on request',
  async () => {
    const { name } = (await cloud.tenant(tenantId)).members.find((member) => member.name !== slow.name);
    await cloud.cloud.hurt.act({ do: 'partition', member: name, port: 2380 });
    await said(`${name} sends its clients to the other members`);
    await command('replace', tenantId, name);
    await healthyWithout(name);
  },
);

test('no acknowledged write was lost', async () => {
  expect((await load.stop()).lost).toEqual([]);
});
