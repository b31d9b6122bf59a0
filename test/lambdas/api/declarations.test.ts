import { beforeEach, describe, expect, test } from 'vitest';
import { withAdjustedSpec } from '../../../lambdas/features/1-cluster/operations/adjustments.ts';
import { withSpaceTried } from '../../../lambdas/model/record/space.ts';
import { createWorld, type World } from './world.ts';

const path = '/v1/tenants/acme';
const declared = { members: 3, version: '3.6.15', size: 'small', quotaMiB: 100 };
let world: World;
let creation: string;

const put = (more: object = {}, body: object = {}) =>
  world.send('PUT', path, { spec: { ...declared, ...more }, ...body });
const patch = (spec: object) => world.send('PATCH', path, { spec });
const adjust = (
  ...[values, cause]: [Parameters<typeof withAdjustedSpec>[1], Parameters<typeof withAdjustedSpec>[2]]
) => world.write('acme', (tenant) => withAdjustedSpec(tenant, values, cause));
/** Ends the current operation as its function would. */
async function end(state: 'succeeded' | 'failed'): Promise<void> {
  const { operationId } = (await world.store.get('acme'))!.operation!;
  const operation = (await world.store.getOperation('acme', operationId))!;
  await world.store.putOperation({ ...operation, state, endedAt: operation.createdAt });
  await world.write('acme', ({ operation: _, ...tenant }) => tenant);
}
async function expectDone(more: object = {}): Promise<void> {
  const before = await world.store.get('acme');
  const { status, body } = await put(more);
  expect([status, body.operation]).toMatchObject([200, { operationId: creation, state: 'succeeded' }]);
  expect(await world.store.get('acme')).toEqual(before);
}

beforeEach(async () => {
  world = createWorld();
  creation = (await world.whileDefault(declared.version, put)).body.operation.operationId;
  await world.finishCreation('acme');
});

describe('a repeated declaration', () => {
  test('succeeds while an unrelated resize waits for its window, and after its cancellation', async () => {
    await patch({ maintenanceWindow: 'wed 03:00 2h' });
    const { operationId } = (await patch({ storageGiB: 12 })).body.operation;
    await expectDone();
    expect((await put({}, { fast: true })).status).toBe(200);
    expect((await world.send('POST', `${path}/operations/${operationId}/cancel`, {})).status).toBe(200);
    await expectDone();
  });

  test('succeeds while an unrelated resize runs, and after it has failed', async () => {
    await patch({ storageGiB: 12 });
    await expectDone();
    await end('failed');
    await expectDone();
  });

  test.each([
    [{ storageGiB: 12 }],
    [{ members: 5 }],
    [{ version: '3.6.18' }],
    [{ size: 'large', maintenanceWindow: 'wed 03:00 2h' }],
  ])('returns its own operation until that has ended: %j', async (more) => {
    const { operationId } = (await put(more)).body.operation;
    const { status, body } = await put(more);
    expect([status, body.operation]).toMatchObject([200, { operationId, state: 'pending' }]);
  });

  test('with a minor version does not wait for a patch within that minor', async () => {
    await patch({ version: '3.6.18' });
    await expectDone({ version: '3.6' });
  });

  test('returns one stored operation when the creation is no longer known', async () => {
    const { store } = world;
    const list = store.listOperations.bind(store);
    store.listOperations = async (...request) => ({
      items: (await list(...request)).items.filter(({ kind }) => kind !== 'create'),
    });
    const { operation } = (await put()).body;
    expect((await world.send('GET', `${path}/operations/${operation.operationId}`)).body.state).toBe(
      'succeeded',
    );
    expect((await put()).body.operation).toEqual(operation);
  });

  test('reports no success for a tenant that has failed', async () => {
    await world.write('acme', (tenant) => ({
      ...tenant,
      status: { phase: 'failed', reason: 'no capacity', since: tenant.createdAt, conditions: [] },
    }));
    expect((await put()).body.operation).toMatchObject({ state: 'failed', message: 'no capacity' });
  });
});

describe('a value that the control plane has chosen', () => {
  test('stays through several repairs and a fleet patch', async () => {
    await adjust({ quotaMiB: 150, size: 'medium', storageGiB: 20 }, 'repair');
    await adjust({ quotaMiB: 200 }, 'repair');
    await adjust({ version: '3.6.18' }, 'fleet-patch');
    await expectDone({ storageGiB: 10 });
    await expectDone({ quotaMiB: 120 });
    const { tenant } = (await put({ recovery: 'approve' })).body;
    expect(tenant.spec).toMatchObject({
      quotaMiB: 200,
      size: 'medium',
      version: '3.6.18',
      recovery: 'approve',
    });
    expect(tenant.adjustments.quotaMiB).toEqual({ requested: 100, value: 200, cause: 'repair' });
  });

  test.each([50, 300])(
    'gives way to a declared quota of %i, which is outside its range',
    async (quotaMiB) => {
      await adjust({ quotaMiB: 200 }, 'repair');
      expect((await put({ quotaMiB })).body.tenant.spec.quotaMiB).toBe(quotaMiB);
    },
  );

  test('gives way to PATCH, and does not come back', async () => {
    await adjust({ quotaMiB: 200 }, 'repair');
    expect((await patch({ quotaMiB: 100 })).body.tenant.spec.quotaMiB).toBe(100);
    await end('succeeded');
    await expectDone();
  });

  test('is what a declaration returns to after a change by a user', async () => {
    await adjust({ quotaMiB: 200 }, 'repair');
    await patch({ quotaMiB: 400 });
    await end('succeeded');
    expect((await put()).body.tenant.spec.quotaMiB).toBe(200);
  });

  test('stays in both directions while autoscaling is on, and no longer', async () => {
    await put({ autoscale: 'micro..large' });
    for (const size of ['large', 'micro'] as const) {
      await adjust({ size }, 'autoscale');
      await expectDone({ autoscale: 'micro..large' });
    }
    expect((await put({ autoscale: 'off' })).body.tenant.spec.size).toBe('small');
  });

  test('gives way to a newly declared size, from which autoscaling starts again', async () => {
    await put({ autoscale: 'micro..large' });
    await adjust({ size: 'large' }, 'autoscale');
    expect((await put({ size: 'medium' })).body.tenant.spec.size).toBe('medium');
    await end('succeeded');
    await adjust({ size: 'large' }, 'autoscale');
    await expectDone({ size: 'medium' });
  });
});

test('a new ceiling for the quota ends the pause before the next attempt to make room', async () => {
  await world.write('acme', (tenant) => withSpaceTried(tenant, world.deps.clock.now()));
  await patch({ autoQuotaMiB: '4GiB' });
  expect((await world.store.get('acme'))?.space?.triedAt).toBeUndefined();
});
