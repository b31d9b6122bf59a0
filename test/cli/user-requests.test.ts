import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { type CliWorld, createWorldWithTenant } from './world.ts';

let world: CliWorld;
afterEach(() => world?.close());

const run = (line: string) => world.run(line.split(' '));
const spec = async () => (await world.api.store.get('acme')).spec;
const permissionsOf = (user: string) => world.api.etcdOf('acme').permissionsOf(user).sort();

function save(name: string, text: string): string {
  writeFileSync(join(world.dir, name), text);
  return join(world.dir, name);
}

const apply = (fields: string, options = '') =>
  run(`apply -f ${save('tenants.yaml', `tenants: {acme: {${fields}}}`)}${options}`);

test('the first nanny connect says what it has created, and the second does not', async () => {
  world = await createWorldWithTenant();
  const created = 'Created the etcd user "client" (reads and writes all keys).';
  expect((await run('connect acme')).err).toContain(created);
  expect((await run('connect acme')).err).not.toContain('Created');
});

test('nanny connect reports missing authentication', async () => {
  world = await createWorldWithTenant('--auth', 'off');
  expect((await run('connect acme')).err).toContain('Authentication is off');
});

test("nanny connect names root's certificates only when it creates a restricted user", async () => {
  world = await createWorldWithTenant();
  await run('cert issue acme --user root');
  expect((await run('connect acme')).err).not.toContain('root');
  expect((await run('connect acme --prefix /app/')).err).toMatch(/Note: root.* has 1 valid certificate/);
});

test.each(['connect acme --user biling', 'cert issue acme --user biling', 'user set acme biling'])(
  'nanny %s needs --all-keys once a user is restricted',
  async (line) => {
    world = await createWorldWithTenant();
    await run('user set acme billing --prefix /billing/');
    expect(await run(line)).toMatchObject({
      code: 1,
      err: expect.stringContaining('Its users are billing.'),
    });
    expect(await run(`${line} --all-keys`)).toMatchObject({ code: 0 });
    expect(permissionsOf('biling')).toEqual(['write *']);
  },
);

test.each([
  ['--read-prefix /shared/', ['read /shared/', 'write /app/']],
  ['--read-all', ['read *', 'write /app/']],
  ['--password-file password', ['write /app/']],
  ['--no-keys --password-file password --yes', []],
  ['--prefix /b/ --read-prefix /shared/ --yes', ['read /shared/', 'write /b/']],
])('nanny user set %s changes only what it names', async (options, permissions) => {
  world = await createWorldWithTenant();
  save('password', 'secret\n');
  await run('user set acme app --prefix /app/');
  expect(await run(`user set acme app ${options}`)).toMatchObject({ code: 0 });
  expect(permissionsOf('app')).toEqual(permissions);
});

test('a file adopts a user once, and removes it when its field disappears', async () => {
  world = await createWorldWithTenant();
  await run('connect acme');
  await run('user set acme app --prefix /app/');
  const users = 'users: {app: {write: [/app/]}}';
  expect((await apply(users)).err).toContain('= app: reads and writes "/app/" (now declared)');
  expect(await apply(users, ' --dry-run')).toMatchObject({ code: 0 });
  expect((await apply('')).err).toContain('add --yes');
  await apply('', ' --yes');
  expect(Object.keys((await spec()).users)).toEqual(['client']);
});

test.each(['create acme', 'create acme --recovery approve --yes', 'update acme --recovery approve'])(
  'nanny %s keeps the declared users',
  async (line) => {
    world = await createWorldWithTenant();
    await apply('users: {app: {}}');
    expect(await run(line)).toMatchObject({ code: 0 });
    expect((await spec()).users).toEqual({ app: {} });
  },
);

test.each(['list --export', 'get acme --json'])('applying nanny %s changes no user', async (line) => {
  world = await createWorldWithTenant();
  await run('connect acme');
  await apply('users: {app: {}}');
  const file = save('export.yaml', (await run(line)).out);
  expect((await run(`apply -f ${file}`)).out).toBe('0 tenants to create, 0 to change, 1 unchanged.');
});

test.each([
  ['update', () => run('update acme --auth on --members 5')],
  ['create', () => run('create acme --auth on --members 5 --yes')],
  ['apply', () => apply('auth: "on", members: 5')],
])(
  'without --wait, nanny %s changes the access and then begins the work on the members',
  async (_, change) => {
    world = await createWorldWithTenant('--auth', 'off');
    expect(await change()).toMatchObject({ code: 0 });
    const operations = (await world.api.send('GET', '/v1/tenants/acme/operations')).body.items;
    expect(operations.slice(0, 2)).toMatchObject([{ kind: 'scale' }, { kind: 'update', state: 'succeeded' }]);
    expect([world.api.etcdOf('acme').isEnabled, (await spec()).members]).toEqual([true, 5]);
  },
);
