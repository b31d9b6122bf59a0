import { beforeEach, describe, expect, test } from 'vitest';
import { TransientError } from '../../../../contracts/lib/errors.ts';
import { sweepStoppedTasks } from '../../../../lambdas/features/3-maintenance/membership/sweep/stopped-tasks.ts';
import { FakeDispatcher } from '../../../fakes/fake-dispatcher.ts';
import { simCell } from '../../../fakes/sim/cell.ts';
import { untilHealthy, World } from '../../../fakes/sim/world.ts';

let world: World;
let dispatcher: FakeDispatcher;

beforeEach(async () => {
  world = new World();
  dispatcher = new FakeDispatcher();
  for (const tenantId of ['acme', 'other']) {
    await world.createTenant(tenantId);
    await untilHealthy(world, tenantId);
  }
  await world.settle(90);
});

const round = () =>
  sweepStoppedTasks({
    cell: simCell,
    store: world.store,
    runtime: world.ecs,
    clock: world.clock,
    dispatcher,
  });

async function stopAllWithoutEvents(tenantId: string) {
  world.ecs.onStopped = () => {};
  for (const task of world.ecs.alive(tenantId)) world.ecs.end(task, 'Host EC2 terminated');
  await world.settle(0.01);
}

describe('a round of the sweep', () => {
  test('has a tenant checked at once whose tasks stopped without an event, and no other tenant', async () => {
    await stopAllWithoutEvents('acme');
    await round();
    expect(dispatcher.sent).toEqual([{ tenantId: 'acme', controller: 'sweep', delaySeconds: 0 }]);
  });

  test('sends nothing once the record shows the loss', async () => {
    await stopAllWithoutEvents('acme');
    await world.look('acme', 'sweep');
    expect(await round()).toEqual([]);
  });

  test('continues when ECS cannot list the stopped tasks', async () => {
    world.ecs.listStopped = () => Promise.reject(new TransientError('Rate exceeded'));
    await world.settle(600);
    expect(world.errors).toEqual([]);
    expect(world.figures.at(-1)!.at).toBeGreaterThan(world.clock.now().getTime() - 200_000);
  });
});
