import { describe, expect, test } from 'vitest';
import { type Death, deathsAt } from '../../../fakes/sim/crash.ts';
import { problemsOf, untilHealthy, World, type WorldOptions } from '../../../fakes/sim/world.ts';

type Watched = NonNullable<WorldOptions['crash']>['function'];

async function createWith(options: WorldOptions, settleSeconds = 150): Promise<World> {
  const world = new World(options);
  await world.createTenant('acme');
  await untilHealthy(world, 'acme');
  // Late messages and further sweeps must not disturb the final state.
  await world.settle(settleSeconds);
  return world;
}

async function deathsOf(watched: Watched): Promise<Death[]> {
  const world = await createWith({ crash: { function: watched, point: { call: -1, when: 'before' } } });
  expect(await problemsOf(world, 'acme')).toEqual([]);
  expect(world.ports.calls.length).toBeGreaterThan(10);
  return deathsAt(world.ports.calls);
}

describe.each(['create', 'join', 'sweep'] as const)('a crash of the %s function', (watched) => {
  const tags = watched === 'create' ? ['exhaustive'] : [];
  test('at any of its calls leaves the same healthy cluster, and no surplus task or member', {
    tags,
    timeout: 120_000,
  }, async () => {
    const deaths = await deathsOf(watched);
    expect(deaths.length).toBeGreaterThan(10);
    const failures: string[] = [];
    for (const { name, ...point } of deaths) {
      const world = await createWith({ crash: { function: watched, point } }, 400);
      const problems = await problemsOf(world, 'acme');
      if (!world.ports.crashed) problems.push('it did not crash');
      const tasks = world.ecs.tasks.size;
      if (tasks !== 3) problems.push(`${tasks} tasks were launched in all`);
      if (world.messagesPending > 0) problems.push(`${world.messagesPending} messages still go round`);
      if (problems.length > 0) failures.push(`${name}: ${problems.join('; ')}`);
    }
    expect(failures).toEqual([]);
  });
});
