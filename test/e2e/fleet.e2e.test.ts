import { afterAll, beforeAll, expect, test } from 'vitest';
import { minorOf } from '../../contracts/etcd/versions.ts';
import type { Rollout } from '../../lambdas/features/5-oversight/fleet/rollout.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { createOnOlder, offered } from './support/cloud/offered.ts';
import { timelineOf } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { calm } from './support/recovery-times/times.ts';

let cloud: TestCloud;
beforeAll(async () => {
  cloud = await testCloud();
  const [, older = ''] = await offered(cloud, '3.6');
  const [, old = ''] = await offered(cloud, '3.5');
  await Promise.all([
    ...['amber', 'birch', 'cedar'].map((name) => createOnOlder(cloud, name, { members: 1, version: older })),
    ...['daisy', 'elder'].map((name) =>
      createOnOlder(cloud, name, { members: 1, version: old, quorumLossConfirmSeconds: 600 }),
    ),
  ]);
});
afterAll(() => cloud?.dispose());

async function fleet(command: string, ...args: string[]): Promise<Rollout> {
  const { code, stdout, stderr } = await cloud.cliBelow('fleet', command, ...args, '--json');
  if (code !== 0) throw new Error(stderr);
  return JSON.parse(stdout).rollout;
}

const ended = () =>
  until(
    'the fleet patch to end',
    async () => {
      const now = await fleet('status');
      return now.state !== 'running' && now;
    },
    { deadlineMs: 180_000, everyMs: 1_000 },
  );

test('a release reaches the canary first, then all tenants of its minor, and no other', async () => {
  const [version = ''] = await offered(cloud, '3.6');
  const begun = await fleet('patch', '--version', '3.6', '--canary', 'cedar', '--bake-minutes', '0');
  expect(begun).toMatchObject({ state: 'running', version, wave: 0 });
  const done = await ended();
  expect(done).toMatchObject({ state: 'done', patched: 3, passedOver: 2, held: [], patching: [] });
  const asked = await Promise.all(
    ['amber', 'birch', 'cedar'].map(async (name) => {
      const tenant = await calm(cloud, name);
      expect(tenant.members.map((member) => member.version)).toEqual([version]);
      const line = (await timelineOf(cloud, name)).find(({ message }) => message.includes('by fleet patch'));
      return { name, at: line?.at ?? '' };
    }),
  );
  expect(asked.sort((a, b) => (a.at < b.at ? -1 : 1))[0]?.name).toBe('cedar');
  for (const name of ['daisy', 'elder']) expect(minorOf((await cloud.tenant(name)).spec.version)).toBe('3.5');
});

test('a fleet upgrade stops with a reason when an upgraded tenant is unhealthy, and upgrades no other tenant', async () => {
  const [version = '', older] = await offered(cloud, '3.5');
  await fleet('patch', '--version', version, '--canary', 'daisy', '--bake-minutes', '60');
  await until('the canary to be patched and watched', async () => (await fleet('status')).bakingSince, {
    deadlineMs: 120_000,
    everyMs: 1_000,
  });
  const [member] = (await cloud.tenant('daisy')).members;
  await cloud.cloud.hurt.act({ do: 'pause', member: member!.name });
  const stopped = await ended();
  expect(stopped).toMatchObject({ state: 'stopped', stopped: { by: 'etcd-nanny' } });
  expect(stopped.stopped?.reason).toContain('daisy');
  await cloud.cloud.hurt.act({ do: 'heal', member: member!.name });
  const elder = await cloud.tenant('elder');
  expect([elder.spec.version, elder.operation]).toEqual([older, null]);
  await calm(cloud, 'daisy');
});
