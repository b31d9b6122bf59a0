import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { NannyClient } from '../../../client/index.ts';
import { endpoints } from '../../../lambdas/functions/api/routes/index.ts';
import { createTeamWorld, type TeamWorld, teams } from '../../cli/support/team-world.ts';
import { createWorld } from './world.ts';

let world: TeamWorld;
beforeAll(async () => {
  world = await createTeamWorld();
});
afterEach(() => world.actAs());
afterAll(() => world.close());

const [payments, search] = teams;
const routes = endpoints.map(({ method, path }) => `${method.toUpperCase()} ${path}`);
const lifeId = `01J${'9'.repeat(23)}`;

function requestOf(route: string, values: Record<string, string>) {
  const given: Record<string, string> = { lifeId, ...values };
  return route.replaceAll(/\{(\w+)\}/g, (_, key) => given[key] ?? 'x1').split(' ') as [string, string];
}

describe.each([
  [payments, search],
  [search, payments],
])('the printed policies of $name', (own, other) => {
  const [ownTenant, otherTenant] = [`${own.prefix}db`, `${other.prefix}db`];

  test.each(['owner', 'operator', 'viewer'])(
    "refuse the %s every route on another team's tenants",
    async (role) => {
      await world.actAs(`${own.name} --role ${role}`);
      const named = routes.filter((route) => /\{(tenantId|team)\}/.test(route));
      expect(named.length).toBeGreaterThan(60);
      for (const route of named) {
        const cases = [{ team: other.name, tenantId: otherTenant }];
        if (route.includes('{team}')) cases.push({ team: other.name, tenantId: ownTenant });
        if (route.includes('{tenantId}'))
          cases.push({ team: own.name, tenantId: otherTenant }, { team: own.name, tenantId: 'acme' });
        for (const values of cases)
          expect([route, values, (await world.send(...requestOf(route, values))).status]).toEqual([
            route,
            values,
            403,
          ]);
      }
    },
  );

  test("show no other tenant, and nothing of another team's usage, in any list or report", async () => {
    await world.actAs(own.name);
    const listing: string[] = [];
    const month = `?month=${world.api.deps.clock.now().toISOString().slice(0, 7)}`;
    const queriesOf = { availability: ['', '?tenants=deleted'], usage: [month, `${month}&tenants=deleted`] };
    for (const route of routes.filter((each) => each.startsWith('GET'))) {
      const [method, path] = requestOf(route, { team: own.name, tenantId: ownTenant });
      const queries = queriesOf[route.split('/').at(-1)] ?? [''];
      for (const query of queries) {
        const { text } = await world.send(method, path + query);
        expect(text, route).not.toMatch(new RegExp(`${other.prefix}|"${other.name}"|acme`));
        if (!route.includes('{tenantId}') && /"tenantId"/.test(text)) listing.push(path + query);
      }
    }
    const lists = [
      'tenants',
      'lives',
      'availability',
      'availability?tenants=deleted',
      ...queriesOf.usage.map((query) => `usage${query}`),
    ];
    expect(listing).toEqual(expect.arrayContaining(lists.map((list) => `/v1/teams/${own.name}/${list}`)));
  });

  test('allow the owner every route of its own tenants, except those of administrators and the unconfined restores', async () => {
    await world.actAs(own.name);
    const refused = routes.filter(
      (route) => !world.allows(...requestOf(route, { team: own.name, tenantId: ownTenant })),
    );
    expect(refused.filter((route) => !/ \/v1\/(fleet|rebuild|sources|moves)/.test(route)).sort()).toEqual([
      'GET /v1/availability',
      'GET /v1/lives',
      'GET /v1/teams',
      'GET /v1/tenants',
      'GET /v1/usage',
      'POST /v1/dry-run',
      'POST /v1/lives/{tenantId}/{lifeId}/restore',
      'POST /v1/tenants/{tenantId}/restore',
    ]);
    expect(refused).toEqual(
      expect.arrayContaining(routes.filter((route) => / \/v1\/(fleet|rebuild|sources|moves)/.test(route))),
    );
  });

  test('refuse a clone outside the prefix in the same way, whether or not the name is taken', async () => {
    await world.actAs(own.name);
    for (const from of [`tenants/${ownTenant}`, `lives/${ownTenant}/${lifeId}`])
      for (const into of [otherTenant, `${other.prefix}new`, 'unused']) {
        const { status, text } = await world.send('POST', `/v1/teams/${own.name}/${from}/restore`, {
          to: 'newest',
          into,
        });
        expect([status, JSON.parse(text).detail]).toEqual([
          403,
          `Team ${own.name} cannot use the name "${into}". The names of its tenants begin with "${own.prefix}".`,
        ]);
      }
  });
});

