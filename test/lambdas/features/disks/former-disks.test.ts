import { describe, expect, test } from 'vitest';
import type { World } from '../../../fakes/sim/world.ts';
import { apiOver } from '../../api/over-world.ts';
import { agree, kill, openQuestion, serves, started, told } from '../repair/world.ts';
import { backedUp } from '../restore/world.ts';

describe('a second restore has undone the first, and only disks of earlier clusters are left', () => {
  /** The first cluster reaches revision 900. The second begins from 500, and the third from 800 of the first. */
  async function lost(loseFirstDisk: boolean): Promise<World> {
    const world = await started({}, { members: 1, volume: 'ebs' });
    const api = await apiOver(world);
    world.members.reach(900);
    await backedUp(world, 500, 900);
    for (const to of [500, 800]) {
      if (loseFirstDisk && to === 500) world.ecs.alive('acme')[0]!.diskStays = false;
      expect(await api.ended(await api.ask('POST', '/restore', { to }))).toMatchObject({
        state: 'succeeded',
      });
      await world.settle(60);
    }
    world.diskless = true;
    kill(world, 1);
    for (const key of world.members.bucket.keys()) world.members.bucket.damage(key);
    await world.settle(900);
    return world;
  }

  test('the disk that has the most of the lost data is chosen, not the one with the highest revision', async () => {
    const world = await lost(false);
    expect(await openQuestion(world)).toMatchObject({ revision: 800 });
    await agree(world);
    expect(await world.until(serves(world, 4), 300)).toBe(true);
    expect((await told(world)).join('\n')).toContain('Incarnation 4 begins from revision 900');
  });

  test('the question about the abandoned cluster states the revision at which it diverged', async () => {
    expect(await openQuestion(await lost(true))).toMatchObject({
      revision: 500,
      text: expect.stringContaining('Anything written after revision 500 is lost'),
    });
  });
});
