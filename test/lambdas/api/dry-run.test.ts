import fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { withoutEffects } from '../../../lambdas/api-kit/rehearsal.ts';
import { createWorld } from './world.ts';

const teams = [
  {
    name: 'shop',
    prefix: 'shop-',
    limits: { tenants: 3, vcpu: 8, storageGiB: 150, largestSize: 'large' },
    labels: { team: 'shop' },
  },
  { name: 'mail', prefix: 'mail-', limits: {}, labels: {} },
] as const;
const existing = ['shop-a', 'acme'];

async function worldWithTenants(limits: object = {}) {
  const world = createWorld({ teams, ...limits });
  for (const name of existing) {
    await world.send('PUT', `/v1/tenants/${name}`, { spec: { autoscale: 'small..medium' } });
    await world.finishCreation(name);
  }
  return world;
}

const changeOf = (tenantId: string, spec: object = {}) => ({
  tenantId,
  action: existing.includes(tenantId) ? 'change' : 'create',
  spec,
});

const specs = fc.record(
  {
    members: fc.constantFrom(1, 3, 5, 5, 5, 4),
    size: fc.constantFrom('micro', 'small', 'Medium', 'large', 'xlarge'),
    storageGiB: fc.constantFrom(10, 20, '40 GB'),
    quotaMiB: fc.constantFrom(512, 2048, 8192),
    autoscale: fc.constant('off'),
    labels: fc.constantFrom({ team: 'shop' }, { tier: 'gold' }, { team: 'other' }),
  },
  { requiredKeys: [] },
);
const names = fc.shuffledSubarray([...existing, 'shop-b', 'shop-c', 'shop-d', 'mail-a', 'other'], {
  minLength: 3,
});
const lists = names.chain((all) =>
  fc.tuple(...all.map((name) => fc.oneof(fc.constant({}), specs).map((spec) => changeOf(name, spec)))),
);

test('a dry run, also in two parts, refuses exactly what the requests are refused', async () => {
  const limits = fc.constantFrom({}, { maxTenants: 4 }, { maxTenantsPerCell: 4 });
  await fc.assert(
    fc.asyncProperty(lists, limits, fc.nat(3), async (changes, limit, split) => {
      const world = await worldWithTenants(limit);
      const first = (await world.send('POST', '/v1/dry-run', { changes: changes.slice(0, split) })).body;
      const rest = { changes: changes.slice(split), earlier: first.sum };
      const verdicts = [...first.changes, ...(await world.send('POST', '/v1/dry-run', rest)).body.changes];
      const refused: boolean[] = [];
      for (const { tenantId, action, spec } of changes) {
        const { status } = await world.send(
          action === 'create' ? 'PUT' : 'PATCH',
          `/v1/tenants/${tenantId}`,
          { spec },
        );
        refused.push(status >= 400);
      }
      expect(verdicts.map(({ refusal }) => refusal !== undefined)).toEqual(refused);
    }),
    { numRuns: 40 },
  );
});

test('a dry run only reads, also with an Idempotency-Key', async () => {
  const world = await worldWithTenants();
  const store = world.deps.store as unknown as Record<string, () => unknown>;
  const methods = new Set<string>();
  for (let level = store; level !== Object.prototype; level = Object.getPrototypeOf(level))
    for (const name of Object.getOwnPropertyNames(level))
      if (typeof store[name] === 'function') methods.add(name);
  methods.delete('constructor');
  const spies = [...methods].map((name) => [name, vi.spyOn(store, name)] as const);
  const changes = [
    changeOf('shop-a', { members: 5 }),
    changeOf('acme'),
    changeOf('shop-b', { size: 'micro' }),
    changeOf('shop-c', { size: 'xlarge' }),
  ];
  const { body } = await world.send(
    'POST',
    '/v1/dry-run',
    { changes },
    { headers: { 'idempotency-key': 'k' } },
  );
  expect(body.changes.map(({ refusal }: { refusal?: { code: string } }) => refusal?.code)).toEqual([
    undefined,
    undefined,
    undefined,
    'team-limit-exceeded',
  ]);
  const called = spies.filter(([, spy]) => spy.mock.calls.length > 0).map(([name]) => name);
  expect(called).toContain('get');
  expect(called.filter((name) => !/^(get|list|count|reservations)/.test(name))).toEqual([]);
});

test('a handler in a dry run can neither write nor issue scoped credentials', async () => {
  const { deps } = await worldWithTenants();
  const dry = withoutEffects(deps);
  const before = (await dry.store.get('acme'))!;
  await expect(dry.store.remove('acme', before.recordVersion)).rejects.toThrow('A dry run');
  await expect(
    dry.store.save({ ...before, recordVersion: before.recordVersion + 1 }, before.recordVersion),
  ).rejects.toThrow('accepted');
  for (const access of [dry.uploads, dry.downloads])
    expect(() => access.lend({ bucket: 'b', key: 'k', borrower: 'c' })).toThrow('A dry run');
  expect(await deps.store.get('acme')).toEqual(before);
});

test('a later request is checked against the tenant as the first one leaves it', async () => {
  const world = await worldWithTenants();
  const refusalOf = async (spec: object) => {
    const changes = [{ ...changeOf('acme', spec), laterSpec: { quotaMiB: 8192 } }];
    return (await world.send('POST', '/v1/dry-run', { changes })).body.changes[0].refusal?.code;
  };
  expect([await refusalOf({ storageGiB: 20 }), await refusalOf({ members: 5 })]).toEqual([
    undefined,
    'invalid-request',
  ]);
});

test("neither a team's path nor a token reaches another tenant", async () => {
  const body = { changes: [changeOf('shop-b'), changeOf('mail-a')] };
  expect((await createWorld({ teams }).send('POST', '/v1/teams/shop/dry-run', body)).body.code).toBe(
    'not-allowed',
  );
  const world = createWorld({
    authority: {
      kind: 'jwt',
      tenantsClaim: 'tenants',
      adminScope: 'admin',
      livesScope: 'lives',
      roleScopePrefix: 'n/',
      usersClaim: 'users',
    },
  });
  const statusWith = async (tenants: string) => {
    const claims = { iss: 'i', sub: 's', tenants, scope: 'n/viewer' };
    const env = { event: { requestContext: { requestId: 'r', authorizer: { jwt: { claims } } } } };
    return (await world.send('POST', '/v1/dry-run', body, { env })).status;
  };
  expect([await statusWith('shop-*'), await statusWith('shop-* mail-a')]).toEqual([403, 200]);
});

test("a dry run counts the defaults of a tenant's team", async () => {
  const world = createWorld({ teams: [{ ...teams[0], defaults: { members: 5, storageGiB: 20 } }] });
  const { body } = await world.send('POST', '/v1/dry-run', {
    changes: [changeOf('shop-b'), changeOf('shop-c')],
  });
  expect(body.sum.teams).toMatchObject([{ tenants: 1, storageGiB: 100 }]);
  expect(body.changes[1].refusal.code).toBe('team-limit-exceeded');
});
