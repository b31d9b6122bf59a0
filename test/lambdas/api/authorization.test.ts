import { handle } from 'hono/aws-lambda';
import { beforeEach, describe, expect, test } from 'vitest';
import { endpoints } from '../../../lambdas/functions/api/routes/index.ts';
import { createWorld, signed, type World } from './world.ts';

const authority = {
  kind: 'jwt',
  tenantsClaim: 'tenants',
  adminScope: 'etcd-nanny/admin',
  livesScope: 'etcd-nanny/lives',
  roleScopePrefix: 'etcd-nanny/',
  usersClaim: 'etcd_users',
} as const;
const token = (claims: Record<string, unknown>) => ({
  event: {
    requestContext: {
      requestId: 'req-1',
      authorizer: {
        jwt: {
          claims: { iss: 'https://login.example.com', sub: 'u-7', scope: 'etcd-nanny/owner', ...claims },
          scopes: null,
        },
      },
    },
  },
});
const admin = token({ scope: 'openid etcd-nanny/admin' });
const ofAcme = token({ tenants: 'acme' });

let world: World;
beforeEach(async () => {
  world = createWorld({ authority, maxTenants: 20 });
  for (const id of ['acme', 'globex', 'team-one', 'team-two'])
    expect((await world.send('PUT', `/v1/tenants/${id}`, {}, { env: admin })).status).toBe(202);
});
const get = (path: string, env: unknown) => world.send('GET', path, undefined, { env });

