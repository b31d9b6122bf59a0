import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { createWorld } from './world.ts';

const path = '/v1/tenants/acme';
const users = { app: { write: ['/app/'] }, reader: { read: [''] } };

async function withTenant(spec = {}) {
  const world = createWorld();
  await world.send('PUT', path, { spec: { users, ...spec } });
  await world.finishCreation('acme');
  const ask = (wish) => world.send('POST', `${path}/plan`, wish);
  const plan = async (wish) => (await ask({ keepUsers: true, ...wish })).body;
  const specNow = async () => (await world.send('GET', path)).body.spec;
  return { world, ask, plan, specNow };
}

/** An effect that needs a confirmation ends in "!". */
const codesOf = ({ effects }) =>
  effects.map(({ code, needsConfirmation }) => code + (needsConfirmation ? '!' : ''));

describe('the effects', () => {
  test.for([
    [{}, { auth: 'off' }, ['opens-access!']],
    [{}, { auth: 'off', users: {} }, ['opens-access!']],
    [{}, { users: { app: users.app } }, ['removes-access!', 'interrupts-clients']],
    [{}, { users: { ...users, app: { read: ['/app/'] } } }, ['removes-access!']],
    [{}, { users: { ...users, app: { write: ['/app/one/'] } } }, ['removes-access!', 'interrupts-clients']],
    [{}, { users: { ...users, app: { write: ['/'] } } }, ['opens-access']],
    [
      {},
      { users: { ...users, app: { write: ['/other/'] } } },
      ['opens-access', 'removes-access!', 'interrupts-clients'],
    ],
    [{}, { users: { ...users, constructor: { read: ['/'] } } }, ['opens-access']],
    [{}, { users: { ...users, idle: {} } }, []],
    [{}, { users: { ...users, app: { write: ['/app/', '/app/one/'] } } }, []],
    [{ auth: 'off' }, { users: {} }, []],
    [{ auth: 'off' }, { auth: 'on' }, ['removes-access!', 'interrupts-clients']],
    [{ auth: 'off', users: { app: { write: [''] } } }, { auth: 'on' }, []],
    [{}, { grpc: 'shared' }, ['interrupts-clients']],
    [{ dnsNames: ['etcd.example.com'] }, { dnsNames: [] }, ['interrupts-clients']],
    [{ maxTxnOps: 512 }, { maxTxnOps: 128 }, ['interrupts-clients']],
    [{}, { members: 5 }, ['raises-price']],
    [{}, { members: 1 }, []],
    [{}, { labels: { tier: 'gold' } }, []],
  ])('with %j, %j has %j, in the plan and in the answer to the write', async ([before, spec, codes]) => {
    const { world, plan } = await withTenant(before);
    const planned = await plan({ action: 'change', spec });
    expect([planned.action, codesOf(planned)]).toEqual(['change', codes]);
    expect((await plan({ action: 'declare', spec })).effects).toEqual(planned.effects);
    const harmless = await world.send('PATCH', `${path}?ifPlan=harmless`, { spec });
    const isGrave = codes.some((code) => code.endsWith('!'));
    expect(harmless.body.code).toBe(isGrave ? 'needs-confirmation' : undefined);
    const { body } = isGrave
      ? await world.send('PATCH', `${path}?ifPlan=${planned.requests[0].ifPlan}`, { spec })
      : harmless;
    expect(body.effects).toEqual(planned.effects);
  });

  test('a new tenant needs no confirmation', async () => {
    const world = createWorld();
    const spec = { auth: 'off', version: '3.6' };
    const { body } = await world.send('POST', `${path}/plan`, { action: 'declare', spec });
    expect([body.action, codesOf(body)]).toEqual(['create', ['opens-access', 'raises-price']]);
    expect(body.changes).toContainEqual({ field: 'version', to: '3.6.18', when: 'operation' });
    const created = await world.send('PUT', `${path}?ifPlan=${body.requests[0].ifPlan}`, { spec });
    expect([created.status, created.body.effects]).toEqual([202, body.effects]);
  });
});