test("a role that may restore a tenant cannot clone it into another team's prefix", async () => {
  for (const from of ['tenants/acme', 'tenants/find-db', `lives/find-db/${lifeId}`, 'lives/find-old/last']) {
    const { status, text } = await world.send('POST', `/v1/${from}/restore`, {
      to: 'newest',
      into: 'pay-gift',
    });
    expect([status, JSON.parse(text).code]).toEqual([403, 'other-team']);
  }
  const clone = (into: string) =>
    world.run(['restore', 'find-db', '--to', 'newest', '--into', into, '--dry-run']);
  expect((await clone('pay-gift')).code).toBe(0);
  const decide = world.hooks.before!;
  world.hooks.before = (_method, url) =>
    url.startsWith('/v1/moves/') ? Response.json({ message: 'Forbidden' }, { status: 403 }) : undefined;
  const [other, same] = [await clone('pay-gift'), await clone('find-same')];
  world.hooks.before = decide;
  expect([other.err, same.code]).toEqual([expect.stringContaining('belongs to another team'), 0]);
});

test("the team's path does not tell the id of another tenant", async () => {
  await world.actAs('payments');
  const { status, text } = await world.send(
    'POST',
    `/v1/teams/payments/tenants/acme/restore?ifId=${lifeId}`,
    { to: 'newest' },
  );
  expect(status).toBe(403);
  expect(text).not.toContain((await world.api.store.get('acme'))!.id);
});

describe('the typed client', () => {
  const clientOf = (team?: string) =>
    new NannyClient({
      url: world.url,
      region: 'us-east-1',
      credentials: { accessKeyId: 'A', secretAccessKey: 's' },
      team,
    });

  async function namesFrom(nanny: NannyClient): Promise<string[]> {
    const names: string[] = [];
    for await (const { tenantId } of nanny.list('listTenants', { query: { limit: '1' } }))
      names.push(tenantId);
    return names;
  }

  test("lists and clones with a team's role", async () => {
    await world.actAs('search');
    const nanny = clientOf('search');
    const clone = (into: string) =>
      nanny.call('restoreTenant', { tenantId: 'find-db', body: { to: 'newest', into } });
    await clone('find-copy');
    await expect(clone('pay-copy')).rejects.toMatchObject({ code: 'not-allowed' });
    expect(await namesFrom(nanny)).toEqual(['find-copy', 'find-db']);
    expect((await nanny.call('listTeams')).items.map(({ name }) => name)).toEqual(['search']);
  });

  test('with the policies of two teams lists the team of its option', async () => {
    await world.actAs('payments', 'search');
    await expect(namesFrom(clientOf())).rejects.toMatchObject({ code: 'forbidden' });
    expect(await namesFrom(clientOf('payments'))).toEqual(['pay-db']);
  });
});

test("a token for a team's prefix gets no more through the path of another team", async () => {
  const rule = {
    kind: 'jwt',
    tenantsClaim: 'tenants',
    adminScope: 'admin',
    livesScope: 'lives',
    roleScopePrefix: 'n/',
    usersClaim: 'users',
  } as const;
  const api = createWorld({ authority: rule, teams });
  const token = (scope: string) => {
    const claims = { iss: 'i', sub: 's', tenants: 'pay-*', scope };
    return { env: { event: { requestContext: { requestId: 'r', authorizer: { jwt: { claims } } } } } };
  };
  for (const name of ['pay-db', 'find-db']) await api.send('PUT', `/v1/tenants/${name}`, {}, token('admin'));
  for (const scope of ['n/owner', 'n/viewer']) {
    const get = (path: string) => api.send('GET', path, undefined, token(scope));
    expect((await get('/v1/teams/payments/tenants')).body.items).toMatchObject([{ tenantId: 'pay-db' }]);
    expect((await get('/v1/teams/search/tenants')).status).toBe(403);
    expect((await get('/v1/teams')).body.items).toMatchObject([{ name: 'payments' }]);
    expect((await get('/v1/teams/search')).status).toBe(403);
  }
});