describe('a token', () => {
  test.each([
    ['one id', 'acme'],
    ['a list as API Gateway writes it', '[globex acme]'],
    ['a list in JSON', '["globex","acme"]'],
    ['a list with commas', 'globex,acme'],
    ['an array', ['globex', 'acme']],
    ['the beginning of names', 'ac*'],
  ])('grants access to the tenants in its claim: %s', async (_what, tenants) => {
    expect((await get('/v1/tenants/acme', token({ tenants }))).status).toBe(200);
    expect((await get('/v1/tenants/team-one', token({ tenants }))).status).toBe(403);
  });

  test.each([
    ['no claim', {}],
    ['an empty claim', { tenants: '' }],
    ['an empty list', { tenants: '[]' }],
    ['a longer name', { tenants: 'acme-2' }],
    ['a shorter name', { tenants: 'acm' }],
    ['another case', { tenants: 'ACME' }],
    ['a number', { tenants: 7 }],
    ['the admin scope in the wrong claim', { tenants: 'etcd-nanny/admin' }],
  ])('without authorization for a tenant is refused, before anything is read: %s', async (_what, claims) => {
    const answers = await Promise.all([
      get('/v1/tenants/acme', token(claims)),
      get('/v1/tenants/nobody', token(claims)),
      world.send('PUT', '/v1/tenants/acme', { spec: { members: 'many' } }, { env: token(claims) }),
      world.send('POST', '/v1/tenants/acme/credentials', { user: 'root' }, { env: token(claims) }),
      world.send('DELETE', '/v1/tenants/acme', undefined, { env: token(claims) }),
    ]);
    for (const { status, body } of answers) {
      expect([status, body.code]).toEqual([403, 'not-allowed']);
      expect(body.detail).toMatch(
        /not to ".+"\. Use a token that lists it in the claim "tenants" or has the scope/,
      );
    }
    expect((await world.store.get('acme'))?.status.phase).toBe('creating');
  });

  test('with the admin scope may do everything, in either claim that issuers write scopes to', async () => {
    for (const claims of [{ scope: 'etcd-nanny/admin' }, { scp: '[openid etcd-nanny/admin]' }])
      expect((await get('/v1/tenants/globex', token(claims))).status).toBe(200);
    expect((await world.send('POST', '/v1/fleet/patch', { version: '3.6.18' }, { env: admin })).status).toBe(
      202,
    );
  });

  test('without it cannot touch the fleet, nor any route that names no tenant', async () => {
    const tenantless = endpoints.filter(({ path }) => !path.includes('{tenantId}'));
    const open = [
      'GET /v1/versions',
      'GET /v1/tenants',
      'GET /v1/availability',
      'GET /v1/usage',
      'GET /v1/teams',
    ];
    for (const { method, path } of tenantless) {
      const name = `${method.toUpperCase()} ${path}`;
      // A dry run names its tenants in the body.
      const changes = [{ tenantId: 'globex', action: 'create', spec: {} }];
      const body = path === '/v1/dry-run' ? { changes } : undefined;
      const query = path === '/v1/usage' ? '?month=2026-11' : '';
      const { status } = await world.send(method.toUpperCase(), path + query, body, { env: ofAcme });
      expect([name, status]).toEqual([name, open.includes(name) ? 200 : 403]);
    }
    expect(tenantless.length).toBeGreaterThan(open.length);
  });

  test('needs a separate scope to access deleted tenants with its names, and learns nothing about them without it', async () => {
    const life = '01HZZZZZZZZZZZZZZZZZZZZZZZ';
    const ask = async (name: string, claims: Record<string, unknown>, into?: string) => {
      const env = token(claims);
      const listed = await get(`/v1/lives/${name}`, env);
      const body = { to: 'newest', ...(into && { into }) };
      const made = await world.send('POST', `/v1/lives/${name}/${life}/restore`, body, { env });
      return [listed, made];
    };
    const statuses = async (...asked: Parameters<typeof ask>) =>
      (await ask(...asked)).map(({ status }) => status);
    const scope = 'etcd-nanny/owner etcd-nanny/lives';
    expect(await statuses('acme', { tenants: 'acme', scope })).toEqual([200, 404]);
    expect(await statuses('acme', { tenants: 'globex', scope })).toEqual([403, 403]);
    expect(await statuses('acme', { tenants: 'acme', scope }, 'copy')).toEqual([200, 403]);
    expect(await statuses('acme', { scope: 'etcd-nanny/admin' })).toEqual([200, 404]);
    for (const name of ['acme', 'never']) {
      const answers = await ask(name, { tenants: '[acme never]', scope: 'etcd-nanny/owner' });
      for (const { status, body } of answers)
        expect([status, body.detail]).toEqual([403, expect.stringMatching(/scope "etcd-nanny\/lives"/)]);
    }
  });

  test('sees its own tenants in the list, page by page, and no other', async () => {
    const seen: string[] = [];
    let cursor = '';
    do {
      const { body } = await get(`/v1/tenants?limit=1${cursor}`, token({ tenants: '[team-* acme]' }));
      seen.push(...body.items.map((item: { tenantId: string }) => item.tenantId));
      cursor = body.cursor ? `&cursor=${encodeURIComponent(body.cursor)}` : '';
    } while (cursor !== '');
    expect(seen).toEqual(['acme', 'team-one', 'team-two']);
  });

  test('learns no other name from a cursor, and gets full pages', async () => {
    const pages: string[][] = [];
    let cursor: string | undefined;
    do {
      const after = cursor ? `&cursor=${encodeURIComponent(cursor)}` : '';
      const { body } = await get(`/v1/tenants?limit=1${after}`, token({ tenants: 'team-*' }));
      pages.push(body.items.map((item: { tenantId: string }) => item.tenantId));
      cursor = body.cursor;
      expect(Buffer.from(cursor ?? '', 'base64url').toString()).not.toMatch(/acme|globex/);
    } while (cursor !== undefined);
    expect(pages).toEqual([['team-one'], ['team-two']]);
  });

  test.each([
    ['an array', ['friends of acme']],
    ['a list in JSON', '["friends of acme"]'],
    ['a list with commas', 'friends of acme, initech'],
    ['an entry in quotes', ['"acme"']],
  ])('grants no access for a partial match of an entry: %s', async (_what, tenants) => {
    expect((await get('/v1/tenants/acme', token({ tenants }))).status).toBe(403);
  });

  test.each(['no etcd-nanny/admin', 'etcd-nanny/administrator'])(
    'grants no permissions for "%s", which merely contains the admin scope',
    async (scope) => {
      const claims = { scp: [scope], tenants: 'globex' };
      expect((await get('/v1/tenants/acme', token(claims))).status).toBe(403);
    },
  );

  test.each(['*', '[*]', ['*'], '-*', '**'])(
    'grants no access for the pattern %j, which templates write for a team without a name',
    async (tenants) => {
      expect((await get('/v1/tenants/acme', token({ tenants }))).status).toBe(403);
      expect((await get('/v1/tenants', token({ tenants }))).body).toEqual({ items: [] });
    },
  );

  test('cannot clone into the name of a tenant that it is not authorized for', async () => {
    const clone = (into: string) =>
      world.send('POST', '/v1/tenants/acme/restore', { to: 'newest', into }, { env: ofAcme });
    expect((await clone('initech')).body).toMatchObject({ status: 403, code: 'not-allowed' });
  });

  test('is recorded as the actor, by issuer and subject', async () => {
    await world.send('PUT', '/v1/tenants/fresh', {}, { env: token({ tenants: 'fresh' }) });
    expect((await world.store.get('fresh'))?.owner).toBe('https://login.example.com#u-7');
  });

  test('whose subject would forge lines of a timeline is refused', async () => {
    const { status, body } = await get('/v1/tenants/acme', token({ sub: 'u\n12:00 done', tenants: 'acme' }));
    expect([status, body.detail]).toEqual([401, expect.stringMatching(/control characters/)]);
  });

  test('without a subject is refused', async () => {
    expect((await get('/v1/tenants/acme', token({ sub: undefined, tenants: 'acme' }))).status).toBe(401);
  });
});

