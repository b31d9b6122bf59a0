import { X509Certificate } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { endpoints } from '../../../lambdas/functions/api/routes/index.ts';
import { parseDocument } from '../../../local/aws/policy-document.ts';
import { evaluate } from '../../../local/iam/evaluate.ts';
import { type CliWorld, createWorldWithTenant } from '../../cli/world.ts';
import { createWorld, signed } from './world.ts';

/**
 * Who may call each route for their own tenant: a (v)iewer, an (o)perator, the (r)enewer of the user, an owner's
 * (t)oken, and one that also has the (l)ives scope. (f)leet: viewers and operators, but with a token only beside the admin
 * scope. An administrator may call everything.
 */
const permitted: Readonly<Record<string, string>> = {
  'GET /v1/tenants/{tenantId}': 'vot',
  'GET /v1/tenants/{tenantId}/operations': 'vot',
  'GET /v1/tenants/{tenantId}/operations/{operationId}': 'vot',
  'GET /v1/tenants/{tenantId}/timeline': 'vot',
  'GET /v1/tenants/{tenantId}/availability': 'vot',
  'GET /v1/tenants/{tenantId}/logs': 'vot',
  'GET /v1/tenants/{tenantId}/metrics': 'vot',
  'GET /v1/tenants/{tenantId}/backups': 'vot',
  'GET /v1/tenants/{tenantId}/credentials': 'vot',
  'GET /v1/tenants/{tenantId}/connection': 'vot',
  'GET /v1/tenants/{tenantId}/users': 'vot',
  'PATCH /v1/tenants/{tenantId}/users': 't',
  'GET /v1/tenants/{tenantId}/credentials/users/{user}/certificate': 'vort',
  'POST /v1/tenants/{tenantId}/credentials/users/{user}/certificate': 'rt',
  'PUT /v1/tenants/{tenantId}/credentials/users/{user}/certificate': 'rt',
  'PATCH /v1/tenants/{tenantId}/settings': 'ot',
  'POST /v1/tenants/{tenantId}/plan': 'vot',
  'POST /v1/tenants/{tenantId}/operations/{operationId}/cancel': 'ot',
  'POST /v1/tenants/{tenantId}/members/{member}/replace': 'ot',
  'POST /v1/tenants/{tenantId}/members/{member}/trust': 'ot',
  'POST /v1/tenants/{tenantId}/pause': 'ot',
  'POST /v1/tenants/{tenantId}/resume': 'ot',
  'POST /v1/tenants/{tenantId}/recovery/approve': 'ot',
  'POST /v1/tenants/{tenantId}/losses/acknowledge': 'ot',
  'POST /v1/tenants/{tenantId}/ca/rotate': 'ot',
  'POST /v1/tenants/{tenantId}/backups': 'ot',
  'POST /v1/tenants/{tenantId}/backups/{backup}/keep': 'ot',
  'POST /v1/tenants/{tenantId}/drill': 'ot',
  'POST /v1/tenants/{tenantId}/hibernate': 'ot',
  'POST /v1/tenants/{tenantId}/wake': 'ot',
  'POST /v1/tenants/{tenantId}/credentials/withdraw': 'ot',
  'POST /v1/tenants/{tenantId}/credentials/dismiss': 'ot',
  'PUT /v1/tenants/{tenantId}': 't',
  'PATCH /v1/tenants/{tenantId}': 't',
  'PATCH /v1/tenants/{tenantId}/stack-resources': 't',
  'DELETE /v1/tenants/{tenantId}': 't',
  'POST /v1/tenants/{tenantId}/backups/{backup}/release': 't',
  'POST /v1/tenants/{tenantId}/restore': 't',
  'POST /v1/tenants/{tenantId}/undo': 't',
  'POST /v1/tenants/{tenantId}/tunnel': 't',
  'POST /v1/tenants/{tenantId}/uploads': 't',
  'POST /v1/tenants/{tenantId}/credentials': 't',
  'POST /v1/tenants/{tenantId}/credentials/accept': 't',
  'POST /v1/tenants/{tenantId}/credentials/download': 't',
  'POST /v1/tenants/{tenantId}/credentials/data': 't',
  'POST /v1/tenants/{tenantId}/credentials/data/slow-requests': 't',
  'POST /v1/tenants/{tenantId}/credentials/data/refused-clients': 't',
  'POST /v1/tenants/{tenantId}/migration/prepare': 't',
  'POST /v1/tenants/{tenantId}/migration/attempts': 't',
  'POST /v1/tenants/{tenantId}/migration/attempts/{attempt}/copy': 't',
  'POST /v1/tenants/{tenantId}/migration/attempts/{attempt}/commit': 't',
  'POST /v1/tenants/{tenantId}/migration/attempts/{attempt}/cancel': 't',
  'POST /v1/tenants/{tenantId}/migration/finish': 't',
  'GET /v1/lives': 'l',
  'GET /v1/lives/{tenantId}': 'l',
  'POST /v1/lives/{tenantId}/{lifeId}/restore': 'l',
  'POST /v1/lives/{tenantId}/{lifeId}/credentials/download': 'l',
  'POST /v1/lives/{tenantId}/{lifeId}/backups/{backup}/release': 'l',
  'GET /v1/lives/{tenantId}/{lifeId}/backups': 'l',
  'POST /v1/lives/{tenantId}/{lifeId}/backups/{backup}/keep': 'l',
  'GET /v1/tenants': 'vot',
  'GET /v1/availability': 'vot',
  'POST /v1/dry-run': 'vot',
  'POST /v1/teams/{team}/dry-run': 'f',
  'GET /v1/usage': 'vot',
  'GET /v1/versions': 'vot',
  'GET /v1/fleet': 'f',
  'GET /v1/fleet/patch': 'f',
  'GET /v1/fleet/patch/preview': 'f',
  'GET /v1/fleet/queue': 'f',
  'GET /v1/fleet/zones': 'f',
  'POST /v1/fleet/patch': '',
  'POST /v1/fleet/patch/stop': '',
  'POST /v1/fleet/patch/resume': '',
  'POST /v1/fleet/zones/{zone}/evacuate': '',
  'POST /v1/fleet/zones/{zone}/resume': '',
  'GET /v1/teams': 'vot',
  'GET /v1/teams/{team}': 'f',
  'GET /v1/teams/{team}/tenants': 'f',
  'GET /v1/teams/{team}/lives': 'f',
  'GET /v1/teams/{team}/availability': 'f',
  'GET /v1/teams/{team}/usage': 'f',
  'POST /v1/teams/{team}/tenants/{tenantId}/restore': 't',
  'POST /v1/teams/{team}/lives/{tenantId}/{lifeId}/restore': 'l',
  'GET /v1/rebuild': '',
  'GET /v1/sources': '',
  'GET /v1/sources/{bucket}/tenants': '',
  'POST /v1/rebuild/{tenantId}': '',
  'POST /v1/moves/{tenantId}/ca': '',
  'POST /v1/moves/{tenantId}/clone': '',
  'POST /v1/moves/{tenantId}/credentials': '',
  'PUT /v1/moves/{tenantId}/ca': '',
  'PUT /v1/moves/{tenantId}/arrival': '',
  'PUT /v1/moves/{tenantId}/departure': '',
  'POST /v1/sources/{bucket}/tenants/{tenantId}/restore': '',
};

