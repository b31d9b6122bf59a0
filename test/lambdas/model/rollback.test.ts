import { beforeEach, describe, expect, test } from 'vitest';
import { UnreadableRecordError } from '../../../contracts/lib/errors.ts';
import { readStored, toStored } from '../../../contracts/lib/unknown-fields.ts';
import { serveQueue } from '../../../lambdas/engine/queue.ts';
import { sweepDisks } from '../../../lambdas/features/1-cluster/disks/sweep.ts';
import { versionGate as gate } from '../../../lambdas/features/1-cluster/versions/gate.ts';
import { noteRetirements } from '../../../lambdas/features/3-maintenance/repair/sweep/retirement.ts';
import { firstRollout } from '../../../lambdas/features/5-oversight/fleet/rollout.ts';
import { serveFleet } from '../../../lambdas/features/5-oversight/fleet/sweep/turns.ts';
import { removeOrphans } from '../../../lambdas/features/5-oversight/monitoring/steps.ts';
import { sweepCellHealth } from '../../../lambdas/features/5-oversight/triage/sweep/cell.ts';
import { sweepReservations } from '../../../lambdas/functions/sweep/reservations.ts';
import { type TenantRecord, tenantRecordSchema } from '../../../lambdas/model/record/tenant.ts';
import { untilHealthy, type World } from '../../fakes/sim/world.ts';
import { makeUnreadable } from '../../fakes/unreadable.ts';
import { created, settled } from '../features/membership/support.ts';

const silent = { info() {}, warn() {}, error() {} };
let world: World;
beforeEach(async () => {
  world = await created({}, { version: '3.6.16' });
});

test('unknown fields survive the writes of sweeps, reports, backups and a repair', async () => {
  const { store } = world;
  const [get, save] = [store.get.bind(store), store.save.bind(store)];
  const [lost, kept] = world.ecs.alive('acme');
  // The item as the table would hold it. Every read and write goes through the same functions as in the adapter.
  let item = structuredClone((await get('acme'))!);
  const parts = () => [
    item,
    item.spec,
    item.spec.backup,
    item.status,
    item.incarnation,
    item.pki!,
    item.members[kept!.memberName]!,
  ];
  for (const part of parts()) Object.assign(part, { newer: true });
  store.get = async () => readStored(tenantRecordSchema, item).data;
  store.save = async (next, version) => {
    await save(next, version);
    item = toStored(tenantRecordSchema, next);
  };

  world.ecs.end(lost!, 'Host EC2 terminated');
  await world.settle(5);
  expect(await settled(world, 600, 3_700)).toEqual([]);
  expect(item.members).not.toHaveProperty(lost!.memberName);
  expect(parts()).toMatchObject(parts().map(() => ({ newer: true })));
});

describe('with one unreadable tenant', () => {
  /** The disks and reservations of a cell are swept at such a time. */
  const round = { now: () => new Date('2030-01-01T00:00:00Z'), sleep: async () => {} };
  const deps = () => {
    const { cell, store, clock, dispatcher, ids, volumes, ecs: runtime, members: nannies } = world;
    return { cell, store, clock, dispatcher, ids, volumes, runtime, nannies, log: silent, gate };
  };
  const read = async (tenantId: string): Promise<TenantRecord> => (await world.store.get(tenantId))!;
  let repair: () => void;
  beforeEach(async () => {
    await world.createTenant('birch', { version: '3.6.16' });
    await untilHealthy(world, 'birch');
    repair = makeUnreadable(world.store, 'acme');
  });

  test('its members are not told to leave, and its messages are not retried', async () => {
    const { memberName, taskArn, ip } = world.ecs.alive('acme')[0]!;
    const caller = { session: taskArn.split('/').at(-1)!, sourceIp: ip };
    expect((await world.callJoin('storage', { tenantId: 'acme', memberName }, caller)).status).toBe(500);
    const Records = [{ messageId: '1', body: '{"tenantId":"acme"}' }];
    expect(await serveQueue({ Records }, silent, read)).toEqual({ batchItemFailures: [] });
  });

  test('the sweep keeps its disks and goes on to those of the others', async () => {
    for (const tenantId of ['acme', 'birch']) {
      const createdAt = '2020-01-01T00:00:00.000Z';
      world.volumes.leave({ volumeId: `vol-${tenantId}`, tenantId, memberName: 'mformer00', createdAt });
    }
    await sweepDisks({ ...deps(), clock: round });
    expect(world.volumes.removed).toEqual([]);
    expect((await read('birch')).disks?.leftSince).toBeDefined();
  });

  test('the sweep keeps its reservation and corrects those of the others', async () => {
    const { store, cell } = world;
    const at = '2020-01-01T00:00:00.000Z';
    for (const tenantId of ['acme', 'ghost'])
      await store.reserveCell(cell.id, tenantId, { members: 3, at }, 9);
    store.idsInCell = async () => ['birch'];
    await sweepReservations({ ...deps(), clock: round });
    expect(Object.keys(await store.reservations(cell.id))).toEqual(['acme', 'birch']);
  });

  test('its alarms stay, and those of a deleted tenant are removed', async () => {
    const removed: string[] = [];
    const ensure = async (tenantId: string) => ({
      changed: removed.push(tenantId),
      unfinished: false,
      firing: [],
    });
    const alarms = { tenants: async () => ['acme', 'ghost'], ensure };
    await removeOrphans({ ...deps(), alarms, settings: undefined as never });
    expect(removed).toEqual(['ghost']);
  });

  test('a retirement notice still reaches the others', async () => {
    const taskArns = ['acme', 'birch'].map((tenantId) => world.ecs.alive(tenantId)[0]!.taskArn);
    expect(await noteRetirements(deps(), [{ taskArns, date: undefined }])).toBe(1);
  });

  test('a fleet upgrade holds it until it is readable, and upgrades the others', async () => {
    const { store, clock } = world;
    const createdAt = clock.now().toISOString();
    const asked = {
      rolloutId: '01R',
      version: '3.6.18',
      requestedBy: 'ops',
      createdAt,
      bakeMinutes: 0,
      events: [],
    };
    await store.saveRollout({ ...firstRollout({ ...asked, canary: ['birch'] }), recordVersion: 1 }, 0);
    const serving = serveFleet(deps(), new Date(clock.now().getTime() + 3_600_000));
    await world.until(async () => (await store.getRollout())?.held.length === 1, 1_200);
    expect(await store.getRollout()).toMatchObject({
      state: 'running',
      patched: 1,
      held: [{ tenantId: 'acme', reason: 'its record is unreadable' }],
    });
    repair();
    await world.until(async () => (await store.getRollout())?.state === 'done', 1_200);
    expect(await store.getRollout()).toMatchObject({ patched: 2 });
    await Promise.all([serving, world.settle(10)]);
  });
});

test("an unreadable fleet upgrade does not stop the sweep's round", async () => {
  const { cell, store, clock, dispatcher, ids } = world;
  store.getRollout = () => Promise.reject(new UnreadableRecordError('FLEET PATCH'));
  const written: object[] = [];
  await sweepCellHealth({
    cell,
    store,
    clock,
    log: silent,
    metrics: { fleet: (figures) => void written.push(figures) },
  });
  await serveFleet({ cell, store, clock, dispatcher, ids, log: silent, gate }, new Date(8.64e15));
  expect(written).toMatchObject([{ SweepRounds: 1 }]);
});
