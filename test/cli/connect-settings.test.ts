import { afterEach, expect, test } from 'vitest';
import { formatsWhere } from '../../contracts/api/connection/formats.ts';
import { type CliWorld, createWorldWithTenant } from './world.ts';

let world: CliWorld;
afterEach(() => world?.close());

const run = (line: string) => world.run(line.split(' '), { docsDir: `${import.meta.dirname}/../../docs` });

test.each([
  ['patroni', '/team-a/', 'namespace: "/team-a/"\netcd3:'],
  ['vault', '/team-a/', 'path          = "/team-a/"'],
  ['apisix', '/team-a/', 'prefix: "/team-a/apisix"'],
  ['coredns', '/team-a/', 'path "/team-a"'],
  ['traefik', 'team-a/', 'rootKey: "team-a/traefik"'],
])('%s stays within %s, also when a later command only names the user', async (format, prefix, setting) => {
  world = await createWorldWithTenant();
  const connect = `connect acme --format ${format} --user app`;
  expect((await run(`${connect} --prefix ${prefix}`)).out).toContain(setting);
  const again = await run(connect);
  expect(again.out).toContain(setting);
  expect(again.err).toContain('so the settings use the path');
});

test('a read-only APISIX is a data plane', async () => {
  world = await createWorldWithTenant();
  expect((await run('connect acme --format apisix')).out).not.toContain('data_plane');
  expect((await run('connect acme --format apisix --read-only')).out).toContain('\n  role: data_plane\n');
});

test.each([
  ['connect acme --format cilium --user app --prefix /team-a/', 'no path that cilium can use'],
  ['connect acme --format vault --user app --read-only', 'no path that vault can use'],
  ['kubernetes acme --user app', 'only root may do'],
  ...formatsWhere(({ user }) => user === 'root').map((format) => [
    `connect acme --format ${format} --user app`,
    'only root may do',
  ]),
])('nanny %s is refused, and creates no user', async (line, reason) => {
  world = await createWorldWithTenant();
  expect(await run(line)).toMatchObject({ code: 2, err: expect.stringContaining(reason) });
  expect((await world.api.store.get('acme'))?.spec.users).toEqual({});
});

test.each([
  ['--format patroni', /^ {2}username: "app"$/m],
  ['--format curl', /"name":"app"/],
  ['--no-common-name', /^export ETCDCTL_USER=.?app:/m],
  ['--recipe python-http', /To connect: .*"app", password\)/],
  ['--recipe go --no-common-name', /To connect: .*"app", password\)/],
])('%s has its login before authentication is turned on', async (options, login) => {
  world = await createWorldWithTenant('--auth', 'off');
  expect((await run(`connect acme --user app ${options}`)).out).toMatch(login);
});
