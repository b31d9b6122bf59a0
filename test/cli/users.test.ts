import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { compareSync } from 'bcryptjs';
import { afterEach, expect, test } from 'vitest';
import { type CliWorld, createWorldWithTenant } from './world.ts';

let world: CliWorld;
afterEach(() => world?.close());

const run = (line: string) => world.run(line.split(' '));
const read = (file: string) => readFileSync(join(world.dir, file), 'utf8');
const userIn = (folder: string) =>
  /CN=(.*)/.exec(new X509Certificate(read(`${folder}/client.pem`)).subject)[1];
const etcd = () => world.api.etcdOf('acme');

test.each([
  ['--format env', /^client$/, ['write *']],
  ['--read-only', /^client-reader$/, ['read *']],
  ['--prefix /app/', /^client-app-\w+$/, ['write /app/']],
  ['--user billing --prefix /a/ --prefix /b/ --read-only', /^billing$/, ['read /a/', 'read /b/']],
  ['--format prometheus', /^prometheus$/, []],
])('nanny connect %s creates its user', async (options, name, permissions) => {
  world = await createWorldWithTenant();
  expect(await run(`connect acme ${options} --out app`)).toMatchObject({ code: 0 });
  expect(userIn('app')).toMatch(name);
  expect(etcd().permissionsOf(userIn('app'))).toEqual(permissions);
});

test('Kubernetes gets root, and a directory keeps the user of its certificate', async () => {
  world = await createWorldWithTenant();
  await run('connect acme --format kube-apiserver --out k8s');
  await run('connect acme --out k8s');
  expect([userIn('k8s'), [...etcd().users.keys()]]).toEqual(['root', ['root']]);
});

test('nanny etcdctl creates no user, and its cached certificate does not keep nanny connect from creating one', async () => {
  world = await createWorldWithTenant();
  await run('etcdctl acme --user app -- get x');
  expect(etcd().users.has('app')).toBe(false);
  await run('connect acme --user app');
  expect(etcd().users.has('app')).toBe(true);
});

test('Patroni gets a login whose password reaches neither the API nor the record', async () => {
  world = await createWorldWithTenant();
  await run('connect acme --format patroni --out ha');
  const password = read('ha/password').trim();
  expect(read('ha/patroni.yml')).toContain(`\n  username: "patroni"\n  password: "${password}"`);
  expect(compareSync(password, atob(etcd().users.get('patroni').hashedPassword))).toBe(true);
  expect(JSON.stringify([await world.api.store.get('acme'), world.api.logged])).not.toContain(password);

  const before = etcd().revision;
  expect(await run('connect acme --format patroni --password-file ha/password --out second')).toMatchObject({
    code: 0,
  });
  writeFileSync(join(world.dir, 'other'), 'other\n');
  const refused = await run('connect acme --format patroni --password-file other --out ha');
  expect([refused.code, refused.err]).toEqual([1, expect.stringContaining('has another password')]);
  expect([etcd().revision, read('ha/password').trim()]).toEqual([before, password]);
});

test('nanny user sets, lists and removes users', async () => {
  world = await createWorldWithTenant();
  expect((await run('user set acme app --prefix /app/ --read-prefix /shared/')).out).toBe(
    'Tenant "acme": user app added (reads and writes "/app/"; reads "/shared/").',
  );
  expect((await run('user list acme')).out).toMatch(
    /^app +request +no +reads and writes "\/app\/"; reads "\/shared\/"$/m,
  );
  expect((await run('user set acme app')).err).toContain('Specify what to change');
  expect((await run('user remove acme ap')).err).toContain('has no user "ap"');
  await run('user remove acme app --yes');
  expect(etcd().users.has('app')).toBe(false);
});

test.each([
  [['--prefix', ''], 'It is empty'],
  [['--prefix', '/app/*'], 'no wildcard'],
  [['--format', 'kube-apiserver', '--read-only'], '--read-only is for the formats'],
  [['--user', 'root', '--prefix', '/app/'], 'root always has all permissions'],
  [['--format', 'patroni', '--user', 'root'], 'root has none'],
])('nanny connect %j is refused', async (options, message) => {
  world = await createWorldWithTenant();
  const { code, err } = await world.run(['connect', 'acme', ...options]);
  expect([code === 0, err]).toEqual([false, expect.stringContaining(message)]);
});

test('turning authentication off needs a confirmation', async () => {
  world = await createWorldWithTenant();
  expect((await run('update acme --auth off')).err).toContain('add --yes');
  expect(await run('update acme --auth off --yes')).toMatchObject({ code: 0 });
  expect(etcd().isEnabled).toBe(false);
});
