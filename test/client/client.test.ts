import { createPrivateKey, X509Certificate } from 'node:crypto';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { createKeyRequest, NannyClient } from '../../client/index.ts';
import { endpoints } from '../../lambdas/functions/api/routes/index.ts';
import { type CliWorld, createWorldWithTenant } from '../cli/world.ts';
import { makeUnreadable } from '../fakes/unreadable.ts';

let world: CliWorld;
let nanny: NannyClient;
beforeEach(async () => {
  world = await createWorldWithTenant();
  nanny = new NannyClient({
    url: `${world.url}/`,
    region: 'us-east-1',
    credentials: { accessKeyId: 'a', secretAccessKey: 'b' },
  });
});
afterEach(() => world.close());

test('a list has the items of all pages, also if a request has to be repeated', async () => {
  await nanny.call('putTenant', { tenantId: 'globex' });
  const failures = [undefined, new Response('', { status: 503 })];
  world.hooks.before = () => failures.shift();
  expect(
    await Array.fromAsync(nanny.list('listTenants', { query: { limit: '1' } }), ({ tenantId }) => tenantId),
  ).toEqual(['acme', 'globex']);
  expect(failures).toEqual([]);
});

test('errors have codes', async () => {
  await expect(nanny.call('getTenant', { tenantId: 'none' })).rejects.toMatchObject({
    code: 'not-found',
    status: 404,
    requestId: 'req-1',
  });
  await expect(
    nanny.call('putTenant', { tenantId: 'two', body: { spec: { members: 2 } } }),
  ).rejects.toMatchObject({ problems: [{ field: 'spec.members' }] });
  const expired = new NannyClient({ url: world.url, token: () => Promise.reject(new Error('Log in')) });
  await expect(expired.call('getVersions')).rejects.toMatchObject({ code: 'no-credentials' });
  world.hooks.before = () => Response.json({ message: 'Forbidden' }, { status: 403 });
  await expect(nanny.call('getVersions')).rejects.toMatchObject({ code: 'forbidden' });
});

test('waiting ends with the result of the operation, or a timeout', async () => {
  const { operation } = await nanny.call('putTenant', { tenantId: 'globex' });
  await expect(nanny.waitFor(operation, { timeoutSeconds: 0 })).rejects.toMatchObject({ code: 'timeout' });
  await world.api.store.putOperation({ ...operation, state: 'failed' });
  await expect(nanny.waitFor(operation)).rejects.toMatchObject({
    code: 'operation-failed',
    operation: { state: 'failed' },
  });
  await world.api.store.putOperation({ ...operation, state: 'succeeded' });
  expect(await nanny.waitFor(operation, { timeoutSeconds: 0 })).toMatchObject({ state: 'succeeded' });
});

test.each([undefined, '', '..'])('no request is sent for the tenant %j', async (tenantId) => {
  await expect(nanny.call('deleteTenant', { tenantId })).rejects.toThrow('needs a tenantId');
});

const acme = { tenantId: 'acme' };
const ifId = '01AAAAAAAAAAAAAAAAAAAAAAAA';
const patch = (spec: unknown) => nanny.call('patchTenant', { ...acme, body: { spec } });

test.each<[string, () => unknown]>([
  ['no field "ifId". Put it into query.', () => nanny.call('deleteTenant', { ...acme, ifId })],
  ['no field "spec". Put it into body.', () => nanny.call('putTenant', { ...acme, spec: { members: 1 } })],
  ['no field "signal". Put it into the options', () => nanny.call('getTenant', { ...acme, signal: 1 })],
  [
    'no field "querry". It takes: tenantId, query.',
    () => nanny.call('deleteTenant', { ...acme, querry: {} }),
  ],
  ['no field "body"', () => nanny.call('deleteTenant', { ...acme, body: { ifId } })],
  ['input of getTenant must be an object', () => nanny.call('getTenant', 'acme')],
  ['needs a tenantId', () => nanny.call('deleteTenant', { tenantId: acme })],
  ['plain object', () => nanny.call('deleteTenant', { ...acme, query: new URLSearchParams({ ifId }) })],
  ['plain object', () => nanny.call('putTenant', { ...acme, body: Promise.resolve({}) })],
  ['cannot send this Map as body.spec.labels', () => patch({ labels: new Map([['a', 'b']]) })],
  ['cannot send NaN as body.spec.autoQuotaMiB', () => patch({ autoQuotaMiB: Number.NaN })],
  ['no option "ifId"', () => nanny.call('deleteTenant', acme, { ifId })],
  ['options of call must be an object', () => nanny.call('deleteTenant', acme, AbortSignal.abort())],
  ['must be an AbortSignal', () => nanny.call('deleteTenant', acme, { signal: new AbortController() })],
  ['1 to 128 printable', () => nanny.call('deleteTenant', acme, { idempotencyKey: '' })],
  ['a number of seconds', () => nanny.call('deleteTenant', acme, { timeoutSeconds: Number.NaN })],
  ['no option "timeout"', () => nanny.waitFor({ ...acme, operationId: ifId }, { timeout: 2 })],
  ['needs the field `operation`', () => nanny.waitFor({ operation: {} })],
  ['returns no list', () => nanny.list('deleteTenant', acme).next()],
  ['no option "credential"', async () => new NannyClient({ url: world.url, token: 't', credential: {} })],
])('input that would not arrive as written is refused, and nothing is sent: %s', async (message, act) => {
  world.requests.length = 0;
  await expect(act()).rejects.toMatchObject({ name: 'TypeError', message: expect.stringContaining(message) });
  expect(world.requests).toEqual([]);
});

