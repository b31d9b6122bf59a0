import { beforeEach, expect, test } from 'vitest';
import { sweepReservations } from '../../../lambdas/functions/sweep/reservations.ts';
import { dueShard } from '../../../lambdas/model/due-shard.ts';
import { tenantRecord } from '../../contracts/tenant-record.ts';
import { InMemoryTenantStore } from '../../fakes/in-memory-tenant-store.ts';
import { simCell } from '../../fakes/sim/cell.ts';

const cell = { ...simCell, id: 'c1' };
const log = { info: () => {}, warn: () => {}, error: () => {} };
let store: InMemoryTenantStore;
let now: Date;
beforeEach(() => {
  store = new InMemoryTenantStore();
  now = new Date('2026-11-22T12:00:00Z');
});
const round = () => sweepReservations({ cell, store, log, clock: { now: () => now, sleep: async () => {} } });
const long = '2026-11-22T11:00:00.000Z';

test('releases the reservation of a request that was interrupted before it wrote a record', async () => {
  await store.reserveCell('c1', 'ghost', { members: 3, at: long }, 9);
  await round();
  expect(await store.reservations('c1')).toEqual({});
});

test('keeps a reservation while its request may still be in progress', async () => {
  await store.reserveCell('c1', 'coming', { members: 3, at: '2026-11-22T11:55:00.000Z' }, 9);
  await round();
  expect(Object.keys(await store.reservations('c1'))).toEqual(['coming']);
});

test('keeps the reservation of a tenant that has a record, even if the index does not show it yet', async () => {
  await store.reserveCell('c1', 'acme', { members: 3, at: long }, 9);
  await store.create(tenantRecord('acme', { cell: 'c1' }));
  store.idsInCell = async () => [];
  await round();
  expect(Object.keys(await store.reservations('c1'))).toEqual(['acme']);
});

test('releases the reservation of a tenant that is in another cell', async () => {
  await store.create(tenantRecord('acme', { cell: 'c2' }));
  await store.reserveCell('c1', 'acme', { members: 3, at: long }, 9);
  await round();
  expect(await store.reservations('c1')).toEqual({});
});

test('creates reservations for tenants that predate the reservation count', async () => {
  const { spec } = tenantRecord('acme');
  await store.create(tenantRecord('acme', { cell: 'c1', spec: { ...spec, members: 5 } }));
  await round();
  expect((await store.reservations('c1')).acme).toMatchObject({ members: 5 });
});

test('corrects the number of members of a scaled tenant within sixteen rounds', async () => {
  await store.create(tenantRecord('acme', { cell: 'c1' }));
  await store.reserveCell('c1', 'acme', { members: 1, at: long }, 9);
  let rounds = 0;
  while ((await store.reservations('c1')).acme?.members !== 3 && rounds < 17) {
    await round();
    now = new Date(now.getTime() + 10 * 60_000);
    rounds++;
  }
  expect(rounds).toBeLessThanOrEqual(16);
  expect(dueShard('acme')).toBeLessThan(16);
});

test('works only every tenth minute', async () => {
  await store.reserveCell('c1', 'ghost', { members: 3, at: long }, 9);
  now = new Date('2026-11-22T12:03:00Z');
  await round();
  expect(Object.keys(await store.reservations('c1'))).toEqual(['ghost']);
});
