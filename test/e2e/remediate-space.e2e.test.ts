import { setTimeout as sleep } from 'node:timers/promises';
import type { Etcd3 } from 'etcd3';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { type Etcdctl, etcd3Client, etcdctl } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { look } from './support/cloud/look.ts';
import { printTimelines, timelineOf } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { type Load, startLoad } from './support/load/load.ts';
import { expectNothingLost } from './support/load/nothing-lost.ts';
import { type RecoveryTimes, recoveryTimes } from './support/recovery-times/times.ts';

const full = 'full';
const loose = 'loose';
const KiB = 1024;
const quotaMiB = 16;

let cloud: TestCloud;
let times: RecoveryTimes<'remediate-space'>;
const ctls: Record<string, Etcdctl> = {};
const loads: Load[] = [];
beforeAll(async () => {
  cloud = await testCloud();
  times = recoveryTimes(cloud, 'remediate-space');
  await Promise.all([
    cloud.create(full, { quotaMiB }),
    cloud.create(loose, { maintenanceWindow: inThreeDays() }),
  ]);
  for (const tenantId of [full, loose]) ctls[tenantId] = await etcdctl(cloud, tenantId);
});
afterEach(({ task }) => {
  if (task.result?.state !== 'fail') return;
  return printTimelines(cloud, [full, loose]);
});
afterAll(async () => {
  for (const load of loads) await load.stop().catch(() => {});
  for (const ctl of Object.values(ctls)) ctl.dispose();
  await cloud?.dispose();
});

/** A window that is closed today. */
function inThreeDays() {
  const days = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];
  return { days: [days[(new Date().getUTCDay() + 3) % 7]!], start: '12:00', minutes: 30 };
}

async function compact(tenantId: string): Promise<void> {
  const status = await ctls[tenantId]!.run('endpoint', 'status', '-w', 'json');
  const revisions = [...status.matchAll(/"revision":(\d+)/g)].map(([, revision]) => Number(revision));
  await ctls[tenantId]!.run('compact', String(Math.max(...revisions)));
}

const sizesOf = async (tenantId: string): Promise<number[]> =>
  [...(await ctls[tenantId]!.run('endpoint', 'status', '-w', 'json')).matchAll(/"dbSize":(\d+)/g)].map(
    ([, size]) => Number(size),
  );

const lines = async (tenantId: string): Promise<string[]> =>
  (await timelineOf(cloud, tenantId)).map(({ message }) => message);

const loadOn = async (tenantId: string, perSecond: number): Promise<Load> => {
  const load = await startLoad(cloud, tenantId, { perSecond });
  loads.push(load);
  await load.goesOn();
  return load;
};

/** etcd refuses writes under NOSPACE, and says so: these failures are expected. */
const isOutOfSpace = (message: string): boolean => message.includes('database space exceeded');

describe('NOSPACE', () => {
  let load: Load;
  let client: Etcd3;
  beforeAll(async () => {
    load = await loadOn(full, 200);
    client = await etcd3Client(cloud, full);
  });
  afterAll(() => client?.close());

  test('is repaired while a client keeps writing: history compacted, members defragmented with the leader last, alarm disarmed', async () => {
    let [filling, refused] = [true, false];
    const value = Buffer.alloc(64 * KiB, 'x');
    const fill = async () => {
      for (let turn = 0; filling; turn += 1)
        await client
          .put(`big/${turn % 10}`)
          .value(value)
          .exec()
          .catch((error: unknown) => {
            refused ||= /database space exceeded/.test(String(error));
            return sleep(50);
          });
    };
    let filled: Promise<void> | undefined;
    try {
      await times.measure({
        load,
        scenario: 'NOSPACE under a client that keeps writing: writable again',
        settings: `quota ${quotaMiB} MiB, the time to fill it included`,
        // Reads work under NOSPACE too, so this waits for writes.
        hurt: async () => {
          filled = fill();
          await until('etcd to refuse a write', () => refused, { everyMs: 20 });
          await load.goesOn(200, 120_000);
          filling = false;
        },
        detects: ({ message }) => message.startsWith('Repair begins'),
      });
    } finally {
      filling = false;
      await filled;
    }
    expect(await ctls[full]!.run('alarm', 'list')).toBe('');
    expect((await cloud.tenant(full)).spec.quotaMiB).toBe(quotaMiB);
    for (const size of await sizesOf(full)) expect(size).toBeLessThanOrEqual(0.8 * quotaMiB * KiB * KiB);
    const said = (await lines(full)).join('\n');
    expect(said).toMatch(/History compacted to revision \d+/);
    // In each round the member that led before is defragmented last.
    const [, from] = /Leadership transferred from (\w+)/.exec(said)!;
    expect(said).toMatch(
      new RegExp(`Leadership transferred from ${from} [^]*Database of ${from} defragmented`),
    );
    expect(said).toMatch(/Alarms disarmed: \d+\..*Ready is True/s);
    // This also ends the load, which would compete with the next case for the CPU.
    await expectNothingLost(load, isOutOfSpace);
  });
});

test('fragmentation waits for the maintenance window, then members are defragmented one at a time, the leader last', async () => {
  const load = await loadOn(loose, 50);
  const client = await etcd3Client(cloud, loose);
  const value = Buffer.alloc(1000 * KiB, 'z');
  for (let key = 0; key < 140; key += 1) await client.put(`big/${key}`).value(value);
  await client.delete().prefix('big/');
  client.close();
  await compact(loose);
  for (const size of await sizesOf(loose)) expect(size).toBeGreaterThan(120e6);
  await look(cloud, loose);
  await load.goesOn();
  expect((await cloud.tenant(loose)).remediation).toBeNull();
  // The large writes can stall the leader, and a member is shown as the leader only while it is ready.
  const { name: leader } = await until('the leader to be ready', async () =>
    (await cloud.tenant(loose)).members.find(({ isLeader }) => isLeader),
  );

  await times.measure({
    load,
    scenario: 'fragmentation in the maintenance window: defragmented one by one',
    settings: '140 MB',
    hurt: async () => {
      await cloud.api.call({
        method: 'PATCH',
        path: `/v1/tenants/${loose}`,
        body: { spec: { maintenanceWindow: null } },
      });
      await look(cloud, loose);
      await until('all databases to be small', async () => Math.max(...(await sizesOf(loose))) < 40e6);
    },
    detects: ({ message }) => message.startsWith('Repair begins'),
  });
  const order = (await lines(loose)).flatMap(
    (line) => /^Database of (\w+) defragmented/.exec(line)?.[1] ?? [],
  );
  expect(order).toHaveLength(3);
  expect(order.at(-1)).toBe(leader);
  expect((await load.lap()).failures).toEqual([]);
});

test('nothing that was acknowledged is lost, and every answer was linearizable', async () => {
  await times.finish();
  for (const load of loads) await expectNothingLost(load, isOutOfSpace);
});
