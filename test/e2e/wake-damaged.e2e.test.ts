import { afterAll, beforeAll, expect, test } from 'vitest';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { printTimelines, timelineOf } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { backingUp } from './support/scenarios/backing-up.ts';

const tenantId = 'damaged';
let cloud: TestCloud;
beforeAll(async () => {
  cloud = await testCloud();
});
afterAll(async () => {
  if (cloud) await printTimelines(cloud, [tenantId]);
  await cloud?.dispose();
});

test('if every snapshot is damaged, a wake reads the disk that the hibernation has kept', async () => {
  await cloud.create(tenantId, { members: 1, volume: 'ebs' });
  expect(await cloud.cli('etcdctl', tenantId, '--', 'put', 'kept', 'yes')).toMatchObject({ code: 0 });
  expect(await cloud.cli('hibernate', tenantId, '--wait')).toMatchObject({ code: 0 });
  for (const { key } of (await backingUp(() => cloud, tenantId).list()).backups)
    await cloud.cloud.hurt.act({ do: 'flip-backup', key });
  expect(await cloud.cli('wake', tenantId)).toMatchObject({ code: 0 });
  await until('the tenant to be awake', async () => (await cloud.tenant(tenantId)).phase === 'available', {
    deadlineMs: 200_000,
    everyMs: 500,
  });
  const { stdout } = await cloud.cli('etcdctl', tenantId, '--', 'get', 'kept', '--print-value-only');
  expect(stdout.trim()).toBe('yes');
  expect((await timelineOf(cloud, tenantId)).map(({ message }) => message)).toContainEqual(
    expect.stringMatching(/^The source is the disk of .* It holds every acknowledged write/),
  );
}, 300_000);
