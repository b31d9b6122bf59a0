import { beforeAll, expect, test } from 'vitest';
import type { StackTemplate } from '../../local/cloudformation/assembly.ts';
import { EtcdClient } from '../../node-image/src/etcd/client.ts';
import { issueCredentials } from './support/cloud/clients.ts';
import type { TestCloud } from './support/cloud/cloud.ts';
import { offered } from './support/cloud/offered.ts';
import { isThorough } from './support/cloud/runtime.ts';
import { until } from './support/cloud/until.ts';
import type { Load } from './support/load/load.ts';
import { calm, type RecoveryTimes } from './support/recovery-times/times.ts';
import { changingVersions, patientSpec } from './support/scenarios/changing-versions.ts';
import { expectHealedFirst, namesOf, operating, zonesOf } from './support/scenarios/operating.ts';
import { makeUsers, readWithEmptyRangeEnd } from './support/scenarios/tenant-users.ts';
import { Stage } from './support/stage.ts';

const stage = new Stage();
const { tenantId } = stage;

let cloud: TestCloud;
let load: Load;
let times: RecoveryTimes<'patch'>;
const { change, command, lines, lose } = operating(() => cloud, tenantId);
const { versions, oneOfTheRest } = changingVersions(() => cloud, tenantId);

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

/** Deploys the real task definition over that of `olderImage`. */
async function deployNewerImage(): Promise<void> {
  const { endpoints } = await cloud.tenant(tenantId);
  await cloud.restart({ edit: () => undefined });
  // Until a restarted member reports, the record still shows it as healthy.
  const { caBundle: ca, certificate: cert, privateKey: key } = await issueCredentials(cloud, tenantId);
  for (const url of endpoints) {
    const etcd = new EtcdClient(url, { ca, cert, key });
    await until(`${url} to serve`, () => etcd.call('range', { key: Buffer.from('k') }));
    etcd.close();
  }
}

beforeAll(async () => {
  cloud = await stage.enter({ version: '3.5', ...patientSpec }, isThorough ? { edit: olderImage } : {});
  if (isThorough) await deployNewerImage();
  times = stage.times('patch');
  load = await stage.load();
  await calm(cloud, tenantId);
});

test.runIf(isThorough)('the upgrade command replaces members that run an older image', async () => {
  const before = await cloud.tenant(tenantId);
  const ask = async () => (await command('upgrade', tenantId)).operation;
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
  const ask = async () => (await command('upgrade', tenantId)).operation;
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

stage.judgeLoad();

test.each(isThorough ? ['3.5', '3.6', '3.7'] : ['3.6'])(
  'on the newest etcd %s, a restricted user reads no other key through an empty range end',
  async (version) => {
    const name = `restricted-${version.at(-1)}`;
    await cloud.create(name, { version, members: 1 });
    await makeUsers(cloud, name);
    expect(await readWithEmptyRangeEnd(cloud, name)).toEqual(['k/z']);
  },
);
