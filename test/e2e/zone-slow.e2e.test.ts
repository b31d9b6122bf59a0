import { randomBytes } from 'node:crypto';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { etcd3Client } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { recordsOf } from './support/cloud/record.ts';
import { printTimelines, timelineOf } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { type Load, startLoad } from './support/load/load.ts';

/** Three are the fewest that make a storm. */
const tenants = ['acme', 'birch', 'cedar'];
const dataMiB = 48;
const patiently = { deadlineMs: 240_000, everyMs: 2_000 };

let cloud: TestCloud;
let zone: string;
const loads: Load[] = [];

beforeAll(async () => {
  cloud = await testCloud();
  for (const tenantId of tenants) {
    await cloud.create(tenantId, { size: 'large' });
    const client = await etcd3Client(cloud, tenantId);
    for (let key = 0; key < 2 * dataMiB; key++) await client.put(`data/${key}`).value(randomBytes(2 ** 19));
    client.close();
    loads.push(await startLoad(cloud, tenantId, { perSecond: 5, hotKeys: 1, hotPauseMs: 1_000 }));
  }
  zone = (await cloud.tenant('acme')).members.find(({ isLeader }) => isLeader).zone;
});
afterEach(({ task }) => (task.result?.state === 'fail' ? printTimelines(cloud, tenants) : undefined));
afterAll(async () => {
  await Promise.allSettled(loads.map((load) => load.stop()));
  await cloud?.dispose();
});

async function membersInZone() {
  const all = await Promise.all(tenants.map((tenantId) => cloud.tenant(tenantId)));
  return all.flatMap(({ members }) => members).filter((member) => member.zone === zone);
}

test('leadership leaves a slow zone, and no replacement is launched into it', {
  timeout: 300_000,
}, async () => {
  const slow = (await membersInZone()).map(({ name }) => name);
  await Promise.all(slow.map((member) => cloud.cloud.hurt.act({ do: 'slow-disk', member, ms: 250 })));
  for (const tenantId of tenants) {
    const isHeld = async () => (await timelineOf(cloud, tenantId)).some(({ rule }) => rule === 'S8');
    await until(`the storm to hold the repair of ${tenantId}`, isHeld, patiently);
  }
  expect(await membersInZone()).toMatchObject(slow.map((name) => ({ name, isLeader: false })));
  await Promise.all(loads.map((load) => load.goesOn(10)));
});

test('when that zone fails, every tenant keeps taking writes without a recovery', async () => {
  await cloud.cloud.hurt.act({ do: 'cut-zone', zone });
  await Promise.all(loads.map((load) => load.goesOn(100, 60_000)));
  for (const tenantId of tenants) expect((await recordsOf(cloud).read(tenantId)).incarnation.number).toBe(1);
});

test('an evacuation restores redundancy, and no acknowledged write is lost', {
  timeout: 300_000,
}, async () => {
  expect((await cloud.cli('zone', 'evacuate', zone, '--yes')).code).toBe(0);
  const servesElsewhere = (member) => member.healthy && member.role === 'voting' && member.zone !== zone;
  for (const load of loads) {
    const isRedundant = async () =>
      (await cloud.tenant(load.tenantId)).members.filter(servesElsewhere).length === 3;
    await until(`three members of ${load.tenantId} outside ${zone}`, isRedundant, patiently);
    const { acknowledged, longestGapMs, lost } = await load.stop();
    console.log(`${load.tenantId}: ${acknowledged} writes acknowledged, longest gap ${longestGapMs} ms`);
    expect(lost).toEqual([]);
  }
});