const apiArn = 'arn:aws:execute-api:us-east-1:111122223333:abc123';
const rule = {
  kind: 'jwt',
  tenantsClaim: 'tenants',
  adminScope: 'admin',
  livesScope: 'lives',
  roleScopePrefix: 'n/',
  usersClaim: 'users',
} as const;
const all = endpoints.map(({ method, path }) => `${method.toUpperCase()} ${path}`);
const rowsWith = (letters: string) =>
  all.filter((name) => [...letters].some((letter) => permitted[name]?.includes(letter)));

type Call = (method: string, path: string) => Promise<boolean> | boolean;

async function admitted(call: Call, values: Record<string, string> = {}): Promise<string[]> {
  const given: Record<string, string> = { tenantId: 'acme', user: 'app', ...values };
  const names: string[] = [];
  for (const name of all) {
    const [method, path] = name.replaceAll(/\{(\w+)\}/g, (_, key) => given[key] ?? 'x1').split(' ');
    if (await call(method!, path!)) names.push(name);
  }
  return names;
}

let cli: CliWorld;
beforeAll(async () => {
  cli = await createWorldWithTenant();
});
afterAll(() => cli.close());

/** The decision of the local cloud's IAM on a printed policy. */
async function withPolicy(words: string) {
  const statements = parseDocument(
    (await cli.run(['policy', ...words.split(' '), '--api-arn', apiArn])).json,
    words,
  );
  return (method: string, path: string) =>
    evaluate(statements, {
      action: 'execute-api:Invoke',
      resource: `${apiArn}/$default/${method}${path}`,
      context: {},
    }).effect === 'allow';
}

