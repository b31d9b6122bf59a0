import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { type CliWorld, createWorldWithTenant } from './world.ts';

let world: CliWorld;
beforeEach(async () => {
  world = await createWorldWithTenant();
  await setUsers({ app: { write: ['/app/'] } });
});
afterEach(() => world.close());

const setUsers = (users) => world.api.send('PATCH', '/v1/tenants/acme', { spec: { users } });
const spec = async () => (await world.api.store.get('acme')).spec;

function applying(fields: string): string[] {
  const file = join(world.dir, 'tenants.yaml');
  writeFileSync(file, `tenants: {acme: {${fields}}}`);
  return ['apply', '-f', file];
}

const opens = /Warning: Without authentication/;
const grave = [
  ['update', () => ['update', 'acme', '--auth', 'off'], opens],
  ['create', () => ['create', 'acme', '--auth', 'off'], opens],
  ['apply of auth', () => applying('auth: off'), opens],
  ['apply of users', () => applying('users: {}'), /Warning: These users are removed.*app/],
  ['user remove', () => ['user', 'remove', 'acme', 'app'], /Warning: These users are removed.*app/],
  ['user set', () => ['user', 'set', 'acme', 'app', '--read-only'], /Warning: These users lose access.*app/],
] as const;

describe.each(grave)('%s that opens or removes access', (_, words, warning) => {
  test('needs --yes without a terminal', async () => {
    const before = await spec();
    const { code, err } = await world.run(words());
    expect([code, await spec()]).toEqual([2, before]);
    for (const text of [warning, /add --yes/]) expect(err).toMatch(text);
    expect((await world.run([...words(), '--yes'])).code).toBe(0);
    expect(await spec()).not.toEqual(before);
  });

  test('follows the answer on a terminal', async () => {
    const before = await spec();
    expect([(await world.run(words(), { ask: async () => false })).code, await spec()]).toEqual([1, before]);
    expect((await world.run(words(), { ask: async () => true })).code).toBe(0);
    expect(await spec()).not.toEqual(before);
  });
});

test.each([
  ['a file', () => applying('users: {}'), { app: { write: ['/app/'] }, late: { write: [''] } }],
  ['a command', () => ['user', 'remove', 'acme', 'app'], { app: { write: [''] } }],
])('%s takes away nothing that was given while the question was open', async (_, words, meanwhile) => {
  const ask = async () => Boolean(await setUsers(meanwhile));
  const { code, out, err } = await world.run(words(), { ask });
  expect([code, out + err]).toEqual([1, expect.stringContaining('has changed since the plan was made')]);
  expect((await spec()).users).toMatchObject({ app: {}, ...meanwhile });
});

test('a caller whose policy lacks the plan needs --yes for the same changes', async () => {
  world.hooks.before = (_method, url) =>
    url.includes('/plan') ? Response.json({ message: 'Forbidden' }, { status: 403 }) : undefined;
  expect((await world.run(['update', 'acme', '--deletion-protection'])).code).toBe(0);
  const { code, err } = await world.run(['update', 'acme', '--auth', 'off']);
  expect([code, err, (await spec()).auth]).toEqual([1, expect.stringMatching(/every client.*--yes/), 'on']);
  expect([(await world.run(['update', 'acme', '--auth', 'off', '--yes'])).code, (await spec()).auth]).toEqual(
    [0, 'off'],
  );
});

test('a deployment that cannot plan is named as the cause, and nothing is sent', async () => {
  const headers = { 'content-type': 'application/problem+json' };
  world.hooks.before = (method) =>
    method === 'GET' ? undefined : new Response('{"code":"not-found"}', { status: 404, headers });
  world.requests.length = 0;
  const { code, err } = await world.run(['update', 'acme', '--auth', 'off', '--yes']);
  expect([code, err]).toEqual([1, expect.stringMatching(/cannot plan changes.*Upgrade it/)]);
  expect(world.requests.filter(({ method }) => method === 'PATCH')).toEqual([]);
});
