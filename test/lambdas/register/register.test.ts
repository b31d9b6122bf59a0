import { expect, test } from 'vitest';
import { admissionType, register, registrationType } from '../../../lambdas/functions/register/register.ts';
import type { ApiCell } from '../../../lambdas/model/cell.ts';
import { type CellRegistration, cellsOf } from '../../../lambdas/model/cell-registration.ts';
import type { CustomResourceEvent } from '../../../lambdas/model/custom-resource.ts';
import { cell as base } from '../api/world.ts';

const cell = { ...base, id: 'c4' };

function cellWith(tenants: string[] | Error) {
  const items = new Map<string, CellRegistration>();
  const registry = {
    list: async () => [...items.values()],
    async put(described: ApiCell, state = items.get(described.id)?.state ?? 'complete') {
      if (tenants instanceof Error) throw tenants;
      items.set(described.id, { cell: described, state });
    },
  };
  const store = { idsInCell: async () => (Array.isArray(tenants) ? tenants : Promise.reject(tenants)) };
  return {
    send: (RequestType: string, ResourceType: string, more: object = {}) =>
      register(
        {
          RequestType,
          ResourceType,
          PhysicalResourceId: 'c4',
          ResourceProperties: {},
          ...more,
        } as CustomResourceEvent,
        { cell, registry, store },
      ),
    /** The cell as the API sees it. */
    seen: () => cellsOf([...items.values()]).map(({ closed }) => (closed ? 'closed' : 'open'))[0],
  };
}

test('a cell takes tenants only while all of its stacks exist', async () => {
  const { send, seen } = cellWith([]);
  const states = [];
  for (const [request, type] of [
    ['Create', registrationType],
    ['Update', registrationType],
    ['Create', admissionType],
    ['Update', registrationType],
    ['Delete', admissionType],
    ['Delete', registrationType],
  ] as const) {
    expect(await send(request, type)).toEqual({ status: 'SUCCESS', physicalId: 'c4' });
    states.push(seen());
  }
  expect(states).toEqual(['closed', 'closed', 'open', 'open', 'closed', undefined]);
});

test.each([admissionType, registrationType])('%s is not deleted while the cell has tenants', async (type) => {
  const { send, seen } = cellWith(['g', 'f', 'e', 'd', 'c', 'b', 'a']);
  await send('Create', admissionType);
  expect(await send('Delete', type)).toMatchObject({
    status: 'FAILED',
    reason: expect.stringMatching(
      /^7 tenants exist \(a, b, c, d, e, and 2 more\) in cell c4.*nanny delete a --yes/,
    ),
  });
  expect(seen()).toBe('open');
  const allowed = { ResourceProperties: { DestroyWithTenants: 'true' } };
  expect(await send('Delete', type, allowed)).toMatchObject({ status: 'SUCCESS' });
});

test('a failed creation can be rolled back, and a deletion fails if the tenants cannot be listed', async () => {
  const { send } = cellWith(new Error('no table'));
  const { status, physicalId, reason } = await send('Create', registrationType);
  expect([status, reason]).toEqual(['FAILED', expect.stringContaining('no table')]);
  expect((await send('Delete', registrationType, { PhysicalResourceId: physicalId })).status).toBe('SUCCESS');
  expect((await send('Delete', registrationType)).status).toBe('FAILED');
});

test('cells are listed in the order of their numbers', () => {
  const registered = ['c10', 'c2', 'c1'].map((id) => ({ cell: { ...cell, id }, state: 'complete' as const }));
  expect(cellsOf(registered).map(({ id }) => id)).toEqual(['c1', 'c2', 'c10']);
});
