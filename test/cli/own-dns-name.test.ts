import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { connectionTexts } from '../../cli/console/clients.ts';
import { createClientCa } from '../../cli/credentials/create-client-ca.ts';
import { createApi } from '../../cli/deployment/api.ts';
import { resolveTarget } from '../../cli/deployment/target.ts';
import { formats } from '../../contracts/api/connection/formats.ts';
import { type CliWorld, createCliWorld } from './world.ts';

const builtIn = 'etcd-nanny.internal';
let world: CliWorld;
const run = (line: string, overrides = {}) => world.run(line.split(' '), overrides);
const read = (file: string) => readFileSync(join(world.dir, file), 'utf8');

beforeAll(async () => {
  world = await createCliWorld();
  const ca = await createClientCa({ clock: world.api.deps.clock }, 'own');
  writeFileSync(join(world.dir, 'ca.pem'), ca.certificate);
  writeFileSync(join(world.dir, 'key.pem'), ca.key);
  const tenants = {
    acme: '--dns-names etcd.example.com,old.example.com --client-ca ca.pem --grpc native',
    'acme-events': '--dns-names events.example.com',
    plain: '--members 1',
  };
  for (const [name, options] of Object.entries(tenants)) {
    await run(`create ${name} ${options}`);
    await world.api.finishCreation(name);
  }
});
afterEach(() => {
  world.hooks.before = () => undefined;
});
afterAll(() => world.close());

test.each(Object.keys(formats))(
  'the format %s has the own name, and not the built-in one',
  async (format) => {
    const key = format === 'kamaji' ? ' --client-ca-key key.pem' : '';
    const { code, out, err } = await run(`connect acme --format ${format} --endpoints own${key}`);
    expect(code, err).toBe(0);
    expect(out).toContain('etcd.example.com');
    expect(out).not.toContain(builtIn);
  },
);

test('--dns-name chooses among several names', async () => {
  expect((await run('connect acme --dns-name Old.Example.com.')).out).toContain(
    'ETCDCTL_ENDPOINTS=https://old.example.com:2379\n',
  );
});

test.each(['connect acme', 'connect acme --format cilium', 'kubernetes acme'])(
  'nanny %s keeps the built-in name, and points to the own one',
  async (line) => {
    const { out, err } = await run(line);
    expect(out).toContain(builtIn);
    expect(err).toMatch(/To use etcd\.example\.com, .* pass --endpoints own/);
    expect((await run(line.replace('acme', 'plain'))).err).not.toContain('--endpoints own');
  },
);

test('a caller who may not read the tenant can still connect', async () => {
  world.hooks.before = (_method, url) =>
    url === '/v1/tenants/acme' ? Response.json({ message: 'Forbidden' }, { status: 403 }) : undefined;
  expect((await run('connect acme')).code).toBe(0);
});

test('an own name that does not resolve gets advice about its record', async () => {
  const { err } = await run('connect acme --endpoints own', { resolves: async () => false });
  expect(err).toContain(`It needs a CNAME record for acme.${builtIn}.`);
});

test('kubernetes uses the own name of each tenant', async () => {
  const { out } = await run('kubernetes acme --events --dns-name old.example.com');
  expect(out).toContain('--etcd-servers=https://old.example.com:2379\n');
  expect(out).toContain('--etcd-servers-overrides=/events#https://events.example.com:2379\n');
  expect(read('acme-etcd/kubeadm.yaml')).toContain('https://old.example.com:2377');
  expect(read('acme-etcd/kubeadm.yaml')).not.toContain(builtIn);
});

test('kamaji uses the own name', async () => {
  await run('kamaji acme --client-ca ca.pem --client-ca-key key.pem --endpoints own --apply');
  expect(read('acme-kamaji/secrets.yaml')).toContain('etcd.example.com:2379');
});

test.each([
  ['connect plain --endpoints own', 1, 'nanny resize plain --dns-names <name> --wait'],
  ['connect acme --dns-name new.example.com', 1, 'etcd.example.com,old.example.com,new.example.com'],
  ['connect acme --dns-name old.example.com --endpoints members', 2, 'either --dns-name or'],
  ['kubernetes fresh --endpoints own', 1, 'no tenant "fresh" yet'],
  ['kamaji fresh --endpoints own', 1, 'no tenant "fresh" yet'],
])('nanny %s is refused before any change', async (line, code, message) => {
  world.requests.length = 0;
  expect(await run(line)).toMatchObject({ code, err: expect.stringContaining(message) });
  expect(world.requests.filter(({ method }) => method !== 'GET')).toEqual([]);
});

test('the console and the API offer the own name', async () => {
  const machine = world.worldWith({});
  const api = createApi(machine, await resolveTarget(machine, {}));
  const { texts, ...rest } = await connectionTexts(api, 'acme', 'old.example.com');
  expect(rest).toMatchObject({
    ownNames: ['etcd.example.com', 'old.example.com'],
    httpEndpoint: 'https://old.example.com:2377',
  });
  expect(
    texts.filter(({ text }) => text && (text.includes(builtIn) || !text.includes('old.example.com'))),
  ).toEqual([]);

  const get = (name: string) => world.api.send('GET', `/v1/tenants/${name}/connection?endpoints=own`);
  expect((await get('acme')).body.endpoints).toEqual(['https://etcd.example.com:2379']);
  expect((await get('plain')).status).toBe(409);
});
