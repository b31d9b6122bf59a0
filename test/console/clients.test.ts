import { afterAll, beforeAll, expect, test } from 'vitest';
import type { RunningConsole } from '../../cli/system/world.ts';
import type { ClientFiles, ConnectionTexts } from '../../console/model/wire.ts';
import { formats } from '../../contracts/api/connection/formats.ts';
import { createWorld } from '../lambdas/api/world.ts';
import { openConsole } from './open.ts';
import { serveApp } from './serve-app.ts';

const world = createWorld();
let api: Awaited<ReturnType<typeof serveApp>>;
let served: RunningConsole;
beforeAll(async () => {
  await world.send('PUT', '/v1/tenants/acme', {});
  await world.finishCreation('acme');
  api = await serveApp(world.app);
  served = await openConsole(api.url);
}, 60_000);
afterAll(() => served.stop().then(api.close));

async function call<T>(path: string, body?: object): Promise<T> {
  const [origin, token] = served.address.split('/#token=') as [string, string];
  const headers = { origin, authorization: `Bearer ${token}`, 'content-type': 'application/json' };
  const post = body && { method: 'POST', body: JSON.stringify(body) };
  return (await fetch(`${origin}/api/${path}`, { headers, ...post })).json() as T;
}

const issue = (body: object) => call<ClientFiles>('clients/acme', { ttlSeconds: 3_600, ...body });
const users = async () => (await world.send('GET', '/v1/tenants/acme')).body.spec.users;

test('Connect has every format of the CLI, and shows no settings that lack their login', async () => {
  const { texts } = await call<ConnectionTexts>('connection/acme');
  expect(texts.map(({ format }) => format)).toEqual(Object.keys(formats));
  expect(texts.find(({ format }) => format === 'patroni')).not.toHaveProperty('text');
});

test('an HTTP client gets the HTTP port and a login, and the same password again', async () => {
  const settings = async () => (await issue({ user: 'db', format: 'patroni' })).settings;
  const first = await settings();
  expect(first).toMatch(/:2377.*\n {2}username: .*db.*\n {2}password: /s);
  expect(await settings()).toBe(first);
});

test('each format gets the permissions that the CLI gives it', async () => {
  await issue({ user: 'prometheus', format: 'prometheus' });
  expect((await users()).prometheus).toEqual({});
});

test('a removed user gets no certificate', async () => {
  await issue({ user: 'alice' });
  await world.send('PATCH', '/v1/tenants/acme/users', { users: { alice: null } });
  expect(await issue({ user: 'alice' })).toMatchObject({ message: expect.stringContaining('was removed') });
});

test("settings follow the user's permissions, or are refused, as in the CLI", async () => {
  await world.send('PATCH', '/v1/tenants/acme/users', { users: { team: { write: ['/team-a/'] } } });
  const { texts } = await call<ConnectionTexts>('connection/acme');
  expect(texts.find(({ format }) => format === 'vault')).not.toHaveProperty('text');
  expect((await issue({ user: 'team', format: 'vault' })).settings).toMatch(/path += "\/team-a\/"/);
  for (const [format, reason] of [
    ['traefik', 'no path that traefik can use'],
    ['kube-apiserver', 'only root may do'],
  ])
    expect(await issue({ user: 'team', format })).toMatchObject({ message: expect.stringContaining(reason) });
});
