import { describe, expect, test, vi } from 'vitest';
import { claimsOf } from '../../../../lambdas/features/4-lifecycle/handover/claim.ts';
import type { World } from '../../../fakes/sim/world.ts';
import { apiOver } from '../../api/over-world.ts';
import { healed, kill, record, serves, started, told } from '../repair/world.ts';

const claimant = async (world: World) => ({ tenantId: 'acme', id: (await record(world)).id });
const claimed = ({ control }: World) =>
  [...control.descriptors.claims.values()].flat().map(({ incarnation }) => incarnation);

async function hibernate(world: World): Promise<void> {
  const api = await apiOver(world);
  await api.ended(await api.ask('POST', '/hibernate'));
}

async function wake(world: World): Promise<void> {
  if ((await record(world)).status.phase !== 'hibernated') await hibernate(world);
  await (await apiOver(world)).ask('POST', '/wake');
}

describe.each<[string, (world: World) => unknown]>([
  ["a recovery in the survivor's task", (world) => kill(world, 2)],
  ['a recovery from a backup', (world) => kill(world, 3)],
  ['a restore', async (world) => (await apiOver(world)).ask('POST', '/restore', { to: 'newest' })],
  ['a wake', wake],
])('%s', (_what, begin) => {
  test('claims its incarnation, also if the answer to the first write is lost', async () => {
    const world = await started();
    const { descriptors } = world.control;
    const claim = descriptors.claim.bind(descriptors);
    descriptors.claim = async (...args) => {
      descriptors.claim = claim;
      await claim(...args);
      throw new Error('The connection was reset.');
    };
    await begin(world);
    expect(await world.until(serves(world, 2), 900)).toBe(true);
    expect(claimed(world)).toEqual([2]);
  });

  test('is blocked by the claim of another attempt, and the tenant goes on after a rebuild', async () => {
    const world = await started();
    const api = await apiOver(world);
    if (begin === wake) await hibernate(world);
    await world.control.descriptors.claim(await claimant(world), { incarnation: 2, attempt: 'another' });
    await begin(world);
    expect(await world.until(serves(world, 2), 900)).toBe(false);
    expect((await told(world)).join()).toMatch(/already claimed .* "nanny rebuild acme"/);

    const { actions } = await world.control.rebuild('acme');
    expect(actions.join()).toContain('"nanny restore acme --to newest --yes", then "nanny resume acme"');
    await api.ask('POST', '/restore', { to: 'newest' });
    expect((await api.send('POST', '/resume')).status).toBeLessThan(300);
    expect(await world.until(serves(world, 3), 900)).toBe(true);
    await world.settle(300);
    const { status, highestRevision } = await record(world);
    expect([status.phase, world.ecs.alive('acme').length, world.errors]).toEqual(['available', 3, []]);
    // Incarnation 2 would have begun a billion above the first.
    expect(highestRevision).toBeGreaterThan(3e9);
  });
});

test.each([
  ['before', undefined],
  ['into', 'verify'],
])(
  'a record rewound %s a recovery does not repeat an incarnation that its descriptor has missed',
  async (_when, stage) => {
    const world = await started();
    world.control.descriptors.refusesWrites = true;
    const save = vi.spyOn(world.store, 'save');
    kill(world, 3);
    expect(await world.until(serves(world, 2), 900)).toBe(true);
    await world.until(healed(world));
    kill(world, 3);
    const [old] = save.mock.calls.find(([saved]) => saved.handover?.stage.name === stage)!;
    world.store.overwrite('acme', old);
    expect(await world.until(async () => (await record(world)).incarnation.number > 1, 1_800)).toBe(false);
    expect((await told(world)).join()).toContain('already claimed');
  },
);

test("a recovery in the survivor's task does without a claim while S3 is down", async () => {
  const world = await started();
  world.control.descriptors.down = true;
  kill(world, 2);
  expect(await world.until(serves(world, 2), 120)).toBe(true);
  expect(claimed(world)).toEqual([]);
});

test("claims are deleted with a deleted tenant's backups", async () => {
  const world = await started();
  await wake(world);
  await world.until(serves(world, 2));
  const prefix = claimsOf(await claimant(world));
  await world.deleteTenant('acme');
  await world.settle(120);
  expect([...world.control.descriptors.claims.keys()]).toEqual([prefix]);
  const deletedAt = new Date(world.clock.now().getTime() - 36 * 86_400_000).toISOString();
  const tombstone = (await world.store.getTombstone('acme'))!;
  await world.store.putTombstone({ ...tombstone, deletedAt, nextCheckAt: deletedAt });
  await world.settle(120);
  expect(claimed(world)).toEqual([]);
});
