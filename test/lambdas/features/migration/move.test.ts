import { describe, expect, test } from 'vitest';
import { wantsAlarms } from '../../../../lambdas/features/5-oversight/monitoring/alarms.ts';
import { untilHealthy, type World } from '../../../fakes/sim/world.ts';
import { fence, moving, to } from './moving.ts';
import { migrateFrom } from './world.ts';

function raiseFence(world: World) {
  const cluster = [...world.members.members.values()][0]!.raft!;
  cluster.alarms = [{ etcdId: fence, alarm: 'CORRUPT' }];
  return cluster;
}
const lose = (world: World, count: number) =>
  Promise.all(
    world.ecs
      .alive('acme')
      .slice(0, count)
      .map(({ taskArn }) => world.ecs.stop(world.cell, taskArn, 'a test')),
  );

describe('the old tenant of a move', () => {
  test.each([0, 1, 2])(
    'stays fenced, launches nothing and raises no alarm after the loss of %i members',
    async (lost) => {
      const { world, api, record, depart } = await moving();
      await depart('held');
      const cluster = raiseFence(world);
      await depart('moved');
      const [launched, since] = [world.ecs.tasks.size, world.figures.length];
      await lose(world, lost);
      await world.settle(1_800);
      expect([cluster.corruptAlarm, world.ecs.tasks.size, wantsAlarms(await record())]).toEqual([
        true,
        launched,
        false,
      ]);
      expect([world.figures.slice(since), world.blockedAt, world.errors]).toEqual([[], [], []]);
      const { phase, departure, requests } = (await api.send('GET', '')).body;
      expect([phase, departure.to]).toEqual(['moved', to]);
      for (const name of ['restore', 'wake', 'scale', 'issue', 'revoke'])
        expect(requests[name].reason, name).toContain('has moved to "next" at https://west.test');
    },
  );

  test("uses none of its team's vCPUs and storage once its members have stopped", async () => {
    const teams = [{ name: 'a', prefix: 'ac', limits: {}, labels: {} }];
    const { world, call, depart } = await moving(3, { teams });
    await depart('held');
    expect((await call('GET', 'teams/a')).body.usage).toMatchObject({ vcpu: 1.5, storageGiB: 63 });
    await depart('stopping');
    await world.settle(300);
    expect((await call('GET', 'teams/a')).body.usage).toMatchObject({ tenants: 1, vcpu: 0, storageGiB: 0 });
  });

  test('loses its members and DNS records at the end, keeps its backups, and cannot be released then', async () => {
    const { world, api, record, depart } = await moving();
    const backups = await world.store.listBackups('acme');
    await depart('held');
    await lose(world, 2);
    await depart('stopping');
    expect((await depart('released')).status).toBe(409);
    await world.settle(300);
    expect([(await record()).departure!.state, world.ecs.alive('acme'), world.errors]).toEqual([
      'stopped',
      [],
      [],
    ]);
    expect([...world.names.services.values()].map(({ instances }) => instances.size)).toEqual([0]);
    expect([backups.length > 0, await world.store.listBackups('acme')]).toEqual([true, backups]);
    await api.ask('DELETE', '');
    expect(await world.until(async () => (await record()) === undefined)).toBe(true);
  });

  test.each([0, 2])(
    'is unfenced and repaired once it is released, after the loss of %i members',
    async (lost) => {
      const { world, api, depart } = await moving();
      await depart('held');
      expect((await api.send('DELETE', '')).status).toBe(409);
      raiseFence(world);
      await lose(world, lost);
      await depart('released');
      await world.settle(60);
      expect(await untilHealthy(world, 'acme')).toBe(true);
      expect((await api.send('GET', '')).body.conditions[0]).toMatchObject({ type: 'Ready', status: 'True' });
    },
  );

  test('with one member is unfenced once it is released, although nothing confirms its data', async () => {
    const { world, depart } = await moving(1);
    await depart('held');
    const cluster = raiseFence(world);
    const launched = world.ecs.tasks.size;
    await depart('released');
    await world.settle(20);
    expect([cluster.corruptAlarm, world.ecs.tasks.size]).toEqual([false, launched]);
  });

  test('is not held by a late request, nor released or taken by another attempt', async () => {
    const { depart } = await moving();
    await depart('released');
    expect((await depart('held')).status).toBe(409);
    expect((await depart('held', { fence: 'fece2', deadline: '2020-01-01T00:00:00.000Z' })).status).toBe(409);
    expect((await depart('held', { fence: 'fece2' })).status).toBe(200);
    expect((await depart('released')).body.phase).toBe('moved');
    expect((await depart('held', { fence: 'fece3' })).status).toBe(409);
  });

  test.each([0, 2, 3])(
    'does not serve again when the table is restored to before the move and %i members are gone',
    async (lost) => {
      const { world, record, depart } = await moving();
      const before = await record();
      await depart('held');
      const cluster = raiseFence(world);
      await depart('moved');
      await world.settle(30);
      await lose(world, lost);
      const { recordVersion } = await record();
      await world.store.save({ ...before, recordVersion: recordVersion + 1 }, recordVersion);
      await world.settle(400);
      expect([cluster.corruptAlarm, (await record()).incarnation.number]).toEqual([true, 1]);
      await Promise.all([world.control.rebuild('acme', false), world.settle(60)]);
      expect((await record()).status.phase).toBe('moved');
    },
  );
});

