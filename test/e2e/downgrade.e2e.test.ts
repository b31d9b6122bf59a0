import { beforeAll, expect, test } from 'vitest';
import type { TestCloud } from './support/cloud/cloud.ts';
import { offered } from './support/cloud/offered.ts';
import { isThorough } from './support/cloud/runtime.ts';
import { until } from './support/cloud/until.ts';
import type { Load } from './support/load/load.ts';
import type { RecoveryTimes } from './support/recovery-times/times.ts';
import { changingVersions, patientSpec } from './support/scenarios/changing-versions.ts';
import { expectHealedFirst, namesOf, operating } from './support/scenarios/operating.ts';
import { Stage } from './support/stage.ts';

const stage = new Stage();
const { tenantId } = stage;

let cloud: TestCloud;
let load: Load;
let times: RecoveryTimes<'patch'>;
const { change, lines, lose } = operating(() => cloud, tenantId);
const { versions, oneOfTheRest } = changingVersions(() => cloud, tenantId);

beforeAll(async () => {
  cloud = await stage.enter({ version: isThorough ? '3.7' : '3.6', ...patientSpec });
  times = stage.times('patch');
  load = await stage.load();
});

const automation = (what: 'pause' | 'resume') =>
  cloud.api.call({
    method: 'POST',
    path: `/v1/tenants/${tenantId}/${what}`,
    ...(what === 'pause' && { body: {} }),
  });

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

stage.judgeLoad();