describe('a plan', () => {
  test('says when each field changes, and sends a version last', async () => {
    const window = { days: ['sat'], start: '03:00', minutes: 60 };
    const { plan } = await withTenant({ version: '3.5', maintenanceWindow: window });
    const spec = { version: '3.6', size: 'medium', deletionProtection: true, members: 3 };
    const { changes, requests } = await plan({ action: 'declare', spec });
    const later = { when: 'window', notBefore: '2026-11-28T03:00:00.000Z' };
    expect(Object.fromEntries(changes.map(({ field, ...change }) => [field, change]))).toEqual({
      deletionProtection: { from: false, to: true, when: 'now' },
      size: { from: 'small', to: 'medium', ...later },
      version: { from: '3.5.37', to: '3.6.18', ...later },
    });
    expect(requests.map(({ spec }) => spec)).toEqual([
      { size: 'medium', deletionProtection: true },
      { version: '3.6' },
    ]);
  });

  test('of a declaration keeps an automatic change, and has no request if nothing differs', async () => {
    const { world, plan } = await withTenant({ quotaMiB: 1024 });
    await world.write('acme', (tenant) => ({
      ...tenant,
      spec: { ...tenant.spec, quotaMiB: 2048 },
      adjustments: { quotaMiB: { requested: 1024, value: 2048, cause: 'repair' } },
    }));
    expect(await plan({ action: 'declare', spec: { quotaMiB: '1 GiB' } })).toEqual({
      action: 'none',
      changes: [],
      effects: [],
      kept: [{ field: 'quotaMiB', declared: 1024, value: 2048, cause: 'repair' }],
      requests: [],
    });
    expect((await plan({ action: 'change', spec: { quotaMiB: 1024 } })).action).toBe('change');
  });

  test.for([
    [{ action: 'declare', spec: { members: 4 } }, 'invalid-request'],
    [{ action: 'declare', spec: 'three' }, 'invalid-request'],
    [{ action: 'change', spec: { users: { app: { write: ['/new/*'] } } } }, 'invalid-request'],
    [{ action: 'change', users: { app: null } }, 'invalid-request'],
    [{ action: 'users', users: { app: { passwordHash: `$2a$04$${'a'.repeat(53)}` } } }, 'invalid-request'],
    [{ action: 'users', users: { nobody: null } }, 'not-found'],
    [{ action: 'create' }, 'already-exists'],
  ])('of %j is refused with %s', async ([wish, code]) => {
    expect((await (await withTenant()).ask(wish)).body.code).toBe(code);
  });

  const specs = fc.record(
    {
      members: fc.constantFrom(1, 3, 5, 4),
      size: fc.constantFrom('micro', 'small', 'Medium'),
      auth: fc.constantFrom('on', 'off'),
      users: fc.constantFrom({}, users, { app: { read: [''] } }, { app: { write: ['/x/*'] } }),
      labels: fc.constantFrom(null, { a: 'b' }),
      maxTxnOps: fc.constantFrom(128, 256),
    },
    { requiredKeys: [] },
  );

  test('with keepHigher keeps what a user has raised, and still raises what is too low', async () => {
    const { plan } = await withTenant({ size: 'large' });
    const wish = { action: 'declare', spec: { size: 'small', quotaMiB: 3000 } };
    expect((await plan(wish)).requests).toMatchObject([{ spec: wish.spec }]);
    const { kept, requests } = await plan({ ...wish, keepHigher: true });
    expect(kept).toEqual([{ field: 'size', declared: 'small', value: 'large', cause: 'user' }]);
    expect(requests.map(({ spec }) => spec)).toEqual([{ quotaMiB: 3000 }]);
  });

  test('with whenIdle has the effects of a change that must wait, but no uncertain refusal', async () => {
    const { world, plan } = await withTenant({ version: '3.5' });
    Object.assign(world.deps.versions, { offered: ['3.5.37', '3.6.18', '3.7.5'] });
    await world.send('PATCH', path, { spec: { version: '3.6' } });
    const wish = { action: 'declare', spec: { members: 5 } };
    expect((await plan(wish)).code).toBe('operation-under-way');
    const afterAccess = { ...wish, spec: { auth: 'off', members: 5 } };
    expect((await plan(afterAccess)).code).toBe('operation-under-way');
    expect(codesOf(await plan({ ...wish, whenIdle: true }))).toEqual(['raises-price']);
    const twoSteps = { action: 'declare', spec: { version: '3.7' }, whenIdle: true };
    expect((await plan(twoSteps)).code).toBe('operation-under-way');
  });

  test('of a declaration is refused like PUT if its users would lock out a certificate', async () => {
    const { world, plan } = await withTenant({ auth: 'off' });
    await world.send('POST', `${path}/credentials`, { user: 'bob' });
    const spec = { auth: 'on', users };
    const { detail } = (await world.send('PUT', path, { spec })).body;
    expect(detail).toContain('"users" lacks bob');
    expect(await plan({ action: 'declare', spec })).toMatchObject({ detail });
  });

  test('writes nothing, and foretells the refusal or the changes of its request', async () => {
    const property = fc.asyncProperty(specs, fc.constantFrom('change', 'declare'), async (spec, action) => {
      const { world, ask, specNow } = await withTenant();
      const [record, before] = [await world.store.get('acme'), await specNow()];
      const { body: plan } = await ask({ action, spec });
      expect(await world.store.get('acme')).toEqual(record);
      // After the change of access, the whole spec has only the changes of the last request.
      for (const first of plan.requests?.slice(0, -1) ?? [])
        await world.send('PATCH', `${path}?ifPlan=${first.ifPlan}`, { spec: first.spec });
      const query = `?ifPlan=${plan.requests?.at(-1)?.ifPlan ?? 'none'}`;
      // The plan of a declaration without users states that there are none.
      const sent = { users: plan.requests?.at(-1)?.spec.users, ...spec };
      const { body } = await world.send(action === 'change' ? 'PATCH' : 'PUT', path + query, { spec: sent });
      expect([body.code, body.problems]).toEqual([plan.code, plan.problems]);
      const changed = (plan.changes ?? []).map(({ field, to }) => [field, to ?? undefined]);
      expect(await specNow()).toEqual({ ...before, ...Object.fromEntries(changed) });
    });
    await fc.assert(property, { numRuns: 40 });
  });
});

