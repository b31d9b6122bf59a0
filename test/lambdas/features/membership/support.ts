import type { TenantRecord } from '../../../../lambdas/model/record/tenant.ts';
import { isHealthy, problemsOf, World, type WorldOptions } from '../../../fakes/sim/world.ts';

/** A world with the healthy tenant `acme` in it. */
export async function created(
  options: WorldOptions = {},
  spec: Partial<TenantRecord['spec']> = {},
): Promise<World> {
  const world = new World(options);
  await world.createTenant('acme', spec);
  // With lost messages it takes some sweeps until a function begins. The tests need a tenant that is complete.
  await world.until(() => isHealthy(world, 'acme'), 1_200);
  const problems = await problemsOf(world, 'acme');
  if (problems.length > 0) throw new Error(`acme was not made: ${problems.join(', ')}`);
  return world;
}

/** Runs until the tenant is healthy, then a while longer to check that the state is stable. */
export async function settled(world: World, seconds = 600, after = 130): Promise<string[]> {
  await world.until(() => isHealthy(world, 'acme'), seconds);
  await world.settle(after);
  return problemsOf(world, 'acme');
}

/** Names of the done steps of the newest operation of this kind. */
export async function stepsOf(world: World, kind: string): Promise<string[]> {
  const { items } = await world.store.listOperations('acme', { limit: 20 });
  const operation = items.find((each) => each.kind === kind);
  return operation?.steps.filter((step) => step.outcome === 'done').map((step) => step.name) ?? [];
}