function tokenOf(scope: string, users = 'app') {
  const claims = { iss: 'i', sub: 's', tenants: 'acme', users, scope };
  return { env: { event: { requestContext: { requestId: 'r', authorizer: { jwt: { claims } } } } } };
}

function withScope(scope: string, users?: string): Call {
  const world = createWorld({ authority: rule });
  return async (method, path) =>
    (await world.send(method, path, undefined, tokenOf(scope, users))).status !== 403;
}

test('every route has a row', () => {
  expect(Object.keys(permitted).sort()).toEqual(all.toSorted());
});

test('no wildcard gives a role a route that is declared for another', async () => {
  const declaredFor = (...roles: string[]) =>
    all.filter((_, index) => roles.includes(endpoints[index]!.access.role));
  const renewals = 'GET /v1/tenants/{tenantId}/credentials/users/{user}/certificate';
  for (const role of ['viewer', 'operator']) {
    const routes = await admitted(await withPolicy(`${role} *`));
    expect(routes.filter((name) => name !== renewals)).toEqual(declaredFor('viewer', role));
  }
});

test.each([
  ['viewer acme', 'v'],
  ['viewer acm*', 'v'],
  ['operator acme', 'o'],
  ['operator acm*', 'o'],
  ['renewer acme --user app', 'r'],
  ['renewer acm* --user app', 'r'],
])('the policy "%s" allows its rows, and nothing of another tenant', async (words, letters) => {
  const call = await withPolicy(words);
  const lists = [
    'POST /v1/dry-run',
    'GET /v1/tenants',
    'GET /v1/availability',
    'GET /v1/usage',
    'GET /v1/teams',
  ];
  expect(await admitted(call)).toEqual(rowsWith(letters).filter((name) => !lists.includes(name)));
  const other = await admitted(call, { tenantId: words.includes('*') ? 'globex' : 'acme-2' });
  expect(other.filter((name) => name !== 'GET /v1/versions')).toEqual([]);
});

test('a policy for all tenants includes the lists', async () => {
  expect(await admitted(await withPolicy('viewer *'))).toEqual(rowsWith('vf'));
});

test.each([
  ['openid', ''],
  ['lives', ''],
  ['n/owner lives', 'tl'],
  ['n/owner', 't'],
  ['n/Viewer', ''],
  ['N/viewer', ''],
  ['admin n/veiwer', ''],
  ['n/viewer', 'v'],
  ['n/operator', 'o'],
  ['n/renewer', 'r'],
  ['n/viewer n/renewer', 'vr'],
  ['n/viewer lives', 'v'],
])('a token with the scope "%s" may call its rows, and nothing of another tenant', async (scope, letters) => {
  expect(await admitted(withScope(scope))).toEqual(rowsWith(letters));
  expect(
    (await admitted(withScope(scope), { tenantId: 'globex' })).filter((name) => name.includes('{tenantId}')),
  ).toEqual([]);
});

test("the availability of the fleet has only a token's own tenants", async () => {
  const world = createWorld({ authority: rule });
  for (const name of ['acme', 'globex']) await world.send('PUT', `/v1/tenants/${name}`, {}, tokenOf('admin'));
  expect(
    (await world.send('GET', '/v1/availability', undefined, tokenOf('n/viewer'))).body.items,
  ).toMatchObject([{ tenantId: 'acme' }]);
});

test('the admin scope reaches every tenant, within a role if the token has one', async () => {
  expect(await admitted(withScope('admin'))).toEqual(all);
  expect(await admitted(withScope('admin n/viewer'), { tenantId: 'globex' })).toEqual(rowsWith('vf'));
});

test("no parameter of a path extends an operator's wildcards", async () => {
  for (const call of [await withPolicy('operator *'), withScope('admin n/operator')])
    for (const word of ['pause', 'backups', 'settings', 'operations', 'members'])
      expect(await admitted(call, { tenantId: word, user: word, attempt: word, backup: word })).toEqual(
        rowsWith('of'),
      );
});

