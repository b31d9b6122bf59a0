import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import type { StackTemplate } from '../../local/cloudformation/assembly.ts';
import { EtcdClient } from '../../node-image/src/etcd/client.ts';
import { issueCredentials } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { offered } from './support/cloud/offered.ts';
import { isThorough } from './support/cloud/runtime.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { type Load, startLoad } from './support/load/load.ts';
import { expectNothingLost } from './support/load/nothing-lost.ts';
import { calm, type RecoveryTimes, recoveryTimes } from './support/recovery-times/times.ts';
import { expectHealedFirst, namesOf, operating, zonesOf } from './support/scenarios/operating.ts';
import { makeUsers, readWithEmptyRangeEnd } from './support/scenarios/tenant-users.ts';

const tenantId = 'patched';
/** With 60 s, a member that cannot be reached for a moment is not replaced, which would disturb this suite. */
const spec = { version: '3.5', unreachableSeconds: 60 };

let cloud: TestCloud;
let load: Load;
let times: RecoveryTimes<'patch'>;
const { change, command, lines, lose } = operating(() => cloud, tenantId);

/** Changes the initially deployed task definition, so that ECS treats it as belonging to an older image. */
function olderImage({ template }: StackTemplate): void {
  for (const resource of Object.values<{ Type: string; Properties: TaskDefinition }>(template.Resources)) {
    if (resource.Type !== 'AWS::ECS::TaskDefinition') continue;
    for (const container of resource.Properties.ContainerDefinitions) {
      container.Environment = [...(container.Environment ?? []), { Name: 'IMAGE_OF', Value: 'last month' }];
    }
  }
}
interface TaskDefinition {
  readonly ContainerDefinitions: { Environment?: { Name: string; Value: unknown }[] }[];
}

beforeAll(async () => {
  cloud = await testCloud({ edit: olderImage });
  times = recoveryTimes(cloud, 'patch');
  const { endpoints } = await cloud.create(tenantId, spec);
  await cloud.restart({ edit: () => undefined });
  // Until a restarted member reports, the record still shows it as healthy.
  const { caBundle: ca, certificate: cert, privateKey: key } = await issueCredentials(cloud, tenantId);
  for (const url of endpoints) {
    const etcd = new EtcdClient(url, { ca, cert, key });
    await until(`${url} to serve`, () => etcd.call('range', { key: Buffer.from('k') }));
    etcd.close();
  }
  load = await startLoad(cloud, tenantId);
  await calm(cloud, tenantId);
});
afterEach(({ task }) => {
  if (task.result?.state === 'fail') return printTimelines(cloud, [tenantId]);
});
afterAll(async () => {
  await load?.stop().catch(() => {});
  await cloud?.dispose();
});

const versions = async (): Promise<(string | null)[]> =>
  (await cloud.tenant(tenantId)).members.map(({ version }) => version);

const automation = (what: 'pause' | 'resume') =>
  cloud.api.call({
    method: 'POST',
    path: `/v1/tenants/${tenantId}/${what}`,
    ...(what === 'pause' && { body: {} }),
  });

/** Waits until `changed` members have been changed to `version`. @returns a follower that has not */
const oneOfTheRest = (version: string, changed: number) =>
  until(`${changed} members to run ${version}`, async () => {
    const { members } = await cloud.tenant(tenantId);
    const rest = members.filter(({ made }) => made?.version !== version);
    return members.length - rest.length === changed && rest.find(({ isLeader }) => !isLeader);
  });

test.runIf(isThorough)('the upgrade command replaces members that run an older image', async () => {
  const before = await cloud.tenant(tenantId);
  const ask = async () => (await command('patch', tenantId)).operation;
  const { tenant, lap } = await times.operate({ load, scenario: 'image', ask });
  expect(lap.failures).toEqual([]);
  expect(namesOf(tenant).filter((name) => namesOf(before).includes(name))).toEqual([]);
  const images = (members: typeof before.members) => new Set(members.map(({ made }) => made?.taskDefinition));
  expect(images(tenant.members).size).toBe(1);
  expect(images(tenant.members)).not.toEqual(images(before.members));
  expect(zonesOf(tenant)).toEqual(zonesOf(before));
});

test('known bad releases and upgrades that skip a minor are refused, and nothing is changed', async () => {
  for (const version of ['3.4.23', '3.5.2', '3.7'])
    await expect(change({ version })).rejects.toThrow(/3\.\d/);
  expect((await cloud.tenant(tenantId)).operation).toBeNull();
});

test('3.5 → 3.6 by surge', async () => {
  const [version] = (await offered(cloud, '3.6')).slice(-1);
  const { lap } = await times.operate({ load, scenario: '3.5 → 3.6', ask: () => change({ version }) });
  expect(lap.failures).toEqual([]);
  expect(await versions()).toEqual([version, version, version]);
});

test.runIf(isThorough)('within a minor by surge', async () => {
  const [newest, older] = await offered(cloud, '3.6');
  expect(older, 'two versions of 3.6 to be at hand').toBeDefined();
  const ask = async () => (await command('patch', tenantId)).operation;
  const { lap } = await times.operate({ load, scenario: 'within 3.6', ask });
  expect(lap.failures).toEqual([]);
  expect(await versions()).toEqual([newest, newest, newest]);
});

