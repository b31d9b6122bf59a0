import { expect, test } from 'vitest';
import { updateTenant } from '../../../../lambdas/engine/update-tenant.ts';
import { versionGate as gate } from '../../../../lambdas/features/1-cluster/versions/gate.ts';
import { firstRollout } from '../../../../lambdas/features/5-oversight/fleet/rollout.ts';
import { serveFleet } from '../../../../lambdas/features/5-oversight/fleet/sweep/turns.ts';
import type { TenantRecord } from '../../../../lambdas/model/record/tenant.ts';
import { created } from '../membership/support.ts';

const rolloutOf = (now: Date, canary: string[] = []) => ({
  ...firstRollout({
    rolloutId: '01ROLLOUT',
    version: '3.6.18',
    requestedBy: 'arn:aws:iam::1:user/ops',
    createdAt: now.toISOString(),
    canary,
    bakeMinutes: 0,
    events: [],
  }),
  recordVersion: 1,
});

/** Runs the turns of the fleet patch, as a sweep does. */
function serve({ cell, store, clock, dispatcher, ids }, seconds = 600) {
  const log = { info() {}, warn() {}, error() {} };
  const deadline = new Date(clock.now().getTime() + seconds * 1_000);
  return serveFleet({ cell, store, clock, dispatcher, ids, log, gate }, deadline);
}

test('a fleet upgrade brings its tenants to the release with ordinary upgrade operations', async () => {
  const world = await created({}, { version: '3.6.16' });
  const { store, clock } = world;
  await store.saveRollout(rolloutOf(clock.now(), ['acme']), 0);
  const serving = serve(world);
  await world.until(async () => (await store.getRollout())?.state === 'done', 500);
  expect(await store.getRollout()).toMatchObject({ state: 'done', patched: 1, patching: [], held: [] });
  await world.settle(10);
  await serving;
  const { items } = await store.listOperations('acme', { limit: 10 });
  expect(items[0]).toMatchObject({
    kind: 'patch',
    state: 'succeeded',
    requestedBy: 'arn:aws:iam::1:user/ops',
  });
  const members = Object.values((await store.get('acme'))!.members);
  expect(members.map(({ made }) => made?.version)).toEqual(['3.6.18', '3.6.18', '3.6.18']);
  expect((await store.get('acme'))!.adjustments).toEqual({
    version: { requested: '3.6.16', value: '3.6.18', cause: 'fleet-patch' },
  });
});

test('a fleet upgrade also replaces members that run the release with an older image', async () => {
  const world = await created({}, { version: '3.6.18' });
  const { store, clock, cell } = world;
  await updateTenant(world, (await store.get('acme'))!, (tenant) => ({
    ...tenant,
    members: Object.fromEntries(
      Object.entries(tenant.members).map(([name, member]) => {
        const made = { ...member.made!, taskDefinition: member.made!.taskDefinition.replace(/:1$/, ':0') };
        return [name, { ...member, made }];
      }),
    ),
  }));
  await world.look('acme', 'sweep');
  const upToDate = async () =>
    (await store.get('acme'))!.status.conditions.find(({ type }) => type === 'UpToDate');
  expect(await upToDate()).toMatchObject({ status: 'False', reason: 'ImageDiffers' });
  const taskDefinitions = { [cell.id]: cell.taskDefinitions };
  await store.saveRollout({ ...rolloutOf(clock.now()), taskDefinitions }, 0);
  const serving = serve(world);
  await world.until(async () => (await store.getRollout())?.state === 'done', 500);
  expect(await store.getRollout()).toMatchObject({ patched: 1, passedOver: 0 });
  await world.settle(10);
  await serving;
  expect(world.ecs.tasks.size).toBe(6);
  expect(await upToDate()).toMatchObject({ status: 'True' });
  const { items } = await store.listEvents('acme', { limit: 500 });
  expect(items.map(({ message }) => message).join()).toContain('the image of a later deploy');
});

test('two sweeps that work on the fleet upgrade at the same time start each tenant once', async () => {
  const world = await created({}, { version: '3.6.16' });
  const { store, clock } = world;
  await store.saveRollout(rolloutOf(clock.now(), ['acme']), 0);
  const serving = [serve(world), serve(world)];
  await world.until(async () => (await store.getRollout())?.state === 'done', 500);
  expect(await store.getRollout()).toMatchObject({ state: 'done', patched: 1 });
  await world.settle(10);
  await Promise.all(serving);
  const { items } = await store.listOperations('acme', { limit: 10 });
  expect(items.filter(({ kind }) => kind === 'patch')).toHaveLength(1);
});

