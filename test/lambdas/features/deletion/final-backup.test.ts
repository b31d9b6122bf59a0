import { describe, expect, test } from 'vitest';
import { updateTenant } from '../../../../lambdas/engine/update-tenant.ts';
import { withoutFinal } from '../../../../lambdas/features/backup/plan/final.ts';
import { deathsAt } from '../../../fakes/sim/crash.ts';
import { untilHealthy, World, type WorldOptions } from '../../../fakes/sim/world.ts';

const gone = (world: World) => async () => (await world.store.get('acme')) === undefined;
const reasons = async (world: World) => (await world.store.listBackups('acme')).map(({ reason }) => reason);

async function createdWorld(options: WorldOptions = {}): Promise<World> {
  const world = new World(options);
  await world.createTenant('acme');
  await untilHealthy(world, 'acme');
  return world;
}

async function loseQuorum(world: World): Promise<void> {
  for (const task of world.ecs.alive('acme').slice(0, 2)) {
    world.members.setState(task.memberName, 'backing-off');
  }
}

describe('the final backup of a tenant', () => {
  test('is taken before anything is removed, and is kept', async () => {
    const world = await createdWorld();
    await world.settle(200);
    expect(await reasons(world)).toEqual(['scheduled']);
    const operationId = await world.deleteTenant('acme', { finalBackup: true });
    expect(await world.until(gone(world), 60)).toBe(true);
    expect(await reasons(world)).toEqual(['before-delete', 'scheduled']);
    const { steps } = (await world.store.getOperation('acme', operationId))!;
    expect(steps.map((step) => step.name)).toEqual([
      'wait-for-final-backup',
      'deregister-names',
      'wait-for-dns',
      'stop-tasks',
      'wait-for-stop',
      'delete-name',
    ]);
    const [final] = await world.store.listBackups('acme');
    const stopped = steps.find((step) => step.name === 'deregister-names')!;
    expect(final!.endedAt <= stopped.startedAt).toBe(true);
    expect(world.errors).toEqual([]);
  });

  test('is requested again if the message for it was lost', async () => {
    const world = await createdWorld();
    await world.settle(200);
    await world.deleteTenant('acme', { finalBackup: true, lookLost: true });
    expect(await world.until(gone(world), 90)).toBe(true);
    expect((await reasons(world))[0]).toBe('before-delete');
  });

  test('blocks the deletion while there is no quorum, and the operation says how to delete without it', async () => {
    const world = await createdWorld();
    await loseQuorum(world);
    const operationId = await world.deleteTenant('acme', { finalBackup: true });
    await world.settle(700);
    expect(world.ecs.alive('acme')).toHaveLength(3);
    const operation = (await world.store.getOperation('acme', operationId))!;
    expect(operation.state).toBe('running');
    expect(operation.message).toContain('nanny delete acme --yes --no-final-backup');
    expect(operation.message).toMatch(/no final backup could be taken/);

    // Skips the final backup as the API does.
    await updateTenant(world, (await world.store.get('acme'))!, withoutFinal);
    await world.dispatcher.enqueue('acme', 'delete');
    expect(await world.until(gone(world), 60)).toBe(true);
    expect(await reasons(world)).not.toContain('before-delete');
  });

  test('is taken when the members are healthy again, however long that takes', async () => {
    const world = await createdWorld();
    const sick = world.ecs.alive('acme').slice(0, 2);
    await loseQuorum(world);
    await world.deleteTenant('acme', { finalBackup: true });
    await world.settle(800);
    for (const task of sick) world.members.setState(task.memberName, 'ready');
    expect(await world.until(gone(world), 120)).toBe(true);
    expect((await reasons(world))[0]).toBe('before-delete');
  });

  test('is not taken from a cluster that has never formed', async () => {
    const world = new World();
    await world.createTenant('acme');
    await world.deleteTenant('acme', { finalBackup: true });
    expect(await world.until(gone(world), 90)).toBe(true);
    expect(await reasons(world)).toEqual([]);
  });

  test.each(['delete', 'backup'] as const)(
    'is taken even if the function %s crashes at any of its calls',
    { tags: 'exhaustive', timeout: 120_000 },
    async (name) => {
      const crash = (call: number, when: 'before' | 'after') => ({
        crash: { function: name, point: { call, when } },
      });
      const probe = await createdWorld(crash(-1, 'before'));
      await probe.settle(200);
      const before = probe.ports.calls.length;
      await probe.deleteTenant('acme', { finalBackup: true });
      await probe.until(gone(probe));
      const all = probe.ports.calls.length;
      expect(all - before).toBeGreaterThan(3);
      const failures: string[] = [];
      const later = Array.from({ length: all - before }, (_, index) => before + 1 + index);
      for (const { name: death, call, when } of deathsAt(probe.ports.calls, later)) {
        const world = await createdWorld(crash(call, when));
        await world.settle(200);
        await world.deleteTenant('acme', { finalBackup: true });
        await world.until(gone(world));
        await world.settle(150);
        const left = world.ecs.alive('acme').map((task) => task.memberName);
        if (!(await gone(world)())) left.push('the record');
        if (!(await reasons(world)).includes('before-delete')) left.push('no final backup');
        if (left.length > 0) failures.push(`${death}: ${left.join('; ')}`);
      }
      expect(failures).toEqual([]);
    },
  );
});
