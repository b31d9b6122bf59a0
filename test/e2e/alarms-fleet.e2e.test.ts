import { PurgeQueueCommand } from '@aws-sdk/client-sqs';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { alarmName } from '../../contracts/api/monitoring/alarm-names.ts';
import type { Rollout } from '../../lambdas/features/5-oversight/fleet/rollout.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { createOnOlder, offered } from './support/cloud/offered.ts';
import { onQueue } from './support/cloud/queue.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { calm } from './support/recovery-times/times.ts';
import {
  type Alarming,
  alarming,
  deployment,
  type Fault,
  keepLooking,
} from './support/scenarios/alarming.ts';
import { follow } from './support/scenarios/follow.ts';
import { runbook } from './support/scenarios/runbook.ts';

/**
 * Each control plane alarm is triggered by the fault in its runbook and cleared by the runbook's remedy, and each fault
 * pages exactly once. Alarm periods, sweep rounds and message ages run faster than on AWS.
 */
const [usualSpeed, fastSpeed] = [20, 40];
const timeout = 10 * 60_000;
const acme = 'acme';
const tenants = [acme, 'birch', 'cedar'];

let cloud: TestCloud;
let stopLooking: () => Promise<void>;
const alarms: Alarming = alarming(() => cloud);
beforeAll(async () => {
  cloud = await testCloud({ context: { pageAfterMinutes: 20 } });
  const [, version = ''] = await offered(cloud, '3.6');
  await Promise.all(tenants.map((tenantId) => createOnOlder(cloud, tenantId, { version }, 300_000)));
  stopLooking = keepLooking(() => cloud, tenants, 4_000);
  cloud.cloud.alarms.speed = usualSpeed;
  retryMessagesAfter(20);
  await allOk();
}, 1_200_000);
afterEach(({ task }) => {
  if (task.result?.state !== 'fail') return;
  alarms.print();
  return printTimelines(cloud, tenants);
});
afterAll(async () => {
  await stopLooking?.();
  await cloud?.dispose();
});

/** A failed message comes back after six real minutes by default, which counts as hours of waiting here. */
function retryMessagesAfter(retryAfterSeconds: number): void {
  cloud.cloud.faults.messages = { duplicate: false, delaySeconds: 0, retryAfterSeconds };
}

const allOk = () =>
  until(
    'all alarms to be OK',
    () => {
      const all = cloud.cloud.alarms.all();
      const not = all
        .filter(({ state }) => state !== 'OK')
        .map(({ alarm, state }) => `${alarm.AlarmName} ${state}`);
      if (not.length > 0) throw new Error(not.join(', '));
      // Each tenant has ten metric alarms and two composite ones.
      return (
        all.filter(({ alarm }) => alarm.AlarmName.startsWith(`${deployment}/`)).length === 12 * tenants.length
      );
    },
    { deadlineMs: 600_000, everyMs: 1_000 },
  );

/**
 * Runs one fault. All alarms are OK before and after, and there is one page, whatever else the fault triggers. Only
 * the critical alarms notify separately, so that another alarm cannot hide them.
 */
async function drive(name: string, by: Partial<Fault> = {}): Promise<void> {
  await allOk();
  alarms.count();
  const turned = by.alarms ?? [`${deployment}-c1-${name}`];
  const page = by.page ?? `${deployment}-c1-control-plane`;
  await alarms.drive({ runbook: name, meant: {}, ...by, alarms: turned, page });
  await allOk();
  const separate = turned.filter((alarm) => alarm.endsWith('-sweep-silent'));
  if (turned.some((alarm) => /-(blocked|unreadable-records)$/.test(alarm)))
    separate.push(`${deployment}-c1-data-at-risk`);
  expect(alarms.paged().sort()).toEqual([page, ...separate].sort());
}

/** Starts a period of the alarms and lets it pass in real time, so that the failures that follow fall into it. */
async function beginPeriod(minutes: number): Promise<void> {
  const { alarms: watch } = cloud.cloud;
  const period = () => Math.floor(watch.clock() / (minutes * 60_000));
  const before = period();
  await until(`a period of ${minutes} minutes to begin`, () => period() > before, { everyMs: 20 });
  watch.speed = 1;
}
const hurry = async () => {
  cloud.cloud.alarms.speed = fastSpeed;
};

const anyMember = async () => (await calm(cloud, acme, 300_000)).members.find(({ isLeader }) => !isLeader)!;
const fleet = async (): Promise<Rollout> =>
  JSON.parse((await cloud.cliBelow('fleet', 'status', '--json')).stdout).rollout;

