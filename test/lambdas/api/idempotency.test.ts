import { beforeEach, describe, expect, test, vi } from 'vitest';
import { createWorld, type World } from './world.ts';

let world: World;
beforeEach(() => {
  world = createWorld();
});
const put = (id: string, spec: unknown, key: string) =>
  world.send('PUT', `/v1/tenants/${id}`, { spec }, { headers: { 'idempotency-key': key } });

test('same key and same request: the same answer, although the state has changed since', async () => {
  const first = await put('acme', { members: 1 }, 'one');
  await world.finishCreation('acme');
  const again = await put('acme', { members: 1 }, 'one');
  expect(again.status).toBe(202);
  expect(again.body).toEqual(first.body);
  expect((await put('acme', { members: 1 }, 'two')).status).toBe(200);
});

test('same key and another query is 422', async () => {
  await put('acme', { members: 1 }, 'one');
  const headers = { 'idempotency-key': 'one' };
  const other = await world.send(
    'PUT',
    '/v1/tenants/acme?ifAbsent=true',
    { spec: { members: 1 } },
    { headers },
  );
  expect(other.status).toBe(422);
});

test('same key and another request is 422', async () => {
  await put('acme', { members: 1 }, 'one');
  const other = await put('acme', { members: 3 }, 'one');
  expect(other.status).toBe(422);
  expect(other.body).toMatchObject({
    code: 'idempotency-mismatch',
    detail: expect.stringMatching(/new key/),
  });
  const method = await world.send('DELETE', '/v1/tenants/acme', undefined, {
    headers: { 'idempotency-key': 'one' },
  });
  expect(method.status).toBe(422);
});

test('two tenants can use the same key', async () => {
  await put('acme', { members: 1 }, 'one');
  expect((await put('bravo', { members: 3 }, 'one')).status).toBe(202);
});

test('a refusal is not kept: the same request may succeed later', async () => {
  await put('acme', { deletionProtection: true }, 'create');
  const remove = () =>
    world.send('DELETE', '/v1/tenants/acme', undefined, { headers: { 'idempotency-key': 'gone' } });
  expect((await remove()).status).toBe(409);
  await world.send('PATCH', '/v1/tenants/acme', { spec: { deletionProtection: false } });
  expect((await remove()).status).toBe(202);
});

test('a key is forgotten after 24 hours', async () => {
  await put('acme', { members: 1 }, 'one');
  world.advance(25 * 3600_000);
  expect((await put('acme', {}, 'one')).status).toBe(200);
});

describe('after an attempt that has started its operation, but stored no answer', () => {
  const hibernate = (key: string) =>
    world.send('POST', '/v1/tenants/acme/hibernate', undefined, { headers: { 'idempotency-key': key } });
  let started: string;
  beforeEach(async () => {
    await put('acme', {}, 'create');
    await world.finishCreation('acme');
    vi.spyOn(world.store, 'appendEvent').mockRejectedValueOnce(new Error('timed out'));
    expect((await hibernate('one')).status).toBe(500);
    started = (await world.store.get('acme'))!.operation!.operationId;
  });

  test('only the same key gets that operation', async () => {
    expect((await hibernate('two')).body.code).toBe('operation-under-way');
    expect(await hibernate('one')).toMatchObject({
      status: 202,
      body: { operation: { operationId: started } },
    });
  });

  test('a retry does not start it again after it has ended', async () => {
    await world.send('POST', `/v1/tenants/acme/operations/${started}/cancel`);
    expect((await hibernate('one')).body.operation.operationId).toBe(started);
    expect((await world.store.get('acme'))!.operation).toBeUndefined();
  });
});
