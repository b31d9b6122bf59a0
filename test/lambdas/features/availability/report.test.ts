import { describe, expect, test } from 'vitest';
import { withConditionList } from '../../../../lambdas/engine/phase.ts';
import { updateTenant } from '../../../../lambdas/engine/update-tenant.ts';
import { withSeenAt } from '../../../../lambdas/features/1-cluster/health/changes.ts';
import { apiOver } from '../../api/over-world.ts';
import { createWorld } from '../../api/world.ts';
import { healed, kill, record, started } from '../repair/world.ts';
import { ask, asleep, backedUp, restore } from '../restore/world.ts';

describe('of a simulated tenant', () => {
  async function scene(spec = {}) {
    const world = await started({}, spec);
    const api = await apiOver(world);
    await world.settle(60);
    const replaced = async () => {
      await world.until(async () => (await record(world)).incarnation.number > 1, 600);
      await world.until(healed(world), 600);
      await world.settle(60);
    };
    return { world, replaced, report: async () => (await api.send('GET', '/availability')).body };
  }

  test('a recovery is one outage, with its cause and its loss', async () => {
    const { world, replaced, report } = await scene({ volume: 'ephemeral' });
    await backedUp(world, 1_000);
    const struckAt = world.clock.nowMs;
    kill(world, 3);
    await replaced();
    const { outages, seconds, readyShare } = await report();
    expect(outages).toMatchObject([
      { reason: 'QuorumLost', isPlanned: false, isOngoing: false, discarded: [{ afterRevision: 1_000 }] },
    ]);
    expect(Date.parse(outages[0].from) - struckAt).toBeLessThan(15_000);
    expect([seconds.unknown, seconds.down, readyShare]).toEqual([
      0,
      outages[0].seconds,
      seconds.ready / (seconds.ready + seconds.down),
    ]);
  });

  test('the time without a member is degraded, and still ready', async () => {
    const { world, report } = await scene();
    kill(world, 1);
    await world.settle(300);
    const { degraded, degradedSeconds, readyShare } = await report();
    expect([degraded.length, degradedSeconds > 0, degradedSeconds < 200, readyShare]).toEqual([
      1,
      true,
      true,
      1,
    ]);
  });

  test('a wake that hangs is an outage after its allowance', async () => {
    const { world, report } = await scene();
    await ask(world, 'hibernate');
    await world.until(asleep(world), 600);
    world.ecs.onRunning = () => undefined;
    await ask(world, 'wake');
    await world.settle(900);
    const { outages, seconds } = await report();
    expect(outages).toMatchObject([{ isOngoing: true, isPlanned: false }]);
    expect(seconds.down).toBeCloseTo(600, -2);
  });

  test('a restore is a planned outage', async () => {
    const { world, replaced, report } = await scene();
    await backedUp(world, 1_000);
    await restore(world);
    await replaced();
    expect((await report()).outages).toMatchObject([
      { isPlanned: true, discarded: [{ afterRevision: 1_000 }] },
    ]);
  });

  test('a creation, a hibernation and a wake are no outages', async () => {
    const { world, replaced, report } = await scene();
    await ask(world, 'hibernate');
    await world.until(asleep(world), 600);
    await world.settle(1_800);
    await ask(world, 'wake');
    await replaced();
    const { seconds, ...rest } = await report();
    expect([rest.readyShare, rest.excluded.length, seconds.unknown, seconds.excluded > 1_800]).toEqual([
      1,
      2,
      0,
      true,
    ]);
  });
});