describe('alarms with a page of their own', { timeout }, () => {
  test('fleet patch stopped: an upgraded tenant is unhealthy', async () => {
    // Alarms run slowly in this test, so that the member is back before its tenant pages.
    cloud.cloud.alarms.speed = 10;
    await allOk();
    alarms.count();
    const { fault, see, back } = runbook('fleet-patch-stopped');
    const page = `${deployment}-fleet-patch-stopped`;
    await follow(cloud, fault.slice(0, 1), {});
    await until('the canary to be patched and watched', async () => (await fleet()).bakingSince, {
      deadlineMs: 300_000,
    });
    const member = await anyMember();
    await follow(cloud, fault.slice(1, 2), { '<follower>': member.name });
    await until('the fleet patch to stop', async () => (await fleet()).state === 'stopped', {
      everyMs: 1_000,
    });
    await follow(cloud, fault.slice(2), { '<follower>': member.name });
    await alarms.becomes(page, 'ALARM');
    await follow(cloud, see, {});
    await calm(cloud, acme, 300_000);
    await follow(cloud, back, {});
    await alarms.becomes(page, 'OK');
    expect((await fleet()).state).toBe('running');
    await cloud.cliBelow('fleet', 'stop');
    await allOk();
    expect(alarms.paged()).toEqual([page]);
    cloud.cloud.alarms.speed = usualSpeed;
  });

  test('storm stop: each tenant loses a member in another zone; none of them pages, then or afterwards', async () => {
    const views = await Promise.all(tenants.map((tenantId) => calm(cloud, tenantId, 300_000)));
    const zones = views[0]!.members.map(({ zone }) => zone);
    const [first, second, third] = views.map(
      ({ members }, n) => members.find(({ zone }) => zone === zones[n])!.name,
    );
    await drive('storm-stop', {
      page: `${deployment}-c1-storm-stop`,
      meant: { '<member>': first!, '<second member>': second!, '<third member>': third! },
      meanwhile: async () => {
        for (const tenantId of tenants)
          await alarms.becomes(alarmName(deployment, tenantId, 'quorum-at-risk'), 'ALARM');
      },
      backBy: () => Promise.all(tenants.map((tenantId) => calm(cloud, tenantId, 300_000))),
    });
  });

  test('zone outage: the members of one zone are cut off; the zone pages, and neither the storm nor a tenant', async () => {
    const [first] = (await calm(cloud, acme, 300_000)).members;
    const page = `${deployment}-zone-outage`;
    await drive('zone-outage', {
      page,
      alarms: [page],
      meant: { '<zone>': first!.zone },
      meanwhile: async () => {
        for (const tenantId of tenants)
          await alarms.becomes(alarmName(deployment, tenantId, 'quorum-at-risk'), 'ALARM');
      },
      backBy: () => Promise.all(tenants.map((tenantId) => calm(cloud, tenantId, 300_000))),
    });
  });
});

describe('the control plane', { timeout }, () => {
  beforeAll(hurry);

  test('sweep silent: EventBridge no longer starts rounds', () => drive('sweep-silent'));

  test('unreadable records: the record of one tenant is of a newer schema', () =>
    drive('unreadable-records'));

  test('blocked: a repair has replaced a member, and Cloud Map throttles its DNS record', async () => {
    const member = await anyMember();
    // The waiting repair writes the metric about every 10 real seconds, and most periods need a value.
    cloud.cloud.alarms.speed = 3;
    await drive('blocked', {
      meant: { '<follower>': member.name },
      meanwhile: () =>
        until('the repair to wait for Cloud Map', async () =>
          (await cloud.tenant(acme)).remediation?.message.includes('DNS records cannot be changed'),
        ),
      backBy: () => calm(cloud, acme, 300_000).then(hurry),
    });
  });

  // A sweep that cannot look for stopped tasks reports that repairs are blocked.
  test('function errors: the sweep fails, round after round', () =>
    drive('function-errors', {
      alarms: ['function-errors', 'blocked', 'sweep-silent'].map((name) => `${deployment}-c1-${name}`),
    }));

  test('API errors: the API cannot read its table', async () => {
    await beginPeriod(5);
    await drive('api-errors', {
      alarms: [`${deployment}-api-errors`],
      page: `${deployment}-control-plane`,
      by: hurry,
    });
  });

  test('dead letters: reconciles that fail repeatedly', async () => {
    const member = await anyMember();
    retryMessagesAfter(1);
    await drive('dead-letters', {
      meant: { '<member>': member.name },
      // `aws sqs purge-queue`
      backBy: async () => {
        await calm(cloud, acme, 300_000);
        await onQueue(cloud, /QueuesScaleDead/, (sqs, QueueUrl) =>
          sqs.send(new PurgeQueueCommand({ QueueUrl })),
        );
      },
    });
  });

  test('operations failed: three tenants, and none of their newest backups can be restored', async () => {
    const { fault, back } = runbook('operations-failed');
    const others = (commands: typeof fault) =>
      Promise.all(['birch', 'cedar'].map((tenantId) => follow(cloud, commands, { acme: tenantId })));
    await beginPeriod(15);
    await drive('operations-failed', { by: () => others(fault).then(hurry), backBy: () => others(back) });
  });

  test('old messages: no function consumes them', async () => {
    const member = await anyMember();
    await drive('old-messages', { meant: { '<member>': member.name } });
    await calm(cloud, acme, 300_000);
  });
});
