// @module-tag exhaustive

import { expect, test } from 'vitest';
import { updateTenant } from '../../../../lambdas/engine/update-tenant.ts';
import type { SimTask } from '../../../fakes/sim/sim-ecs.ts';
import { memberTasks, type World } from '../../../fakes/sim/world.ts';
import { kill, record, serves, started } from '../repair/world.ts';

/** From now on, these tasks end as soon as `isDue` says so. @returns a function that ends the fault */
function keepFailing(world: World, isDue: (task: SimTask) => boolean): () => void {
  const old = new Set(world.ecs.tasks.values());
  let isOver = false;
  const tick = (): void => {
    if (isOver) return;
    for (const task of world.ecs.alive('acme'))
      if (!old.has(task) && isDue(task)) world.ecs.end(task, 'Essential container exited');
    world.clock.at(50, tick);
  };
  tick();
  return () => {
    isOver = true;
  };
}

const volumesOf = (tasks: readonly SimTask[]): string[] => tasks.map(({ memberName }) => `vol-${memberName}`);
const isMember = (task: SimTask): boolean => !task.isWorker;
const hasBooted = (world: World) => (task: SimTask) =>
  world.members.members.get(task.memberName)?.boot !== undefined;

test.each<[string, number, (world: World) => (task: SimTask) => boolean]>([
  ['replacements that never start', 1, () => isMember],
  ['members of a next incarnation that never start', 3, () => isMember],
  ['members of abandoned incarnations', 3, hasBooted],
])('the disks of %s are removed while the tenant keeps failing', async (_what, lost, fault) => {
  const world = await started({}, { volume: 'ebs' });
  const first = memberTasks(world);
  keepFailing(world, fault(world));
  kill(world, lost);
  await world.settle(900);
  const { members } = await record(world);
  const abandoned = memberTasks(world).filter(
    (task) => !first.includes(task) && !(task.memberName in members),
  );
  expect(abandoned.length).toBeGreaterThan(2);
  await world.settle(700);
  expect((await record(world)).status.phase).not.toBe('available');
  expect(volumesOf(abandoned.filter((task) => world.volumes.exists(task)))).toEqual([]);
  expect(first.map((task) => world.volumes.exists(task))).toEqual([true, true, true]);
});

test("a worker's volume that ECS has left is removed while the tenant keeps failing", async () => {
  const world = await started({}, { volume: 'ebs' });
  keepFailing(world, (task) => {
    if (task.snapshotId !== undefined) task.diskStays = true;
    return !task.isWorker;
  });
  kill(world, 3);
  await world.settle(1_500);
  const workers = [...world.ecs.tasks.values()].filter(({ snapshotId }) => snapshotId !== undefined);
  expect([workers.length > 0, serves(world, 2)()]).toEqual([true, false]);
  expect(world.volumes.removed).toEqual(expect.arrayContaining(volumesOf(workers)));
});

test('the disks of members that a rewound record takes for starting are not removed early', async () => {
  const world = await started({}, { volume: 'ebs' });
  await world.settle(2 * 3_600);
  const first = memberTasks(world);
  keepFailing(world, isMember);
  kill(world, 3);
  // With a descriptor, the control plane would notice the rewind and keep the members on record.
  await world.control.descriptors.remove('acme');
  await updateTenant(world, await record(world), ({ dns: _, ...tenant }) => ({
    ...tenant,
    status: { phase: 'creating', conditions: [] },
    operation: { operationId: world.ids.ulid(), kind: 'create' },
    incarnation: { state: 'gathering', number: 1, token: 't' },
    members: Object.fromEntries(
      Object.values(tenant.members).map(({ name, zone, made, requestedAt, taskArn, launchedAt }) => [
        name,
        { state: 'launching', name, zone, made, requestedAt, taskArn, launchedAt },
      ]),
    ),
  }));
  await world.settle(700);
  expect(Object.keys((await record(world)).members)).not.toContain(first[0]!.memberName);
  expect(first.map((task) => world.volumes.exists(task))).toEqual([true, true, true]);
});