test("claims from any authorizer other than the deployment's are ignored", async () => {
  expect((await get('/v1/tenants/acme', signed())).status).toBe(401);
  const iam = createWorld();
  expect((await iam.send('GET', '/v1/tenants', undefined, { env: admin })).status).toBe(401);
});

const httpEvent = (rawPath: string, method: string) => ({
  version: '2.0',
  routeKey: 'ANY /v1/{proxy+}',
  rawPath,
  rawQueryString: '',
  headers: { host: 'api.example.com' },
  requestContext: {
    ...signed().event.requestContext,
    http: { method, path: rawPath },
    domainName: 'api.example.com',
  },
  isBase64Encoded: false,
});

const restEvent = (path: string, httpMethod: string, context: object = {}) => ({
  resource: '/v1/{proxy+}',
  path,
  httpMethod,
  headers: { Host: 'api.example.com' },
  multiValueQueryStringParameters: null,
  requestContext: {
    requestId: 'r1',
    path: `/private${path}`,
    identity: { userArn: 'arn:aws:iam::444455556666:user/alice' },
    domainName: 'api.example.com',
    ...context,
  },
  body: null,
  isBase64Encoded: false,
});

/** As API Gateway calls the function: the URL is made of the event's path. */
async function invoke(event: object) {
  const iam = createWorld();
  await iam.send('PUT', '/v1/tenants/globex', {});
  const answer = (await handle(iam.app)(event as never, {} as never)) as { statusCode: number; body: string };
  return { status: answer.statusCode, body: answer.body === '' ? undefined : JSON.parse(answer.body) };
}

test('the private API serves no request without a signer', async () => {
  const unsigned = restEvent('/v1/tenants/globex', 'GET', { identity: { userArn: null } });
  expect((await invoke(unsigned)).status).toBe(401);
});

test('the private API refuses a path that is plain only after API Gateway has normalized it', async () => {
  const normalized = restEvent('/v1/tenants/globex', 'GET', { path: '/private/v1/tenants/acme/../globex' });
  expect((await invoke(normalized)).status).toBe(400);
});

describe.each([
  ['public', httpEvent],
  ['private', restEvent],
])('a path of the %s API that IAM and this function could read differently', (_, eventOf) => {
  const call = (path: string, method = 'GET') => invoke(eventOf(path, method));

  test('is served when it is in its plain form', async () => {
    expect((await call('/v1/tenants/globex')).body).toMatchObject({ tenantId: 'globex' });
  });

  // A policy that allows /v1/tenants/acme/* allows all of these, as they are written.
  test.each([
    '/v1/tenants/acme/../globex',
    '/v1/tenants/acme/%2e%2e/globex',
    '/v1/tenants/acme/%2E./globex',
    '/v1/tenants/acme/..%2fglobex',
    '/v1/tenants/acme/%252e%252e/globex',
    '/v1/tenants/acme/..\\globex',
    '/v1/tenants/acme/.\t./globex',
    '/v1/tenants/acme//globex',
    '/v1/tenants/./globex',
    // And a policy that denies /v1/tenants/globex does not deny these.
    '/v1/tenants/%67lobex',
    '/v1/tenants/globex%2Dtwo',
    '/v1/tenants/globex/',
    '/v1/%74enants/globex',
    '/v1/tenants/globex;v=1',
  ])('is refused: %s', async (path) => {
    const { status, body } = await call(path);
    expect([status, body.code]).toEqual([400, 'invalid-request']);
    expect(body.detail).toMatch(/not in its plain form/);
  });

  // A policy names methods too: "GET/v1/tenants/globex" is not "HEAD/v1/tenants/globex".
  test('is not served as a GET when the request is a HEAD', async () => {
    expect((await call('/v1/tenants/globex', 'HEAD')).status).toBe(405);
  });
});
