import { beforeAll, describe, expect, test } from 'vitest';
import type { Operation } from '../../lambdas/model/operation.ts';
import type { TestCloud } from './support/cloud/cloud.ts';
import { isThorough } from './support/cloud/runtime.ts';
import { askAws } from './support/cloud/truth.ts';
import { until } from './support/cloud/until.ts';
import type { Load } from './support/load/load.ts';
import { slowClient } from './support/load/slow-client.ts';
import type { RecoveryTimes } from './support/recovery-times/times.ts';
import {
  expectHealedFirst,
  expectNoFailedNewMember,
  namesOf,
  operating,
  zonesOf,
} from './support/scenarios/operating.ts';
import { Stage } from './support/stage.ts';

const stage = new Stage();
const { tenantId } = stage;

let cloud: TestCloud;
let load: Load;
let times: RecoveryTimes<'scale'>;
const { change, command, waitsFor, lines, lose } = operating(() => cloud, tenantId);
beforeAll(async () => {
  cloud = await stage.enter();
  times = stage.times('scale');
  load = await stage.load();
});

describe('members', () => {
  const steps = [
    ['members 3 → 5', 5],
    ['members 5 → 3', 3],
    ['members 3 → 1', 1],
    ['members 1 → 5', 5],
    ['members 5 → 1', 1],
    ['members 1 → 3', 3],
  ] as const;
  test.each(isThorough ? steps : [steps[2], steps[5]])(
    '%s: no write fails, and the zones are even',
    async (scenario, members) => {
      const ask = () => change({ members });
      const { tenant, lap } = await times.operate({ load, scenario, ask });
      expect(lap.failures).toEqual([]);
      expect(tenant.members).toHaveLength(members);
      const spread = Object.values(zonesOf(tenant));
      expect(spread).toHaveLength(Math.min(members, 3));
      expect(Math.max(...spread) - Math.min(...spread)).toBeLessThanOrEqual(1);
    },
  );
});

test('the only member serves again if its etcd is killed after a resize and before the next write', async () => {
  const tenantId = 'idle';
  await cloud.create(tenantId, { members: 1, clientRefreshSeconds: 0 });
  await cloud.ended(await operating(() => cloud, tenantId).change({ size: 'medium' }));
  const before = await cloud.tenant(tenantId);
  await cloud.cloud.hurt.act({ do: 'kill-member', member: before.members[0]!.name });
  const put = () => cloud.cli('etcdctl', tenantId, '--', 'put', 'key', 'value');
  await until('a write to succeed', async () => (await put()).code === 0, { deadlineMs: 30_000 });
  // A recovery would have given the cluster a new id.
  expect((await cloud.tenant(tenantId)).clusterId).toBe(before.clusterId ?? 'a cluster id');
});

test.runIf(isThorough)(
  'a resize that is cancelled while Fargate has no capacity leaves the cluster unchanged',
  async ({ onTestFinished }) => {
    const tenantId = 'refused';
    const { change, command, lines } = operating(() => cloud, tenantId);
    const before = await cloud.create(tenantId);
    const aws = askAws(cloud);
    onTestFinished(async () => {
      aws.close();
      await cloud.cloud.hurt.act({ do: 'clear' });
    });
    for (const { zone } of before.members) await cloud.cloud.hurt.act({ do: 'hold-zone', zone });
    await change({ size: 'medium' });
    await until('a launch to be refused', async () =>
      (await lines()).some((line) => line.includes('Capacity is unavailable')),
    );
    const { operation } = await command('cancel', tenantId, '--wait');
    expect(operation.message).toMatch(/^Cancelled by .*; the cluster is unchanged$/);
    const after = await cloud.tenant(tenantId);
    expect([after.spec.size, namesOf(after)]).toEqual([before.spec.size, namesOf(before)]);
    expect((await aws.tasks('RUNNING', tenantId)).sort()).toEqual(
      before.members.map(({ taskArn }) => taskArn).sort(),
    );
    expect(await cloud.cli('etcdctl', tenantId, '--', 'put', 'key', 'value')).toMatchObject({ code: 0 });
  },
);

