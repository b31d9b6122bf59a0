import { beforeEach, expect, test } from 'vitest';
import { watchOrigin } from '../../../../lambdas/features/4-lifecycle/rebuild/steps/origin.ts';
import { createSource, type Source } from '../../../fakes/source-bucket.ts';
import { createWorld, type World } from '../../api/world.ts';

let source: Source;
let world: World;
let pages: number;

beforeEach(async () => {
  source = await createSource();
  world = createWorld({ restoreSources: ['old'], sourceOf: () => source });
  world.advance(3_600_000);
  await world.send('POST', '/v1/sources/old/tenants/acme/restore', { oldClusterStopped: true });
  pages = 0;
});

/** Five minutes later. @returns the newest line of the timeline */
async function check(): Promise<string> {
  world.advance(5 * 60_000);
  await watchOrigin(
    { ...world.deps, metrics: { fleet: ({ OldClusterActive = 0 }) => (pages += OldClusterActive) } },
    'acme',
  );
  return (await world.store.listEvents('acme', { limit: 1 })).items[0]!.message;
}

test('an old cluster that stays down, or only takes snapshots, does not page', {
  tags: 'exhaustive',
}, async () => {
  source.addFull(30, { at: new Date(world.deps.clock.now().getTime() + 1_000) });
  expect([await check(), pages]).toEqual([expect.stringContaining('Restore from bucket'), 0]);
});

test('writes of the old cluster after the failover page for as long as they continue', async () => {
  await check();
  source.addDelta(31, 40, world.deps.clock.now());
  expect(await check()).toContain('The old cluster is active: it saved revision 40');
  source.addDelta(41, 50, world.deps.clock.now());
  await check();
  await check();
  expect(pages).toBe(2);
});

test('deltas from before the failover that arrive late are reported, and do not page', async () => {
  source.addDelta(31, 40);
  expect([await check(), pages]).toEqual([
    expect.stringContaining('after the failover. This cluster lacks them'),
    0,
  ]);
});

test('the watch ends when the old tenant is deleted', async () => {
  source.descriptor.tombstones.push({ id: source.tenant.id });
  expect(await check()).toContain('no longer watched');
  expect((await world.store.get('acme'))?.origin?.watch).toBeUndefined();
});
