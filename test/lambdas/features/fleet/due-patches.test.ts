import { beforeEach, describe, expect, test } from 'vitest';
import { previousRelease, release } from '../../../../contracts/release.ts';
import { updateTenant } from '../../../../lambdas/engine/update-tenant.ts';
import { versionGate as gate } from '../../../../lambdas/features/1-cluster/versions/gate.ts';
import { startDuePatch } from '../../../../lambdas/features/5-oversight/fleet/sweep/start-due.ts';
import { serveFleet } from '../../../../lambdas/features/5-oversight/fleet/sweep/turns.ts';
import type { ApiCell } from '../../../../lambdas/model/cell.ts';
import { membersIn, withMembers } from '../../../../lambdas/model/members.ts';
import { createWorld, type World } from '../../api/world.ts';
import { created } from '../membership/support.ts';

const offered = ['3.5.35', '3.5.37', '3.6.16', '3.6.18'];
const log = { info() {}, warn() {}, error() {} };
const path = '/v1/fleet/patch';

/** One round of the sweep, in a deployment whose cells have these images. */
function round(
  { store, clock, ids }: Pick<World['deps'], 'store' | 'clock' | 'ids'>,
  images: ApiCell['image'][] = [{ release, etcdVersions: offered }],
  unsafeReleases: string[] = [],
) {
  const taskDefinitions = { ebs: 'ebs:2', ephemeral: 'ephemeral:2' };
  const cells = images.map((image, n) => ({ id: `cell-${n + 1}`, taskDefinitions, image }) as ApiCell);
  const registry = { list: async () => cells.map((cell) => ({ cell, state: 'complete' as const })) };
  return startDuePatch({ store, clock, ids, log, registry, unsafeReleases });
}

describe('after a deploy', () => {
  let world: World;
  const rollout = () => world.store.getRollout();
  async function tenantOn(tenantId: string, version: string) {
    await world.whileDefault(version, () => world.send('PUT', `/v1/tenants/${tenantId}`, {}));
    await world.finishCreation(tenantId);
  }
  async function finish() {
    const { recordVersion, ...rest } = (await rollout())!;
    await world.store.saveRollout(
      { ...rest, state: 'done', recordVersion: recordVersion + 1 },
      recordVersion,
    );
    await round(world.deps);
  }
  beforeEach(async () => {
    world = createWorld({ versions: { default: '3.6.18', offered } });
    await tenantOn('acme', '3.5.35');
    await tenantOn('bravo', '3.6.16');
  });

  test('each minor version with an unsafe tenant gets one fleet patch, which observes the windows', async () => {
    await round(world.deps);
    const first = (await rollout())!;
    expect(first).toMatchObject({ state: 'running', version: '3.5.37', bakeMinutes: 60, wave: 0 });
    expect(first.ignoreWindows).toBeUndefined();
    expect(first.events[0]!.message).toContain('etcd 3.5.35 is unsafe');
    await round(world.deps);
    expect(await rollout()).toEqual(first);
    await finish();
    expect(await rollout()).toMatchObject({ state: 'running', version: '3.6.18' });
    await finish();
    expect(await rollout()).toMatchObject({ state: 'done', version: '3.6.18' });
  });

  test.each([
    ['of the previous release', { release: previousRelease, etcdVersions: offered }],
    ['with other versions', { release, etcdVersions: ['3.6.16'] }],
  ])('nothing starts while a cell has an image %s', async (_, image) => {
    await round(world.deps, [{ release, etcdVersions: offered }, image]);
    expect(await rollout()).toBeUndefined();
    await round(world.deps);
    expect((await rollout())?.state).toBe('running');
  });

  test('a stopped patch holds back the others, and nothing starts until a deploy brings a new mark', async () => {
    await round(world.deps);
    await world.send('POST', `${path}/stop`);
    const stopped = (await rollout())!;
    world.advance(86_400_000);
    await round(world.deps);
    expect(await rollout()).toEqual({ ...stopped, state: 'stopped' });
    await round(world.deps, [{ release, etcdVersions: [...offered, '3.7.5'] }]);
    expect(await rollout()).toMatchObject({ state: 'running', version: '3.5.37' });
  });

  test('a stopped patch does not come back after the patch of an operator', async () => {
    await round(world.deps);
    await world.send('POST', `${path}/stop`);
    await world.send('POST', path, { version: '3.6' });
    await finish();
    await finish();
    expect(await rollout()).toMatchObject({ state: 'done', version: '3.6.18' });
  });

  test('an unsafe image is a new mark', async () => {
    await round(world.deps);
    await world.send('POST', `${path}/stop`);
    world.advance(86_400_000);
    await round(world.deps, undefined, [previousRelease]);
    expect((await rollout())?.state).toBe('running');
  });

  test('the patch of an operator goes first, and the automatic one follows', async () => {
    await round(world.deps);
    expect((await world.send('GET', `${path}/preview?version=3.6`)).body.blockedBy).toBeUndefined();
    expect((await world.send('POST', path, { version: '3.6' })).status).toBe(202);
    await finish();
    expect(await rollout()).toMatchObject({ state: 'running', version: '3.5.37' });
  });
});

describe('a running tenant', () => {
  const reporting = async (version: string, nannyRelease: string, unsafeReleases = [previousRelease]) => {
    const world = await created({}, { version });
    await updateTenant(world, (await world.store.get('acme'))!, (tenant) =>
      withMembers(
        tenant,
        membersIn(tenant, 'voting').map((member) => ({
          ...member,
          seen: { ...member.seen!, release: nannyRelease },
        })),
      ),
    );
    await round(world, undefined, unsafeReleases);
    return world;
  };

  test('starts no patch if it is safe', async () => {
    expect(await (await reporting('3.6.18', release)).store.getRollout()).toBeUndefined();
    expect(await (await reporting('3.6.18', previousRelease, [])).store.getRollout()).toBeUndefined();
  });

  test('starts one if only its image is unsafe', async () => {
    const rollout = await (await reporting('3.6.18', previousRelease)).store.getRollout();
    expect(rollout?.events[0]?.message).toContain(`image of release ${previousRelease} is unsafe`);
  });

  test('is patched an hour after the deploy, and not before', async () => {
    const world = await reporting('3.6.16', release);
    const { store, clock, cell, dispatcher, ids } = world;
    const serve = async (seconds: number) => {
      const deadline = new Date(clock.now().getTime() + seconds * 1_000);
      const serving = serveFleet({ store, clock, cell, dispatcher, ids, log, gate }, deadline);
      await world.settle(seconds);
      await serving;
      return Object.values((await store.get('acme'))!.members).map(({ made }) => made?.version);
    };
    expect(await serve(3_600)).toEqual(Array(3).fill('3.6.16'));
    expect(await serve(500)).toEqual(Array(3).fill('3.6.18'));
  });
});