describe('the report', () => {
  async function observed() {
    const world = createWorld();
    await world.send('PUT', '/v1/tenants/acme', {});
    await world.finishCreation('acme');
    /** Saves an observation, and lets time pass. */
    const see = async (status: 'True' | 'False' | 'Unknown', seconds: number, more = {}, reason = status) => {
      const since = world.deps.clock.now().toISOString();
      const conditions = [{ type: 'Ready', status, reason, message: '', since } as const];
      await updateTenant(world.deps, (await world.store.get('acme'))!, (tenant) => ({
        ...withSeenAt(withConditionList(tenant, conditions), since),
        ...more,
      }));
      world.advance(seconds * 1000);
    };
    const report = async (query = '') =>
      (await world.send('GET', `/v1/tenants/acme/availability${query}`)).body;
    return { world, see, report };
  }

  test('counts the time without observations as unknown, also while it lasts', async () => {
    const { see, report } = await observed();
    await see('True', 120);
    await see('True', 3_600);
    expect((await report()).seconds).toMatchObject({ ready: 120, unknown: 3_600 });
    await see('True', 60);
    expect((await report()).seconds).toMatchObject({ ready: 180, unknown: 3_600, down: 0 });
  });

  test('counts Unknown as an outage only if the tenant turns out not to be ready', async () => {
    const { see, report } = await observed();
    for (const status of ['True', 'Unknown', 'True', 'Unknown', 'False'] as const) await see(status, 10);
    expect(await report()).toMatchObject({
      seconds: { ready: 20, unknown: 10, down: 20 },
      outages: [{ isOngoing: true }],
    });
  });

  test('does not date an outage back over hours of Unknown', async () => {
    const { see, report } = await observed();
    await see('True', 10);
    await see('Unknown', 7_200);
    await see('False', 10);
    expect((await report()).seconds.unknown).toBeGreaterThan(6_000);
  });

  test('is a range if some time is unknown', async () => {
    const { see, report } = await observed();
    await see('True', 60);
    await see('Unknown', 180);
    expect(await report()).toMatchObject({ readyShare: 1, readyShareRange: { least: 0.25, most: 1 } });
  });

  test('counts unreachable hours that end in a recovery as an outage', async () => {
    const { see, report } = await observed();
    await see('True', 10);
    await see('Unknown', 7_200, {}, 'MembersUnconfirmed');
    await see('False', 10, {}, 'QuorumLost');
    expect((await report()).seconds).toMatchObject({ down: 7_210, unknown: 0 });
  });

  test('counts a move as an outage only if it was given up', async () => {
    const { see, report } = await observed();
    await see('True', 10);
    await see('False', 30, {}, 'Moved');
    expect(await report()).toMatchObject({ outages: [], readyShare: 1 });
    await see('True', 10);
    expect((await report()).outages).toMatchObject([{ seconds: 30, isPlanned: true }]);
  });

  test('counts a hibernation that was given up as an outage', async () => {
    const { see, report } = await observed();
    await see('True', 10);
    await see('False', 30, { operation: { operationId: 'op', kind: 'hibernate' } });
    await see('True', 10);
    expect((await report()).outages).toMatchObject([{ seconds: 30, isPlanned: true }]);
  });

  test('vouches for quiet days, but not for those of which an older release wrote no history', async () => {
    const { world, see, report } = await observed();
    world.advance(86_400_000);
    for (let n = 0; n < 3 * 288; n++) await see('True', 300);
    expect((await report()).seconds).toMatchObject({ unknown: 86_400, ready: 3 * 86_400 });
    const { items } = await world.store.listEvents('acme', { limit: 50 });
    expect(items.filter((event) => event.ready)).toHaveLength(1);
    world.advance(5 * 86_400_000);
    await world.write('acme', (tenant) => withSeenAt(tenant, world.deps.clock.now().toISOString()));
    expect((await report()).seconds.unknown).toBeGreaterThan(6 * 86_400);
  });

  test('cuts an outage to the period, however many events follow it', async () => {
    const { see, report } = await observed();
    await see('True', 60);
    await see('False', 7_200);
    for (let n = 0; n < 80; n++) await see(n % 2 ? 'False' : 'True', 10);
    expect(await report('?since=2026-11-22T13:00:00Z&until=2026-11-22T13:10:00Z')).toMatchObject({
      readyShare: 0,
      outages: [{ seconds: 600, isOngoing: false }],
    });
  });

  test('covers at most 13 months, and nothing of a deleted tenant of the name', async () => {
    const { world, see, report } = await observed();
    await see('False', 500 * 86_400);
    expect((await report('?since=2020-01-01T00:00:00Z')).seconds.down).toBe(397 * 86_400);
    expect((await report('?until=2020-01-01T00:00:00Z')).detail).toContain('13 months');
    await world.store.remove('acme', (await world.store.get('acme'))!.recordVersion);
    await world.send('PUT', '/v1/tenants/acme', {});
    world.advance(60_000);
    expect(await report()).toMatchObject({ readyShare: null, outages: [], seconds: { excluded: 60 } });
  });
});