describe('three members', () => {
  test.runIf(isThorough)(
    'a replacement waits while automation is paused and continues when it is resumed',
    async () => {
      const before = await cloud.tenant(tenantId);
      const follower = before.members.find(({ isLeader }) => !isLeader)!;
      const pausing = await command('pause', tenantId, '--reason', 'a test');
      expect(pausing.tenant.paused).toMatchObject({ reason: 'a test' });
      const path = `/v1/tenants/${tenantId}/members/${follower.name}/replace`;
      const { operation } = await cloud.api.call<{ operation: Operation }>({
        method: 'POST',
        path,
        body: {},
      });
      await waitsFor(operation, /automation is paused .*: a test/);
      expect(namesOf(await cloud.tenant(tenantId))).toEqual(namesOf(before));
      const { tenant, lap } = await times.operate({
        load,
        scenario: 'a follower replaced by request',
        ask: async () => {
          await command('resume', tenantId);
          return operation;
        },
      });
      expect(lap.failures).toEqual([]);
      const left = namesOf(before).filter((name) => name !== follower.name);
      expect(namesOf(tenant)).toEqual(expect.arrayContaining(left));
      expect(namesOf(tenant)).not.toContain(follower.name);
      expect(zonesOf(tenant)).toEqual(zonesOf(before));
    },
  );

  test('the leader is replaced: leadership is handed over before it leaves', async () => {
    const before = await cloud.tenant(tenantId);
    const earlier = (await lines()).length;
    const leader = before.members.find(({ isLeader }) => isLeader)!;
    const { tenant, lap } = await times.operate({
      load,
      scenario: 'the leader replaced by request',
      ask: async () => (await command('replace', tenantId, leader.name)).operation,
    });
    expect(lap.failures).toEqual([]);
    expect(namesOf(tenant)).not.toContain(leader.name);
    expect(zonesOf(tenant)).toEqual(zonesOf(before));
    expect((await lines()).slice(earlier)).toContainEqual(
      expect.stringContaining(`Leadership transferred from ${leader.name}`),
    );
  });

  test.runIf(isThorough)('a resize that is cancelled midway is rolled back, and no write fails', async () => {
    const before = await cloud.tenant(tenantId);
    await load.lap();
    const resize = await change({ size: 'medium' });
    await until('a member of the new size', async () => {
      const { members } = await cloud.tenant(tenantId);
      return members.some(({ made }) => made?.size === 'medium');
    });
    const { operation } = await command('cancel', tenantId, '--wait');
    expect(operation).toMatchObject({ operationId: resize.operationId, state: 'failed' });
    expect(operation.message).toMatch(/^Cancelled by .*; the cluster is unchanged$/);
    const { spec, members } = await cloud.tenant(tenantId);
    expect(spec.size).toBe(before.spec.size);
    expect(members.map(({ made }) => made?.size)).toEqual(Array(3).fill(before.spec.size));
    expect((await load.lap()).failures).toEqual([]);
  });

  test.runIf(isThorough)(
    'a resize waits for the maintenance window and says until when; without a window it proceeds',
    async () => {
      const before = await cloud.tenant(tenantId);
      // Opens in about three days, whenever this runs.
      const day = new Date(Date.now() + 3 * 86_400_000).toUTCString().slice(0, 3).toLowerCase();
      await change({ maintenanceWindow: { days: [day], start: '03:30', minutes: 60 } });
      const wanted = { size: 'medium', storageGiB: 15, quotaMiB: 1024 };
      const resize = await change(wanted);
      const { message } = await waitsFor(resize, /the maintenance window opens at/);
      expect(message).toContain('T03:30:00.000Z');
      expect(namesOf(await cloud.tenant(tenantId))).toEqual(namesOf(before));

      const { tenant, lap } = await times.operate({
        load,
        scenario: 'size, storage and quota of 3 members, one lost with its disk meanwhile',
        ask: async () => {
          await change({ maintenanceWindow: null });
          return resize;
        },
        async meanwhile() {
          // One member has been replaced by now; the others have not.
          const lost = await until('the first member to have left', async () => {
            const { members } = await cloud.tenant(tenantId);
            const old = members.filter(({ name }) => namesOf(before).includes(name));
            return old.length === 2 && old.find(({ isLeader }) => !isLeader);
          });
          await lose(lost.name);
          victim = lost.name;
        },
      });
      expect(lap.failures).toEqual([]);
      expect(tenant.members.map(({ made }) => made)).toMatchObject(Array(3).fill(wanted));
      expect(namesOf(tenant).filter((name) => namesOf(before).includes(name))).toEqual([]);
      expect(zonesOf(tenant)).toEqual(zonesOf(before));
    },
  );

  let victim: string;
  test.runIf(isThorough)('a member lost midway was repaired first, then the resize continued', async () => {
    expectHealedFirst(await lines(), victim, /^Members requested/);
  });

  // Not in CI: it spends most of its time waiting for that minute.
  test.runIf(isThorough)(
    'a client that refreshes its member list every minute always knows one that serves, while all are replaced',
    async () => {
      const before = await cloud.tenant(tenantId);
      // Longer than three replacements take on a quick machine, so that they have to wait for the client.
      const clientRefreshSeconds = 60;
      await change({ clientRefreshSeconds });
      const client = await slowClient(cloud, tenantId, clientRefreshSeconds);
      try {
        await cloud.ended(await change({ size: 'large' }), 500_000);
      } finally {
        client.stop();
      }
      expect(await client.stranded).toEqual([]);
      expect(namesOf(await cloud.tenant(tenantId)).filter((name) => namesOf(before).includes(name))).toEqual(
        [],
      );
    },
    600_000,
  );

  test('no new member failed before it became a voter', async () => {
    expectNoFailedNewMember(await lines(), isThorough ? [victim] : []);
  });
});

stage.judgeLoad();