test('a fence of which the control plane was not told stays, and pages', async () => {
  const { world } = await moving();
  const cluster = raiseFence(world);
  await world.settle(400);
  expect([cluster.corruptAlarm, world.figures.at(-1)!.figures.WriteMargin]).toEqual([true, -1]);
});

describe('the new tenant of a move', () => {
  async function arriving(teams = []) {
    const all = await moving(3, { teams });
    const oldTenant = { ...to, tenantId: 'acme', id: (await all.record()).id, generation: 1 };
    const arrive = async (more = {}) => {
      const { ca } = (await all.call('POST', 'moves/acme/ca')).body;
      return all.call('PUT', 'moves/next/arrival', { ca, oldTenant, migrateFrom, ...more });
    };
    return { ...all, arrive };
  }

  test('has the same CA, and refuses it after a rotation', async () => {
    const { world, api, record, arrive } = await arriving();
    expect((await arrive()).body.migration.oldTenant.tenantId).toBe('acme');
    await world.settle(30);
    expect((await world.store.get('next'))!.pki!.caBundle).toBe((await record()).pki!.caBundle);
    await api.ended(await api.ask('POST', '/ca/rotate', { retireOldNow: true }));
    expect((await arrive()).body.detail).toContain('has been rotated');
  });

  const team = (name, prefix) => ({ name, prefix, limits: {}, labels: {} });

  test.each([
    ['goes to another team', [team('a', 'ac'), team('b', 'ne')], false],
    ['goes to no team', [team('a', 'ac')], false],
    ['joins its first team', [team('b', 'ne')], true],
  ])('that %s keeps the certificates only if no team loses it', async (_, teams, keepsCa) => {
    const { world, api, call, record, arrive } = await arriving(teams);
    await api.send('POST', '/credentials', { user: 'app' });
    await arrive();
    await world.settle(30);
    expect((await arrive()).body.migration.keepsCa).toBe(keepsCa);
    expect((await world.store.get('next'))!.pki!.caBundle === (await record()).pki!.caBundle).toBe(keepsCa);
    expect((await call('GET', 'tenants/next/credentials')).body.total).toBe(Number(keepsCa));
  });

  test('keeps the values that a new tenant cannot get', async () => {
    const { world, arrive } = await arriving();
    const spec = { users: { app: { write: ['/app/*'] } }, labels: { 'team ': ' pay' } };
    await arrive({ spec });
    expect((await world.store.get('next'))?.spec).toMatchObject(spec);
  });

  test.each([
    [{ cell: 'c9' }, 'There is no cell "c9"'],
    [{ ca: 'text' }, 'must be the answer of exportCa'],
    [{ spec: { version: '3.5' } }, 'does not accept the spec'],
  ])('is not created with %j', async (more, detail) => {
    const { world, arrive } = await arriving();
    expect(await arrive(more)).toMatchObject({
      status: 400,
      body: { detail: expect.stringContaining(detail) },
    });
    expect(await world.store.get('next')).toBeUndefined();
  });
});