describe('a renewer', () => {
  const path = (user: string) => `/v1/tenants/acme/credentials/users/${user}/certificate`;

  test.each([
    'root',
    'app2',
    'ap',
    'App',
    '_726f6f74',
    'app/../root',
    'app%2F..%2Froot',
    'app/certificate/../../root',
    '*',
  ])('is not admitted for %s', async (user) => {
    expect((await withPolicy('renewer acme --user app'))('POST', path(user))).toBe(false);
    expect(await withScope('n/renewer', 'app *')('POST', path(user))).toBe(false);
  });

  test('gets the user of the path, whatever the request says', async () => {
    const { csr } = await cli.api.deps.pki.createClientKey('root');
    const { body } = await cli.api.send('POST', path('app'), { csr });
    expect(new X509Certificate(body.certificate).subject.match(/CN=.*/g)).toEqual(['CN=app']);
    const root = await cli.api.send('POST', '/v1/tenants/acme/credentials', {
      user: 'root',
      ttlSeconds: 365 * 86_400,
    });
    const renews = new X509Certificate(root.body.certificate).serialNumber.toLowerCase();
    for (const more of [
      { user: 'root' },
      { shareable: true },
      { csr: undefined },
      { renews, ttlSeconds: 365 * 86_400 },
    ])
      expect((await cli.api.send('POST', path('app'), { csr, ...more })).status).toBe(400);
    for (const user of ['_726f6f74', 'control-plane'])
      expect((await cli.api.send('POST', path(user), { csr })).status).toBe(400);
  });
});

test('an operator changes the spec with the usual commands, but not the client CAs, and a 403 names what to allow', async () => {
  const allows = await withPolicy('operator acme');
  cli.hooks.before = (method, url) =>
    allows(method, url.split('?')[0]!) ? undefined : Response.json({ message: 'Forbidden' }, { status: 403 });
  expect(
    (await cli.run(['update', 'acme', '--recovery', 'approve', '--json'])).json.tenant.spec.recovery,
  ).toBe('approve');
  expect((await cli.run(['resize', 'acme', '--client-ca', 'none'])).err).toContain(
    '/$default/PATCH/v1/tenants/acme.',
  );
  expect((await cli.run(['get', 'globex'])).err).toMatch(
    /"nanny policy viewer globex"\. .*\/\$default\/GET\/v1\/tenants\/globex\./,
  );
  delete cli.hooks.before;
  const { body } = await createWorld({ authority: rule }).send(
    'POST',
    '/v1/tenants/acme/pause',
    {},
    tokenOf('n/viewer'),
  );
  expect(body.detail).toContain('the scope "n/operator"');
});

test.each(['admin acme', 'renewer acme', 'renewer acme --user ro*', 'viewer acme --user app', 'viewer a/b'])(
  'no policy is printed for "%s"',
  async (words) => {
    expect(await cli.run(['policy', ...words.split(' '), '--api-arn', apiArn])).toMatchObject({
      code: 2,
      out: '',
    });
  },
);

test.each([
  ['203.0.113.9', 200],
  ['203.0.114.9', 403],
  ['2001:db8::1', 403],
  [undefined, 403],
])('with apiAllowedCidrs, the address %s gets %i', async (sourceIp, status) => {
  const env = { event: { requestContext: { ...signed().event.requestContext, http: { sourceIp } } } };
  const world = createWorld({ allowedCidrs: ['203.0.113.0/24'] });
  expect(
    (
      await world.send('GET', '/v1/versions', undefined, {
        env,
        headers: { 'x-forwarded-for': '203.0.113.9' },
      })
    ).status,
  ).toBe(status);
});

test.each(['GET', 'DELETE'])('a %s with X-HTTP-Method-Override is refused', async (method) => {
  const headers = { 'X-HTTP-Method-Override': 'DELETE' };
  const { status, body } = await cli.api.send(method, '/v1/tenants/acme', undefined, { headers });
  expect([status, body.detail]).toEqual([400, expect.stringContaining('X-HTTP-Method-Override')]);
  expect((await cli.api.send('GET', '/v1/tenants/acme')).body.phase).not.toBe('deleting');
});

test.each(['../globex', '..', '%2e%2e/globex', '%252e%252e%252fglobex'])(
  'no policy includes acme/%s',
  async (rest) => {
    expect((await withPolicy('viewer acme'))('GET', `/v1/tenants/acme/${rest}`)).toBe(false);
  },
);
