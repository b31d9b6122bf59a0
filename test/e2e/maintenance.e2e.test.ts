import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { scenarios } from '../../bench/write-gap/scenarios.ts';
import { databaseOf, MeasuredTenant, tenantId } from '../../bench/write-gap/tenant.ts';
import { ports } from '../../contracts/etcd/addresses.ts';
import { defaultVersion } from '../../contracts/etcd/versions.ts';
import { gatePortShift } from '../../node-image/src/member/client-gate.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { recordsOf } from './support/cloud/record.ts';
import { isThorough } from './support/cloud/runtime.ts';
import { printTimelines, timelineOf } from './support/cloud/timeline.ts';
import { buildValidator, startValidator } from './support/history/validator.ts';
import { type GapRow, gapRows, isPlanned } from './support/recovery-times/write-gaps.ts';

const longMs = 15 * 60_000;
let cloud: TestCloud;
let tenant: MeasuredTenant;
let validator: Awaited<ReturnType<typeof startValidator>>;

beforeAll(async () => {
  await buildValidator();
  cloud = await testCloud();
  // Large enough for members to be taken out of service, and to be hashed from their files.
  tenant = new MeasuredTenant(cloud, databaseOf(0.04));
  await tenant.create(scenarios.defragmentation, defaultVersion, () => {});
  await scenarios.defragmentation.prepare(tenant);
  validator = await startValidator(cloud, tenantId);
}, longMs);
afterEach(({ task }) => (task.result?.state === 'fail' ? printTimelines(cloud, [tenantId]) : undefined));
afterAll(async () => {
  validator?.dispose();
  await cloud?.dispose();
});

async function cause(row: GapRow): Promise<void> {
  const { gone } = (await scenarios[row].act(tenant)) ?? {};
  await tenant.healthy(gone);
  await tenant.settled();
}

const listens = (host: string, port: number) =>
  new Promise<boolean>((resolve) => {
    const socket = connect({ host, port }, () => {
      resolve(true);
      socket.destroy();
    });
    socket.on('error', () => resolve(false));
  });

/** etcd runs, but its client port refuses connections. */
const isGated = async (host: string) =>
  (await listens(host, ports.client + gatePortShift)) && !(await listens(host, ports.client));

test('each member is defragmented without clients and without a DNS record', {
  timeout: longMs,
}, async () => {
  const voters = await tenant.voters();
  const before = (await timelineOf(cloud, tenantId)).length;
  const listedWhileGated = {};
  const ended = cause('defragmentation').then(() => true);
  while (!(await Promise.race([ended, sleep(100, false)]))) {
    for (const { name, ip } of voters) {
      if (name in listedWhileGated || !(await isGated(ip))) continue;
      listedWhileGated[name] = (await recordsOf(cloud).read(tenantId)).members[name].dns.listed;
    }
  }
  expect(listedWhileGated).toEqual(Object.fromEntries(voters.map(({ name }) => [name, false])));
  const messages = (await timelineOf(cloud, tenantId)).slice(before).map(({ message }) => message);
  expect(messages.join('\n')).not.toContain('MemberUnhealthy');
});

const others = gapRows.filter((row) => isPlanned(row) && !['baseline', 'defragmentation'].includes(row));

test("etcd's validator passes planned work and a recovery", { timeout: 2 * longMs }, async () => {
  for (const row of isThorough ? others : []) {
    // The preparation of a compaction writes keys, which only the validator may do.
    if (row !== 'compaction') await scenarios[row].prepare?.(tenant);
    await cause(row);
    await validator.renew();
  }
  await cause('two-killed');
  const { checks, withDroppedEvent, requests, events } = await validator.verdict();
  console.log(`The validator has judged ${requests} requests and ${events} watch events.`);
  const passed = {
    assumptions: 'Success',
    linearization: 'Success',
    watch: 'Success',
    serializable: 'Success',
  };
  expect(checks).toEqual(passed);
  expect(Math.min(requests, events)).toBeGreaterThan(500);
  expect(withDroppedEvent.watch).toMatch(/^Failure: broke (Reliable|Resumable)/);
});
