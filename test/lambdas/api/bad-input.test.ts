import { beforeAll, describe, expect, test } from 'vitest';
import { cases } from './bad-requests.ts';
import { createWorld, signed, type World } from './world.ts';

/** Common mistakes of callers, each with its status and a helpful message. None of them changes any state. */
let world: World;
beforeAll(async () => {
  world = createWorld();
  await world.send('PUT', '/v1/tenants/acme', {});
  await world.finishCreation('acme');
  await world.send('PUT', '/v1/tenants/young', {});
});

describe('bad input', () => {
  test('is tried in at least 25 ways', () => expect(cases.length).toBeGreaterThanOrEqual(25));

  test.each(cases)('$what is $status', async (one) => {
    const before = JSON.stringify(await world.store.list({ limit: 100 }));
    const method = one.method ?? 'PUT';
    const answer = await world.send(method, one.path ?? '/v1/tenants/fresh', one.body, {
      ...(one.headers ? { headers: one.headers } : {}),
      env: one.env ?? signed(),
    });
    expect({ status: answer.status, text: answer.text }).toMatchObject({ status: one.status });
    expect(answer.headers.get('content-type')).toBe('application/problem+json');
    expect(answer.body).toMatchObject({
      status: one.status,
      code: one.code ?? 'invalid-request',
      type: `urn:etcd-nanny:problem:${one.code ?? 'invalid-request'}`,
      requestId: 'req-1',
    });
    expect(answer.body.detail).toMatch(one.detail ?? /.{20,}/);
    const found = Object.fromEntries(
      (answer.body.problems ?? []).map((problem: { field: string; message: string }) => [
        problem.field,
        problem.message,
      ]),
    );
    expect(Object.keys(found).sort()).toEqual(Object.keys(one.problems ?? {}).sort());
    for (const [field, message] of Object.entries(one.problems ?? {})) expect(found[field]).toMatch(message);
    expect(answer.text).not.toMatch(/\.ts:\d+|node_modules/);
    expect(JSON.stringify(await world.store.list({ limit: 100 }))).toBe(before);
  });

  test('a stored tenant whose name ends in a hyphen can be read and deleted', async () => {
    const old = createWorld();
    await old.store.create({ ...(await world.store.get('young'))!, tenantId: 'young-' });
    expect((await old.send('GET', '/v1/tenants')).body.items).toMatchObject([{ tenantId: 'young-' }]);
    expect((await old.send('GET', '/v1/tenants/young-')).status).toBe(200);
    expect((await old.send('DELETE', '/v1/tenants/young-')).status).toBe(202);
  });

  test('a refused version says why', async () => {
    const versions = await world.send('GET', '/v1/versions');
    const { version, reason } = versions.body.refused[0];
    const answer = await world.send('PUT', '/v1/tenants/fresh', { spec: { version } });
    expect(answer.status).toBe(400);
    expect(answer.body.problems[0].message).toContain(`etcd ${version} is refused: ${reason}`);
  });

  test('an internal error returns no details to the caller, and logs them', async () => {
    const broken = createWorld();
    broken.store.get = () => Promise.reject(new Error('secret detail'));
    const answer = await broken.send('GET', '/v1/tenants/acme');
    expect(answer.status).toBe(500);
    expect(answer.text).not.toContain('secret');
    expect(answer.body.detail).toContain('req-1');
    expect(broken.logged).toMatchObject([
      { level: 'error', message: 'request failed' },
      { message: 'request', status: 500 },
    ]);
  });
});
