import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { eventDetailSchema } from '../../lambdas/features/5-oversight/notification/event.ts';
import type { Operation } from '../../lambdas/model/operation.ts';
import { compilePattern } from '../../local/services/events/pattern.ts';
import { resolveIn } from '../../local/services/servicediscovery/cnames.ts';
import { EtcdClient } from '../../node-image/src/etcd/client.ts';
import { etcdctl, issueCredentials } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { until } from './support/cloud/until.ts';
import { alarming, keepLooking } from './support/scenarios/alarming.ts';
import { follow } from './support/scenarios/follow.ts';
import { runbook } from './support/scenarios/runbook.ts';

/** A tenant has three outages. Its owner learns of them from a page, from events and from the availability report. */
let cloud: TestCloud;
const alarms = alarming(() => cloud);
const patience = { deadlineMs: 180_000, everyMs: 500 };
const lossAlarms = () =>
  cloud.cloud.alarms.all().filter(({ alarm }) => alarm.AlarmName.includes('writes-lost'));

/** The periods in which a client that knows only the DNS name could not make a linearizable read. */
const felt: { from: number; to: number }[] = [];
let [servedAt, isProbing, probing] = [0, true, Promise.resolve()];

async function probe(): Promise<void> {
  const { caBundle: ca, certificate: cert, privateKey: key } = await issueCredentials(cloud, 'acme');
  for (let hasFailed = false; isProbing; await sleep(250)) {
    const [ip] = resolveIn(cloud.stateDir, 'acme.c1.etcd-nanny.internal');
    const client = ip === undefined ? undefined : new EtcdClient(`https://${ip}:2379`, { ca, cert, key });
    const answer = await client?.call('range', { key: Buffer.from('k') }, 5_000).catch(() => undefined);
    client?.close();
    if (answer && hasFailed) felt.push({ from: servedAt, to: Date.now() });
    if (answer) servedAt = Date.now();
    hasFailed = !answer;
  }
}

beforeAll(async () => {
  cloud = await testCloud();
  await cloud.create('acme', { members: 1, quorumLossConfirmSeconds: 10, labels: { team: 'shop' } });
  probing = probe();
}, 400_000);
afterAll(async () => {
  isProbing = false;
  await probing;
  await cloud?.dispose();
});

const etcd = async (...args: string[]) => (await etcdctl(cloud, 'acme')).run(...args);
const succeeds = async (group: string, command: string, ...args: string[]) =>
  expect(await cloud.cliBelow(group, command, ...args)).toMatchObject({ code: 0 });

const recovered = (outages: number) =>
  until(
    'the tenant to serve again',
    async () => {
      const { remediation, phase } = await cloud.tenant('acme');
      return felt.length >= outages && remediation === null && phase === 'available';
    },
    patience,
  );

const published = () =>
  readFileSync(join(cloud.stateDir, 'logs', 'cloud.log'), 'utf8')
    .split('\n')
    .filter((line) => line.includes('"event published"'))
    .map((line) => JSON.parse(line).event);

test('a recovery that loses nothing reports no loss, and does not wait for EventBridge', async () => {
  await etcd('put', 'k', 'kept');
  await succeeds('backup', 'create', 'acme', '--name', 'before-change', '--keep', '1y', '--wait');
  await etcd('put', 'k', 'changed');
  await succeeds('chaos', 'deny', '--service', 'events');
  await succeeds('chaos', 'stop-all', 'acme');
  await recovered(1);
  await succeeds('chaos', 'clear');
  expect([await etcd('get', 'k'), (await cloud.tenant('acme')).losses, lossAlarms()]).toEqual([
    'k\nchanged',
    [],
    [],
  ]);
});

test('a recovery that loses a write reports it', async () => {
  await follow(cloud, runbook('writes-lost').fault, {});
  await recovered(2);
  expect([await etcd('get', 'order'), (await cloud.tenant('acme')).losses.length]).toEqual(['', 1]);
});

test('a kept snapshot is restored by its name', async () => {
  expect((await cloud.cliBelow('backup', 'list', 'acme')).stdout).toMatch(/before-change .*\(kept\)/);
  expect(await cloud.cli('restore', 'acme', '--to', 'before-change', '--yes', '--wait')).toMatchObject({
    code: 0,
  });
  await recovered(3);
  expect(await etcd('get', 'k')).toBe('k\nkept');
});

test('the availability report agrees with the client within 15 seconds', async () => {
  const { outages, seconds } = JSON.parse((await cloud.cli('availability', 'acme', '--json')).stdout);
  expect(outages).toMatchObject([
    { isPlanned: false, discarded: [{ extent: 'nothing' }] },
    { isPlanned: false, discarded: [{ extent: 'unknown' }] },
    { isPlanned: true },
  ]);
  expect([felt.length, seconds.unknown]).toEqual([3, 0]);
  const errors = felt.flatMap(({ from, to }, n) => [
    Date.parse(outages[n].from) - from,
    Date.parse(outages[n].to) - to,
  ]);
  console.log(
    `Outages of ${felt.map(({ from, to }) => to - from)} ms. Their starts and ends are reported ${errors} ms later.`,
  );
  expect(Math.max(...errors.map(Math.abs))).toBeLessThan(15_000);
});

test('only the loss has paged, once, and its runbook ends the alarm', async () => {
  const { see, back, over } = runbook('writes-lost');
  const [{ id, message }] = (await cloud.tenant('acme')).losses;
  const name = `etcd-nanny/acme/writes-lost/${id}`;
  const stopLooking = keepLooking(() => cloud, ['acme'], 3_000);
  try {
    await alarms.becomes(name, 'ALARM');
    await follow(cloud, [...see, ...back], {});
    await until('the alarm to be removed', () => lossAlarms().length === 0, patience);
    await until('the end of the warning', () => follow(cloud, over, {}).then(() => true), patience);
  } finally {
    await stopLooking();
  }
  expect(alarms.paged().filter((each) => each.includes('/acme/'))).toEqual([name]);
  expect(JSON.stringify(cloud.cloud.pages.pages())).toContain(message);
});

test('each operation has published one event', async () => {
  cloud.cloud.alarms.speed = 20;
  const ids = (await cloud.api.all<Operation>('/v1/tenants/acme/operations')).map(
    ({ operationId }) => operationId,
  );
  await until('the events', () => published().length >= ids.length, patience);
  const events = published().sort((a, b) => a.detail.operationId.localeCompare(b.detail.operationId));
  expect(events.map(({ detail }) => eventDetailSchema.parse(detail).operationId)).toEqual(ids.sort());
  expect(events.filter((event) => event['detail-type'] !== 'Operation Ended')).toMatchObject([
    { 'detail-type': 'Recovery Ended', detail: { writesLost: false, labels: { team: 'shop' } } },
    { 'detail-type': 'Recovery Ended', detail: { writesLost: true } },
    { 'detail-type': 'Restore Ended', detail: { restored: { revision: 2 } } },
  ]);
  const pattern = JSON.parse(
    /```json\n(.*?)```/s.exec(
      readFileSync(new URL('../../docs/reference/events.md', import.meta.url), 'utf8'),
    )![1]!,
  );
  expect(events.filter((event) => compilePattern(pattern)(event))).toHaveLength(1);
});
