import { TransientError } from '../../../../contracts/lib/errors.ts';
import { controllerOf } from '../../../../lambdas/engine/activity-of.ts';
import { updateTenant } from '../../../../lambdas/engine/update-tenant.ts';
import { questionOf, withApproval } from '../../../../lambdas/features/4-lifecycle/handover/approval.ts';
import { isHealthy, World, type WorldOptions } from '../../../fakes/sim/world.ts';

type Spec = Parameters<World['createTenant']>[1];

/** A tenant that serves, and has done so for a while. */
export async function started(options: WorldOptions = {}, spec: Spec = {}): Promise<World> {
  const world = new World(options);
  await world.createTenant('acme', spec);
  await world.until(() => isHealthy(world, 'acme'));
  await world.settle(30);
  return world;
}

export const healed = (world: World) => () => isHealthy(world, 'acme');

/** The timeline, oldest first. */
export const told = async (world: World): Promise<string[]> =>
  (await world.store.listEvents('acme', { limit: 500 })).items.map((event) => event.message).reverse();

/** Stops the first `count` tasks at the same moment. @returns the names of their members */
export function kill(world: World, count: number): string[] {
  const tasks = world.ecs.alive('acme').slice(0, count);
  for (const task of tasks) world.ecs.end(task, 'Host is gone');
  return tasks.map(({ memberName }) => memberName);
}

/** Makes these methods of a port fail, as in an outage. @returns a function that ends the outage */
export function failing<T extends object>(port: T, ...methods: (keyof T)[]): () => void {
  for (const method of methods)
    Object.assign(port, { [method]: () => Promise.reject(new TransientError('Service Unavailable')) });
  return () => {
    for (const method of methods) delete port[method];
  };
}

/** Whether this incarnation of the cluster takes writes. */
export const serves = (world: World, incarnation: number) => (): boolean =>
  world.members.all().some(({ boot, state }) => boot?.incarnation === incarnation && state === 'ready');

export const record = async (world: World) => (await world.store.get('acme'))!;

export const openQuestion = async (world: World) => questionOf(await record(world));

/** Approves the open question. */
export async function agree(world: World): Promise<void> {
  const { tenant } = await updateTenant(world, await record(world), withApproval);
  await world.dispatcher.enqueue('acme', controllerOf(tenant!));
}