test.runIf(isThorough)('a minor upgrade is refused while a member is not healthy', async () => {
  const { members } = await cloud.tenant(tenantId);
  const member = members.find(({ isLeader }) => !isLeader)!.name;
  await cloud.cloud.hurt.act({ do: 'pause', member });
  const healthy = async () => {
    const tenant = await cloud.tenant(tenantId);
    return tenant.members.find(({ name }) => name === member)?.healthy;
  };
  await until(`${member} to be missed`, async () => (await healthy()) === false);
  await expect(change({ version: '3.7' })).rejects.toThrow(/needs every member healthy/);
  await cloud.cloud.hurt.act({ do: 'heal', member });
  await until(`${member} to be back`, healthy);
  await calm(cloud, tenantId);
});

test.runIf(isThorough)(
  '3.6 → 3.7 by surge, a member lost meanwhile: the member is replaced first, then the upgrade continues',
  async () => {
    const [version] = await offered(cloud, '3.7');
    let victim = '';
    const { lap } = await times.operate({
      load,
      scenario: '3.6 → 3.7, a member lost with its disk meanwhile',
      ask: () => change({ version }),
      async meanwhile() {
        victim = (await oneOfTheRest(version!, 1)).name;
        await lose(victim);
      },
    });
    expect(lap.failures).toEqual([]);
    expect(await versions()).toEqual([version, version, version]);
    expectHealedFirst(await lines(), victim, /^Members requested/);
  },
);

test.runIf(isThorough)(
  '3.7 → 3.6 in place, a member lost meanwhile: the downgrade is cancelled until the member is replaced',
  async () => {
    const [version] = await offered(cloud, '3.6');
    let victim = '';
    // A swap takes under 2 s, so the pause could come after the last one. The patch function asks ECS before each swap.
    const { faults } = cloud.cloud;
    faults.add({
      match: { function: 'patch', operation: 'DescribeTasks' },
      action: { type: 'delay', ms: 3_000 },
    });
    const { lap } = await times.operate({
      load,
      scenario: '3.7 → 3.6, a member lost with its disk meanwhile',
      ask: () => change({ version }),
      async meanwhile() {
        await oneOfTheRest(version!, 1);
        // Between two swaps: while one member is swapped, the loss of another one would leave no quorum.
        await automation('pause');
        faults.clear();
        const between = await until('no member to be swapped', async () => {
          const { members, operation } = await cloud.tenant(tenantId);
          const still = /paused/i.test(operation?.message ?? '') && members.every(({ healthy }) => healthy);
          // Takes a follower, whichever version it runs: the leader is swapped last, so one swap is still to come.
          return still && members.find(({ isLeader }) => !isLeader);
        });
        victim = between.name;
        await lose(victim);
        await automation('resume');
      },
    });
    expect(lap.failures).toEqual([]);
    expect(await versions()).toEqual([version, version, version]);
    const told = await lines();
    expectHealedFirst(told, victim, /runs etcd .* on the same disk/);
    // No member can join while a downgrade is enabled. So it is cancelled before, and enabled again when all members are
    // there. That is unnecessary if a second member was swapped by then: the cluster's version cannot rise, and the new
    // member starts with the older version.
    const last = (what: RegExp) => told.findLastIndex((line) => what.test(line));
    const [cancelled, joined] = [last(/^Downgrade to 3\.6\.\d+: cancel/), last(/was added as a learner/)];
    expect(cancelled).toBeGreaterThan(-1);
    expect(joined).toBeGreaterThan(cancelled);
    const newcomer = told[joined]!.split(' ')[0]!;
    const swapped = told.some((line) => line.startsWith(`${newcomer} runs etcd`));
    expect(last(/^Downgrade to 3\.6\.\d+: enable/) > last(/ was promoted to voter\.$/)).toBe(swapped);
  },
);

test('3.6 → 3.5 in place: same members, same disks', async () => {
  const before = await cloud.tenant(tenantId);
  const [version] = await offered(cloud, '3.5');
  const { tenant, lap } = await times.operate({
    load,
    scenario: '3.6 → 3.5',
    ask: () => change({ version }),
  });
  expect(lap.failures).toEqual([]);
  expect(await versions()).toEqual([version, version, version]);
  expect(namesOf(tenant)).toEqual(namesOf(before));
  expect(tenant.members.map(({ taskArn }) => taskArn)).toEqual(before.members.map(({ taskArn }) => taskArn));
});

test('no acknowledged write was lost, and every read was linearizable', () => expectNothingLost(load));

test('the recovery times are saved', () => times.finish());

test.each(isThorough ? ['3.5', '3.6', '3.7'] : ['3.6'])(
  'on the newest etcd %s, a restricted user reads no other key through an empty range end',
  async (version) => {
    const name = `restricted-${version.at(-1)}`;
    await cloud.create(name, { version, members: 1 });
    await makeUsers(cloud, name);
    expect(await readWithEmptyRangeEnd(cloud, name)).toEqual(['k/z']);
  },
);
