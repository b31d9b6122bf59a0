import { expect, test } from 'vitest';
import { startFailureDocument } from '../../../../lambdas/features/3-maintenance/membership/start-failure-document.ts';
import { World } from '../../../fakes/sim/world.ts';
import { healed, record, started } from '../repair/world.ts';

const shown = async (world: World) => startFailureDocument(await record(world));
const pull = 'CannotPullContainerError: image not found';

/** Every new task stops before its nanny starts. @returns a function that ends the fault */
function failPulls(world: World): () => void {
  const { onRunning } = world.ecs;
  world.ecs.onRunning = (task) => world.ecs.end(task, pull);
  return () => {
    world.ecs.onRunning = onRunning;
  };
}

test('a refused launch is shown until the tasks start', async () => {
  const world = new World();
  for (const { zone } of world.cell.subnets) world.fullZones.add(zone);
  await world.createTenant('acme');
  await world.settle(60);
  expect(await shown(world)).toMatchObject({
    stage: 'launch',
    message: expect.stringContaining('Capacity is unavailable'),
    advice: expect.stringContaining('no capacity'),
  });
  world.fullZones.clear();
  expect(await world.until(healed(world))).toBe(true);
  expect((await record(world)).membership?.startFailure).toBeUndefined();
});

test.each([
  ['a create', async () => new World(), (world: World) => world.createTenant('acme')],
  ['a scale', () => started(), (world: World) => world.changeSpec('acme', 'scale', { members: 5 })],
])(
  'the reason why the tasks of %s stop stays visible between the attempts',
  async (_what, makeWorld, begin) => {
    const world = await makeWorld();
    const endFault = failPulls(world);
    await begin(world);
    await world.settle(60);
    expect(await shown(world)).toMatchObject({
      stage: 'task',
      message: pull,
      advice: expect.stringContaining('ECR'),
    });
    expect(await world.until(async () => (await shown(world))?.message !== pull, 600)).toBe(false);
    endFault();
    expect(await world.until(healed(world))).toBe(true);
    expect((await record(world)).membership?.startFailure).toBeUndefined();
  },
);

test('a task that runs but never joins is shown before it is given up', async () => {
  const world = new World();
  world.ecs.onRunning = () => undefined;
  await world.createTenant('acme');
  await world.settle(240);
  expect(await shown(world)).toMatchObject({ stage: 'join', advice: expect.stringContaining('join API') });
});
