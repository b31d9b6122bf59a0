import { describe, expect, test } from 'vitest';
import { isHealthy, problemsOf, type World } from '../../../fakes/sim/world.ts';
import { ask, asleep, backedUp, clone, healed, record, restore, started, told } from './world.ts';

const formed = (world: World, number: number) => async (): Promise<boolean> => {
  const { incarnation } = await record(world);
  return incarnation.state === 'formed' && incarnation.number === number;
};

/** Stops all members, whose disks are lost with them, before the first backup of this incarnation can begin. */
async function loseAll(world: World, tenantId = 'acme'): Promise<void> {
  for (const task of world.ecs.alive(tenantId)) world.ecs.end(task, 'Region on fire');
  const own = (await world.store.listBackups(tenantId)).filter(({ madeOf }) => madeOf === undefined);
  const { number } = (await world.store.get(tenantId))!.incarnation;
  expect(own.filter(({ incarnation }) => incarnation === number)).toEqual([]);
}

/** The operation whose cluster was lost before it served must not report success. */
async function expectRecovered(world: World): Promise<void> {
  expect(await problemsOf(world, 'acme')).toEqual(['an operation has not succeeded']);
  const { items } = await world.store.listOperations('acme', { limit: 10 });
  const failed = items.filter(({ state }) => state !== 'succeeded');
  expect(failed).toMatchObject([
    { state: 'failed', message: expect.stringContaining('clients cannot use it') },
  ]);
}

describe('all members are lost in the second after a restore', () => {
  test('the restored state comes back, not the state before the restore, and the timeline says so', async () => {
    const world = await started();
    await backedUp(world, 1_000, 1_500);
    await restore(world, { kind: 'revision', revision: 1_200 });
    await world.until(formed(world, 2), 300);
    await loseAll(world);
    await world.settle(1);
    await world.until(healed(world), 300);
    await expectRecovered(world);
    expect((await record(world)).incarnation).toMatchObject({ state: 'formed', number: 3 });
    const story = (await told(world)).join('\n');
    expect(story).toMatch(/revision 1000001200.*: the initial state of incarnation 2/);
    expect(story).toContain('Incarnation 3 begins from revision 1000001200');
    expect(story).not.toContain('revision 1500,');
  });

  test('if the restored snapshot is missing too, the same restore is done once more', async () => {
    const world = await started();
    await backedUp(world, 1_000, 1_500);
    await restore(world, { kind: 'revision', revision: 1_200 });
    await world.until(formed(world, 2), 300);
    const [beginning] = (await world.store.listBackups('acme')).filter(({ madeOf }) => madeOf);
    await world.members.bucket.remove([beginning!.key]);
    await loseAll(world);
    await world.settle(1);
    await world.until(healed(world), 300);
    await expectRecovered(world);
    const story = (await told(world)).join('\n');
    expect(story).toContain('of incarnation 1, from which the lost one began');
    expect(story).toContain('Incarnation 3 begins from revision 1200');
  });

  test('if that happens twice in a row, the restored state comes back too', async () => {
    const world = await started();
    await backedUp(world, 1_000, 1_500);
    await restore(world, { kind: 'revision', revision: 1_200 });
    for (const number of [2, 3]) {
      await world.until(formed(world, number), 300);
      await loseAll(world);
      await world.settle(1);
    }
    await world.until(healed(world), 300);
    await expectRecovered(world);
    expect((await told(world)).join('\n')).toContain('Incarnation 4 begins from revision 2000001200');
  });

  test('a restore to "newest" gives the restored state, if there is no newer backup', async () => {
    const world = await started();
    await backedUp(world, 1_000, 1_500);
    await restore(world, { kind: 'revision', revision: 1_200 });
    await world.until(formed(world, 2), 300);
    for (const { backupId, madeOf, incarnation } of await world.store.listBackups('acme')) {
      if (incarnation === 2 && !madeOf) await world.store.removeBackup('acme', backupId);
    }
    await world.until(async () => (await record(world)).operation === undefined, 60);
    const operationId = await restore(world);
    await world.until(
      async () => (await world.store.getOperation('acme', operationId))?.endedAt !== undefined,
      300,
    );
    expect((await world.store.getOperation('acme', operationId))?.report?.revision).toBeGreaterThanOrEqual(
      1_000_001_200,
    );
  });
});

describe('all members are lost in the second after the cluster has begun', () => {
  test('a clone comes back with the data that it was cloned from', async () => {
    const world = await started();
    await backedUp(world, 1_000, 1_500);
    await clone(world);
    const copy = async () => (await world.store.get('copy'))!;
    await world.until(async () => (await copy()).operation === undefined, 300);
    for (const { backupId, madeOf } of await world.store.listBackups('copy')) {
      if (!madeOf) await world.store.removeBackup('copy', backupId);
    }
    for (const task of world.ecs.alive('copy')) world.ecs.end(task, 'Region on fire');
    await world.settle(1);
    await world.until(() => isHealthy(world, 'copy'), 300);
    expect(await problemsOf(world, 'copy')).toEqual([]);
    expect((await copy()).incarnation).toMatchObject({ state: 'formed', number: 2 });
  });

  test('a tenant that has woken up comes back with the data that it had when it hibernated', async () => {
    const world = await started();
    await ask(world, 'hibernate');
    await world.until(asleep(world), 300);
    await ask(world, 'wake');
    await world.until(formed(world, 2), 300);
    await loseAll(world);
    await world.settle(1);
    await world.until(healed(world), 300);
    await expectRecovered(world);
    expect((await told(world)).join('\n')).toContain('the initial state of incarnation 2');
  });
});