/** A tenant whose maintenance window opens in three days, and an urgent fleet patch that runs to its end. */
async function patchedUrgently(change: (tenant: TenantRecord) => TenantRecord) {
  const world = await created({}, { version: '3.6.16' });
  const { store, clock } = world;
  const day = (['wed', 'thu', 'fri', 'sat', 'sun', 'mon', 'tue'] as const)[clock.now().getUTCDay()]!;
  const maintenanceWindow = { days: [day], start: '03:00', minutes: 60 };
  await updateTenant(world, (await store.get('acme'))!, (tenant) =>
    change({ ...tenant, spec: { ...tenant.spec, maintenanceWindow } }),
  );
  await store.saveRollout({ ...rolloutOf(clock.now(), ['acme']), ignoreWindows: true }, 0);
  const serving = serve(world);
  await world.until(async () => (await store.getRollout())?.state === 'done', 500);
  await world.settle(10);
  await serving;
  const tenant = (await store.get('acme'))!;
  expect(Object.values(tenant.members).map(({ made }) => made?.version)).toEqual([
    '3.6.18',
    '3.6.18',
    '3.6.18',
  ]);
  expect(tenant.spec.maintenanceWindow).toEqual(maintenanceWindow);
  return { store, tenant };
}

test('an urgent fleet patch passes the maintenance window, for which other operations keep waiting', async () => {
  const resize = { operationId: '01RESIZE', kind: 'resize', wanted: { size: 'large' } } as const;
  const { store, tenant } = await patchedUrgently((before) => ({ ...before, deferred: [resize] }));
  expect(tenant.deferred).toMatchObject([resize]);
  const { items } = await store.listEvents('acme', { limit: 500 });
  expect(items.map(({ message }) => message).join()).toContain('regardless of the maintenance window');
});

test("an urgent fleet patch starts the tenant's own waiting patch instead of a second one", async () => {
  const patch = { operationId: '01PATCH', kind: 'patch', wanted: { version: '3.6.17' } } as const;
  const { store, tenant } = await patchedUrgently((before) => ({ ...before, deferred: [patch] }));
  expect(tenant.deferred).toBeUndefined();
  const { items } = await store.listOperations('acme', { limit: 10 });
  expect(items.filter(({ kind }) => kind === 'patch')).toMatchObject([
    { operationId: '01PATCH', state: 'succeeded' },
  ]);
});

/** The end of a fleet patch during which a follower fails its readiness check for some seconds. */
async function patchedWithUnreadyFollower(seconds: number) {
  const world = await created({}, { version: '3.6.16' });
  const { store, clock, members } = world;
  const { name } = Object.values((await store.get('acme'))!.members).find(({ seen }) => !seen.isLeader)!;
  await store.saveRollout(rolloutOf(clock.now(), ['acme']), 0);
  const serving = serve(world, 900);
  await world.until(async () => Object.keys((await store.get('acme'))!.members).length === 4, 60);

  const follower = members.members.get(name)!;
  follower.lies = 'not-ready';
  await members.report(name);
  await world.settle(seconds);
  delete follower.lies;
  await members.report(name);

  await world.until(async () => (await store.getRollout())?.state !== 'running', 800);
  await world.settle(10);
  await serving;
  const { items } = await store.listOperations('acme', { limit: 10 });
  return { rollout: await store.getRollout(), operations: items.map(({ kind }) => kind) };
}

// Real etcd does that after a transfer of leadership, which is a step of every patch.
test('a single failed readiness check neither begins a repair nor stops the fleet patch', async () => {
  const { rollout, operations } = await patchedWithUnreadyFollower(3);
  expect(rollout).toMatchObject({ state: 'done', patched: 1 });
  expect(operations).not.toContain('remediate');
});

test('a member that stays unready for 15 seconds is repaired, and stops the fleet patch', async () => {
  const { rollout, operations } = await patchedWithUnreadyFollower(15);
  expect(rollout).toMatchObject({
    state: 'stopped',
    stopped: { reason: expect.stringContaining('readiness') },
  });
  expect(operations).toContain('remediate');
});