describe('a request with ifPlan', () => {
  const send = (world, method, below, { requests: [{ ifPlan }] }, body) =>
    world.send(method, `${path}${below}?ifPlan=${ifPlan}`, body);

  test.for([
    ['a user was added', { users: { ...users, late: { write: [''] } } }],
    ['a user got other keys', { users: { ...users, reader: { write: [''] } } }],
    ['a label was added', { labels: { owner: 'ada' } }],
    ['a field that it repeats has changed', { deletionProtection: true }],
  ])('is refused if %s after the plan', async ([, meanwhile]) => {
    const { world, plan, specNow } = await withTenant();
    const spec = { users: { app: users.app }, labels: { tier: 'gold' }, deletionProtection: false };
    const planned = await plan({ action: 'declare', spec });
    await world.send('PATCH', path, { spec: meanwhile });
    const before = await specNow();
    expect((await send(world, 'PUT', '', planned, { spec })).body.code).toBe('plan-changed');
    expect(await specNow()).toEqual(before);
  });

  test('is refused if the tenant was created, or replaced by another of its name', async () => {
    const spec = { members: 1 };
    const ofNew = (await createWorld().send('POST', `${path}/plan`, { action: 'declare', spec })).body;
    const { world, plan } = await withTenant();
    expect((await send(world, 'PUT', '', ofNew, { spec })).body.code).toBe('plan-changed');
    const planned = await plan({ action: 'declare', spec });
    await world.write('acme', (tenant) => ({ ...tenant, id: '01J99999999999999999999999' }));
    expect((await send(world, 'PUT', '', planned, { spec })).body.code).toBe('plan-changed');
    expect((await send(createWorld(), 'PUT', '', planned, { spec })).body.code).toBe('plan-changed');
  });

  test('is accepted if only other users and labels have changed, and when it is repeated', async () => {
    const { world, plan, specNow } = await withTenant();
    const [removal, label] = [{ users: { reader: null } }, { labelChanges: { tier: 'gold' } }];
    const plans = [await plan({ action: 'users', ...removal }), await plan({ action: 'change', ...label })];
    await world.send('PATCH', path, { spec: { users: { ...users, late: {} }, labels: { owner: 'ada' } } });
    for (const _attempt of [1, 2]) {
      expect((await send(world, 'PATCH', '/users', plans[0], removal)).body.code).toBeUndefined();
      expect((await send(world, 'PATCH', '', plans[1], label)).body.code).toBeUndefined();
    }
    const spec = await specNow();
    expect([Object.keys(spec.users).sort(), spec.labels]).toEqual([
      ['app', 'late'],
      { owner: 'ada', tier: 'gold' },
    ]);
  });
});