test('unknown fields inside the query and the body reach the API, which refuses them', async () => {
  const invalid = { code: 'invalid-request' };
  await expect(nanny.call('deleteTenant', { ...acme, query: { ifID: ifId } })).rejects.toMatchObject(invalid);
  await expect(patch({ colour: 'red' })).rejects.toMatchObject(invalid);
});

test('a tenant from a response serves as input, but hides no misplaced field', async () => {
  const tenant = await nanny.call('getTenant', acme);
  expect(await nanny.call('getTenant', tenant)).toEqual(tenant);
  await expect(nanny.call('deleteTenant', { ...tenant, ifId })).rejects.toThrow('Put it into query');
  await expect(nanny.call('putTenant', tenant)).rejects.toThrow('Put it into body');
});

test("a call that is repeated with the caller's key gets the first response", async () => {
  const { csr } = await createKeyRequest();
  const issue = () =>
    nanny.call('issueCredentials', { ...acme, body: { user: 'app', csr } }, { idempotencyKey: 'job-1' });
  expect(await issue()).toEqual(await issue());
  expect(await Array.fromAsync(nanny.list('listCredentials', acme))).toMatchObject([{ user: 'app' }]);
});

test('a certificate is issued for a key that the API never sees', async () => {
  const { privateKey, csr } = await createKeyRequest();
  const issued = await nanny.call('issueCredentials', { ...acme, body: { user: 'app', csr } });
  expect(issued.privateKey).toBeUndefined();
  expect(new X509Certificate(issued.certificate).checkPrivateKey(createPrivateKey(privateKey))).toBe(true);
});

test.each(['listTenants', 'listAvailability'] as const)(
  '%s never omits an unreadable tenant silently',
  async (name) => {
    await nanny.call('putTenant', { tenantId: 'globex' });
    makeUnreadable(world.api.store, 'acme');
    const names: string[] = [];
    const read = async (options = {}) => {
      for await (const { tenantId } of nanny.list(name, { query: { limit: '1' } }, options))
        names.push(tenantId);
    };
    await expect(read()).rejects.toMatchObject({ code: 'unreadable-tenants', unreadable: [acme] });
    await read({ onUnreadable: ({ tenantId }) => names.push(`${tenantId}?`) });
    expect(names).toEqual(['globex', 'acme?', 'globex']);
  },
);

test('every route that the API serves can be called', async () => {
  world.hooks.before = () => Response.json({});
  world.requests.length = 0;
  for (const { operationId, path } of [...endpoints, { operationId: 'getOpenApi', path: '' }]) {
    const parameters = [...path.matchAll(/\{(\w+)\}/g)].map(([, name]) => [name, `_${name}`]);
    await nanny.call(operationId, Object.fromEntries(parameters));
  }
  const served = world.api.app.routes.filter(({ method }) => method !== 'ALL');
  expect(world.requests.map(({ method, url }) => `${method} ${url}`).sort()).toEqual(
    served.map(({ method, path }) => `${method} ${path.replaceAll(':', '_')}`).sort(),
  );
});

test('every call that has pages or is named like a list can be listed', async () => {
  const { paths } = await nanny.call('getOpenApi');
  const lists = Object.entries(paths)
    .flatMap(([path, methods]) => Object.values(methods).map((operation) => ({ path, ...operation })))
    .filter(
      ({ operationId, parameters }) =>
        /^list/.test(operationId) || parameters.some(({ name }) => name === 'cursor'),
    );
  expect(lists.length).toBeGreaterThan(10);
  world.hooks.before = () => Response.json({ items: [1], backups: [1], certificates: [1] });
  for (const { operationId, path } of lists) {
    const input = Object.fromEntries([...path.matchAll(/\{(\w+)\}/g)].map(([, name]) => [name, 'x']));
    expect(await Array.fromAsync(nanny.list(operationId, input)), operationId).toEqual([1]);
  }
});

test('every format of a connection can be read', async () => {
  const { paths } = await nanny.call('getOpenApi');
  const { parameters } = paths['/v1/tenants/{tenantId}/connection'].get;
  for (const format of parameters.find(({ name }) => name === 'format').schema.enum) {
    const answer = await nanny.call('getConnection', { ...acme, query: { format } });
    expect(format === 'json' ? answer.dnsName : answer, format).toContain('acme');
  }
});
