import { describe, expect, test } from 'vitest';
import type { World } from '../../../fakes/sim/world.ts';
import { healed, kill, serves } from '../repair/world.ts';
import { ask, asleep, backedUp, clone, record, restore, started, told } from '../restore/world.ts';

const timeline = async (world: World): Promise<string> => (await told(world)).join('\n');

/** The lease IDs of every cluster so far. undefined stands for those that clients were granted at first. */
const leaseIdsOf = (world: World) => world.members.rafts.map(({ leaseIds }) => leaseIds);
const kept = [undefined, undefined];
const reissued = [undefined, expect.any(String)];

async function recovered(world: World, incarnation = 2): Promise<void> {
  await world.settle(1);
  expect(await world.until(serves(world, incarnation), 600)).toBe(true);
  expect(await world.until(healed(world), 600)).toBe(true);
}

/** Two of three members are lost with their disks, so the survivor may lack their last writes. */
async function withOneSurvivor(): Promise<World> {
  const world = await started({}, { volume: 'ephemeral' });
  world.members.reach(700);
  kill(world, 2);
  return world;
}

describe('leases get new IDs', () => {
  test('in a restore in place, other ones each time, and the report says so', async () => {
    const world = await started();
    await backedUp(world, 1_000, 1_500);
    for (const incarnation of [2, 3]) {
      const operationId = await restore(world, { kind: 'revision', revision: 1_200 });
      await recovered(world, incarnation);
      expect(await world.store.getOperation('acme', operationId)).toMatchObject({
        message: expect.stringContaining('Reissued 2 leases with new IDs'),
        report: { reissuedLeases: 2 },
      });
    }
    expect(new Set(leaseIdsOf(world)).size).toBe(3);
  });

  test('in a recovery from a backup', async () => {
    const world = await started({}, { volume: 'ephemeral' });
    await backedUp(world, 1_000, 1_500);
    kill(world, 3);
    await recovered(world);
    expect(leaseIdsOf(world)).toEqual(reissued);
    expect(await timeline(world)).toMatch(/is lost\. Reissued 2 leases with new IDs/);
  });

  test('in the task of a survivor that may lack writes', async () => {
    const world = await withOneSurvivor();
    const survivor = world.ecs.alive('acme').at(-1);
    await recovered(world);
    expect(leaseIdsOf(world)).toEqual(reissued);
    expect(world.ecs.alive('acme')).toContain(survivor);
    expect(await timeline(world)).toMatch(/is lost\. Reissued 2 leases with new IDs/);
  });

  test('through a worker if that survivor cannot build a cluster, and the first backup has them', async () => {
    const world = await withOneSurvivor();
    world.members.reseed = async () => ({ state: 'failed', problem: 'no space left on device' });
    await recovered(world);
    expect(leaseIdsOf(world)).toEqual(reissued);
    expect(await timeline(world)).toMatch(/no space left on device.*begins from revision 700/s);
    const beginning = (await world.store.listBackups('acme')).find(({ reason }) => reason === 'beginning');
    expect(world.members.bucket.at(beginning!.key)?.snapshot.leaseIds).toBe(leaseIdsOf(world)[1]);
  });
});

describe('leases keep their IDs', () => {
  test('in a recovery that has every write', async () => {
    for (const lost of [2, 3]) {
      const world = await started({}, { volume: 'ebs' });
      world.members.reach(700);
      kill(world, lost);
      await recovered(world);
      expect(leaseIdsOf(world)).toEqual(kept);
    }
  });

  test('in a wake', async () => {
    const world = await started();
    await ask(world, 'hibernate');
    expect(await world.until(asleep(world), 600)).toBe(true);
    await ask(world, 'wake');
    await recovered(world);
    expect(leaseIdsOf(world)).toEqual(kept);
  });

  test('in a clone', async () => {
    const world = await started();
    await backedUp(world, 1_000, 1_500);
    await clone(world);
    expect(await world.until(() => world.members.rafts.length === 2, 300)).toBe(true);
    expect(leaseIdsOf(world)).toEqual(kept);
  });
});

describe('if the leases have not been given new IDs', () => {
  test('by the worker of a restore, the restore fails and the cluster is unchanged', async () => {
    const world = await started();
    await backedUp(world, 1_000, 1_500);
    world.members.bucket.ignoresReissue = true;
    const operationId = await restore(world);
    const outcome = () => world.store.getOperation('acme', operationId);
    await world.until(async () => (await outcome())?.endedAt !== undefined, 300);
    expect((await outcome())?.message).toMatch(/has not given the leases new IDs.*the cluster is unchanged/);
    expect((await record(world)).incarnation).toMatchObject({ state: 'formed', number: 1 });
  });

  test('by a survivor that has built its cluster, its data is used, and the timeline asks to restart clients', async () => {
    const world = await withOneSurvivor();
    const reseed = world.members.reseed.bind(world.members);
    world.members.reseed = (target, fence, { reissueLeases: _, ...order }) => reseed(target, fence, order);
    await recovered(world);
    expect(await timeline(world)).toMatch(/keep their IDs\. Restart the clients.*begins from revision 700/s);
    expect(await timeline(world)).not.toContain('Reissued');
  });

  test('because no worker can open the snapshot, a backup with the same revision is used', async () => {
    const world = await started({}, { volume: 'ephemeral' });
    world.members.reach(700);
    world.members.reseed = async () => ({ state: 'failed', problem: 'no space left on device' });
    const snapshot = world.members.snapshot.bind(world.members);
    world.members.snapshot = async (target, fence, request) => {
      const progress = await snapshot(target, fence, request);
      if (progress.state === 'done') world.members.bucket.damage(request.key);
      return progress;
    };
    kill(world, 2);
    await recovered(world);
    expect(leaseIdsOf(world)).toEqual(reissued);
    expect(await timeline(world)).toMatch(/snap cannot be used.*source is backup.*begins from revision 700/s);
  });
});
