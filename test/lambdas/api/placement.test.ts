import { beforeEach, describe, expect, test } from 'vitest';
import { createApp } from '../../../lambdas/functions/api/app.ts';
import { loadOf } from '../../../lambdas/model/reservation.ts';
import { InMemoryTenantStore } from '../../fakes/in-memory-tenant-store.ts';
import { cell, createWorld, signed, type World } from './world.ts';

const cells = ['c1', 'c2', 'c3'].map((id) => ({ ...cell, id }));
let world: World;
beforeEach(() => {
  world = createWorld({ cells, maxTenants: 1000, maxTenantsPerCell: 3 });
});

const create = (id: string, spec: Record<string, unknown> = {}, of = world) =>
  of.send('PUT', `/v1/tenants/${id}`, { spec });
const cellOf = async (id: string) => (await world.store.get(id))?.cell;
const loads = async () =>
  Promise.all(cells.map(async ({ id }) => loadOf(await world.store.reservations(id)).tenants));

describe('a new tenant', () => {
  test('goes into the emptiest cell', async () => {
    for (const id of ['aa', 'bb', 'cc', 'dd']) expect((await create(id)).status).toBe(202);
    expect(await Promise.all(['aa', 'bb', 'cc', 'dd'].map(cellOf))).toEqual(['c1', 'c2', 'c3', 'c1']);
  });

  test('is weighted by its members: five members fill a cell more than one', async () => {
    await create('five', { members: 5 });
    await create('one', { members: 1 });
    await create('uno', { members: 1 });
    await create('eins', { members: 1 });
    expect(await loads()).toEqual([1, 2, 1]);
    await world.finishCreation('one');
    await world.send('PATCH', '/v1/tenants/one', { spec: { members: 5 } });
    expect(loadOf(await world.store.reservations('c2')).members).toBe(6);
  });

  test('is spread over the cells even if many arrive at the same moment, and no cell exceeds its limit', async () => {
    const ids = Array.from({ length: 14 }, (_, n) => `burst-${n}`);
    const answers = await Promise.all(ids.map((id) => create(id)));
    expect(answers.filter(({ status }) => status === 202)).toHaveLength(9);
    for (const { status, body } of answers.filter((answer) => answer.status !== 202)) {
      expect(status).toBe(409);
      expect(body.code).toBe('no-room');
      expect(body.detail).toMatch(
        /the limit is 3 tenants per cell, and c1 has 3, c2 has 3, c3 has 3\. Delete a tenant, raise max/,
      );
    }
    expect(await loads()).toEqual([3, 3, 3]);
  });

  test('requested twice at the same moment takes one reservation', async () => {
    await Promise.all(Array.from({ length: 6 }, () => create('acme')));
    expect((await loads()).reduce((sum, n) => sum + n)).toBe(1);
    expect(await world.store.reservations((await cellOf('acme'))!)).toHaveProperty('acme');
  });

  test('uses the reservation of an earlier, interrupted request', async () => {
    await world.store.reserveCell('c3', 'acme', { members: 3, at: '2026-11-22T11:00:00.000Z' }, 3);
    await create('acme');
    expect(await cellOf('acme')).toBe('c3');
    expect(await loads()).toEqual([0, 0, 1]);
  });

  test('releases its reservation when another request has created the tenant in another cell first', async () => {
    class Slow extends InMemoryTenantStore {
      override async create(record: Parameters<InMemoryTenantStore['create']>[0]): Promise<void> {
        // Meanwhile another request has placed the tenant in c2 and created it.
        await super.reserveCell('c2', record.tenantId, { members: 3, at: record.createdAt }, 3);
        await super.create({ ...record, cell: 'c2' });
        return super.create(record);
      }
    }
    world = createWorld({ cells, store: new Slow(), maxTenants: 10, maxTenantsPerCell: 3 });
    expect((await create('acme')).status).toBe(200);
    const { store } = world.deps;
    expect(await store.reservations('c1')).toEqual({});
    expect(Object.keys(await store.reservations('c2'))).toEqual(['acme']);
  });

  test('uses a full cell again after another tenant has left it', async () => {
    for (let n = 0; n < 9; n++) await create(`t-${n}`);
    expect((await create('late')).body.code).toBe('no-room');
    await world.store.releaseCell('c2', 't-1');
    expect((await create('late')).status).toBe(202);
    expect(await cellOf('late')).toBe('c2');
  });
});

test('the fleet says how full each cell is', async () => {
  await create('aa', { members: 5 });
  await create('bb');
  const { body } = await world.send('GET', '/v1/fleet');
  expect(body).toEqual({
    tenants: 2,
    maxTenants: 1000,
    cells: [
      { cell: 'c1', tenants: 1, members: 5, maxTenantsPerCell: 3 },
      { cell: 'c2', tenants: 1, members: 3, maxTenantsPerCell: 3 },
      { cell: 'c3', tenants: 0, members: 0, maxTenantsPerCell: 3 },
    ],
  });
});

describe('a closed cell', () => {
  const closing = (...ids: string[]) =>
    createWorld({ cells: cells.map((each) => ({ ...each, closed: ids.includes(each.id) })) });

  test('gets no new tenants, and the fleet says so', async () => {
    world = closing('c1', 'c3');
    for (const id of ['aa', 'bb']) await create(id);
    expect(await loads()).toEqual([0, 2, 0]);
    const { body } = await world.send('GET', '/v1/fleet');
    expect(body.cells.map(({ closed }: { closed?: true }) => closed)).toEqual([true, undefined, true]);
  });

  test('is named when no cell is left', async () => {
    const { body } = await create('aa', {}, closing('c1', 'c2', 'c3'));
    expect(body).toMatchObject({ code: 'no-room', detail: expect.stringMatching(/closedCells.*c1, c2, c3/) });
  });
});

test('the API reads the cells for each request, and asks to retry while none is registered', async () => {
  let registered: typeof cells = [];
  const app = createApp({ ...world.deps, cells: async () => registered });
  const fleet = () => app.request('/v1/fleet', {}, signed());
  const refused = await fleet();
  expect([refused.status, await refused.json()]).toMatchObject([503, { code: 'no-cells' }]);
  registered = cells;
  expect(await (await fleet()).json()).toMatchObject({ cells: { length: 3 } });
});
