import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { createClientCa } from '../../cli/credentials/create-client-ca.ts';
import { type CliWorld, createWorldWithTenant } from './world.ts';

let world: CliWorld;
afterEach(() => world.close());

const spec = async () => (await world.api.store.get('acme'))!.spec;

test.each([
  ['resize acme --grpc shared', 'native', /from port 2377 to port 2379/],
  ['resize acme --grpc native', 'shared', /from port 2379 to port 2377/],
  ['apply -f tenants.yaml', 'shared', /from port 2379 to port 2377/],
])(
  'nanny %s names the ports and the users, asks on a terminal, and runs in a script',
  async (line, from, ports) => {
    world = await createWorldWithTenant('--grpc', from);
    writeFileSync(join(world.dir, 'tenants.yaml'), 'tenants:\n  acme:\n    grpc: native\n');
    await world.run(['cert', 'issue', 'acme', '--user', 'db-ha']);
    const words = line.split(' ').map((word) => (word.endsWith('.yaml') ? join(world.dir, word) : word));
    const declined = await world.run(words, { ask: async () => false });
    expect([declined.code, (await spec()).grpc]).toEqual([1, from]);
    const { code, err } = await world.run(words);
    expect(code).toBe(0);
    for (const text of [ports, /Patroni/, /db-ha/]) expect(err).toMatch(text);
    expect((await spec()).grpc).not.toBe(from);
  },
);

test('nanny create names the ports before it changes those of an existing tenant', async () => {
  world = await createWorldWithTenant('--grpc', 'shared');
  const { code, err } = await world.run(['create', 'acme', '--grpc', 'native'], { ask: async () => false });
  expect([code, err]).toEqual([1, expect.stringMatching(/from port 2379 to port 2377/)]);
});

test.each([
  ['--dns-names a.example.com', /b\.example\.com/],
  ['--client-ca none', /client CA/],
  ['--max-txn-ops 128', /more than 128 operations/],
  ['--max-request 2MiB', /larger than 2048 KiB/],
])('nanny resize %s names the clients that it cuts off', async (flags, notice) => {
  world = await createWorldWithTenant();
  const { certificate } = await createClientCa(world.api.deps, 'mine');
  const wide = { dnsNames: ['a.example.com', 'b.example.com'], clientCas: [certificate] };
  const limits = { maxTxnOps: 500, maxRequestKiB: 4096 };
  await world.api.write('acme', (tenant) => ({ ...tenant, spec: { ...tenant.spec, ...wide, ...limits } }));
  const { code, err } = await world.run(['resize', 'acme', ...flags.split(' ')], { ask: async () => false });
  expect([code, err]).toEqual([1, expect.stringMatching(notice)]);
});

test.each(['--grpc shared --yes', '--grpc native --size medium', '--dns-names a.example.com'])(
  'nanny resize %s does not ask',
  async (flags) => {
    world = await createWorldWithTenant();
    const { code } = await world.run(['resize', 'acme', ...flags.split(' ')], { ask: async () => false });
    expect(code).toBe(0);
  },
);
