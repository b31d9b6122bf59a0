import { describe, expect, test } from 'vitest';
import { problemsOf, World } from '../../../fakes/sim/world.ts';
import { ask, asleep, backedUp, healed, record, restore, started } from './world.ts';

/** Begins an operation while nothing can be launched in the zone. */
type Begin = (zone: string, members: 1 | 3) => Promise<World>;

const create: Begin = async (zone, members) => {
  const world = new World();
  world.fullZones.add(zone);
  await world.createTenant('acme', { members });
  return world;
};

const restoreInPlace: Begin = async (zone, members) => {
  const world = await started({}, { members });
  await backedUp(world, 1_000);
  world.fullZones.add(zone);
  await restore(world);
  return world;
};

const wake: Begin = async (zone, members) => {
  const world = await started({}, { members });
  await ask(world, 'hibernate');
  await world.until(asleep(world), 120);
  world.fullZones.add(zone);
  await ask(world, 'wake');
  return world;
};

const zonesOf = async (world: World): Promise<string[]> =>
  Object.values((await record(world)).members).map(({ zone }) => zone);

describe.each([
  ['a creation', create],
  ['a restore in place', restoreInPlace],
  ['a wake', wake],
])('%s while a zone is out', (_name, begin) => {
  async function finished(zone: string, members: 1 | 3): Promise<World> {
    const world = await begin(zone, members);
    await world.until(healed(world), 300);
    expect(await problemsOf(world, 'acme')).toEqual([]);
    expect(await zonesOf(world)).not.toContain(zone);
    return world;
  }

  test.each(['us-east-1a', 'us-east-1b', 'us-east-1c'])('finishes for one member (%s)', async (zone) => {
    await finished(zone, 1);
  });

  test('finishes for three members, which are spread again when the zone is back', async () => {
    const world = await finished('us-east-1a', 3);
    world.fullZones.clear();
    await world.until(async () => new Set(await zonesOf(world)).size === 3 && (await healed(world)()), 1_800);
    expect((await zonesOf(world)).sort()).toEqual(['us-east-1a', 'us-east-1b', 'us-east-1c']);
  });
});
