import { describe, expect, test } from 'vitest';
import { TransientError } from '../../../../contracts/lib/errors.ts';
import { problemsOf, type World } from '../../../fakes/sim/world.ts';
import { failing, healed, record, started } from '../repair/world.ts';

const MiB = 1024 * 1024;

const running = (world: World): string[] =>
  world.ecs
    .alive('acme')
    .map(({ memberName }) => memberName)
    .sort();
const quotasMiB = (world: World): number[] =>
  running(world).map((name) => world.members.members.get(name)!.boot!.quotaBytes / MiB);
const cloudMapFails = (world: World) => failing(world.names, 'listInstances', 'register', 'deregister');

/** Fills the database with data that no compaction frees. @returns whether etcd accepts writes again */
async function fill(world: World, sizeMiB: number): Promise<() => boolean> {
  const cluster = world.members.rafts[0]!;
  cluster.garbage = false;
  cluster.inUse = sizeMiB * MiB;
  for (const disk of cluster.disks.values()) disk.dbSize = cluster.inUse;
  cluster.nospace = true;
  await world.members.report(running(world)[0]!);
  return () => !cluster.nospace;
}

describe('a database that is full of data', () => {
  test.each([1, 3, 5] as const)(
    'accepts writes again while Cloud Map is down, at the members that are in DNS (%i members)',
    async (members) => {
      const world = await started({}, { quotaMiB: 100, members });
      const before = running(world);
      const endOutage = cloudMapFails(world);
      expect(await world.until(await fill(world, 100), 180)).toBe(true);
      expect(quotasMiB(world)).toEqual(Array(members).fill(143));
      expect([...world.names.serviceOf('acme')!.instances.keys()].sort()).toEqual(running(world));

      endOutage();
      await world.until(healed(world), 300);
      expect(await problemsOf(world, 'acme')).toEqual([]);
      expect(running(world)).toEqual(before);
    },
  );

  test('gets the quota of a resize that is waiting for Cloud Map', async () => {
    const world = await started({}, { quotaMiB: 100 });
    const endOutage = cloudMapFails(world);
    await world.changeSpec('acme', 'resize', { quotaMiB: 200, size: 'medium' });
    await world.settle(30);
    expect(await world.until(await fill(world, 100), 180)).toBe(true);
    expect(quotasMiB(world)).toEqual([200, 200, 200]);

    endOutage();
    await world.until(healed(world), 900);
    expect(await problemsOf(world, 'acme')).toEqual([]);
    const sizes = Object.values((await record(world)).members).map(({ made }) => made?.size);
    expect(sizes).toEqual(['medium', 'medium', 'medium']);
  });

  test('gets a quota that its disks cannot hold only on new members', async () => {
    const world = await started({}, { quotaMiB: 100, volume: 'ebs', storageGiB: 5 });
    const endOutage = cloudMapFails(world);
    await world.changeSpec('acme', 'resize', { quotaMiB: 4096, storageGiB: 20 });
    const acceptsWrites = await fill(world, 100);
    await world.settle(180);
    expect(quotasMiB(world)).toEqual([100, 100, 100]);

    endOutage();
    expect(await world.until(acceptsWrites, 900)).toBe(true);
  });

  test('accepts writes again although the first response of each restarted member is lost', async () => {
    const world = await started({}, { quotaMiB: 100 });
    const swap = world.members.swap.bind(world.members);
    const asked = new Set<string>();
    world.members.swap = async (target, ...rest) => {
      await swap(target, ...rest);
      if (asked.has(target.ip)) return;
      asked.add(target.ip);
      throw new TransientError('socket hang up');
    };
    cloudMapFails(world);
    expect(await world.until(await fill(world, 100), 300)).toBe(true);
    expect(quotasMiB(world)).toEqual([143, 143, 143]);
  });
});
