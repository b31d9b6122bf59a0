import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { look } from './support/cloud/look.ts';
import { isAlive, processesOf } from './support/cloud/processes.ts';
import { tableOf } from './support/cloud/table.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { namesOf, operating } from './support/scenarios/operating.ts';

/** The table is restored to an earlier time, and its records must not act on what has come to exist since. */
const tenantId = 'acme';
const tenant = operating(() => cloud, tenantId);

let cloud: TestCloud;
beforeAll(async () => {
  cloud = await testCloud();
  await cloud.create(tenantId, { members: 1, quorumLossConfirmSeconds: 10 });
});
afterEach(({ task }) => (task.result?.state === 'fail' ? printTimelines(cloud, [tenantId]) : undefined));
afterAll(() => cloud?.dispose());

const untilTold = (text: string) =>
  until(
    `"${text}"`,
    async () => {
      await look(cloud, tenantId);
      return (await cloud.cli('get', tenantId)).stdout.includes(text);
    },
    { deadlineMs: 180_000, everyMs: 2_000 },
  );

test('a record that is rewound into its deletion leaves the later tenant of the name alone', async () => {
  await cloud.cli('chaos', 'throttle', '--service', 'ecs', '--operation', 'StopTask', '--tenant', tenantId);
  await tenant.command('delete', tenantId, '--yes', '--no-final-backup');
  await tableOf(cloud).copyTo('deleting');
  await cloud.cli('chaos', 'clear', '--tenant', tenantId);
  expect((await cloud.cli('delete', tenantId, '--yes', '--wait')).code).toBe(0);
  await cloud.create(tenantId, { members: 1 });
  const [member] = namesOf(await cloud.tenant(tenantId));
  const { pid } = processesOf(cloud.stateDir, member!).etcd;
  await tableOf(cloud).rewindTo('deleting');
  await untilTold('Nothing is deleted');
  expect(isAlive(pid)).toBe(true);
}, 600_000);
