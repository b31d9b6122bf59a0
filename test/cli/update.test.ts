import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { allCommands, subcommand } from '../../cli/terminal/arguments.ts';
import type { Calls } from '../../client/generated/calls.ts';
import { type FieldName, fieldsOfSpec } from '../../contracts/spec/spec.ts';
import { withAdjustedSpec } from '../../lambdas/features/1-cluster/operations/adjustments.ts';
import { type CliWorld, commandTree, createWorldWithTenant } from './world.ts';

let world: CliWorld;
beforeEach(async () => {
  world = await createWorldWithTenant();
});
afterEach(() => world.close());

const specOf = async (tenantId = 'acme') => (await world.api.store.get(tenantId))!.spec;
const apply = (tenants: string, ...options: string[]) => {
  const file = join(world.dir, 'tenants.yaml');
  writeFileSync(file, `tenants:\n  ${tenants}\n`);
  return world.run(['apply', '-f', file, ...options], { sleep: finishOperation });
};

/** Stands for the control plane while a command waits. */
async function finishOperation(): Promise<void> {
  const { store, write } = world.api;
  const { operationId } = (await store.get('acme'))!.operation!;
  const operation = (await store.getOperation('acme', operationId))!;
  await store.putOperation({ ...operation, state: 'succeeded', endedAt: operation.createdAt });
  await write('acme', ({ operation: _, ...tenant }) => tenant);
}

describe('nanny update', () => {
  test('has an option for every field of the spec, except for the users, which have their own commands', () => {
    const { options } = subcommand(commandTree(), 'update')!;
    for (const [name, { flags }] of fieldsOfSpec.filter(([field]) => field !== 'users')) {
      expect(flags.length, name).toBeGreaterThan(0);
      expect(options.map((option) => option.flags)).toEqual(
        expect.arrayContaining(flags.map(({ flag }) => flag)),
      );
    }
  });

  test('changes members, size and policies in one request', async () => {
    const { out } = await world.run('update acme --members 5 --size medium --recovery approve'.split(' '));
    expect(out).toMatch(/^The resize of "acme" is pending .* Follow it/);
    expect(await specOf()).toMatchObject({ members: 5, size: 'medium', recovery: 'approve' });
  });

  test('changes the version after a resize, and only if it may wait', async () => {
    const words = 'update acme --size medium --version v3.5'.split(' ');
    expect(await world.run(words)).toMatchObject({ code: 2, err: expect.stringContaining('Add --wait') });
    expect((await specOf()).size).toBe('small');
    const { out } = await world.run([...words, '--wait'], { sleep: finishOperation });
    expect(out).toBe('The resize of "acme" has succeeded.\nThe patch of "acme" has succeeded.');
    expect(await specOf()).toMatchObject({ size: 'medium', version: '3.5.37' });
  });

  test('asks before it cuts off clients', async () => {
    const { code, err } = await world.run(['update', 'acme', '--grpc', 'shared'], { ask: async () => false });
    expect([code, err]).toEqual([1, expect.stringContaining('Warning: HTTP moves')]);
  });
});

test('every command with --yes has -y', () => {
  const options = allCommands(commandTree()).flatMap((command) => command.options);
  expect(new Set(options.filter(({ long }) => long === '--yes').map(({ short }) => short))).toEqual(
    new Set(['-y']),
  );
});

type Sent = NonNullable<NonNullable<Calls['putTenant']['input']['body']>['spec']>;
type Spelling = { [Name in FieldName]: [Name, Sent[Name] & string, unknown] }[FieldName];

test.each<Spelling>([
  ['version', 'v3.5', '3.5.37'],
  ['storageGiB', '20 GB', 20],
  ['autoCompaction', 'off', { mode: 'off' }],
  ['autoCompaction', '2h', { mode: 'periodic', retentionMinutes: 120 }],
  ['autoCompaction', '10000', { mode: 'revision', retentionRevisions: 10_000 }],
  ['dnsNames', 'etcd.example.com', ['etcd.example.com']],
  ['dnsNames', 'a.example.com, B.example.com.', ['a.example.com', 'b.example.com']],
  ['dnsNames', 'none', []],
  ['clientCas', 'none', []],
  ['maintenanceWindow', 'none', undefined],
  ['autoscale', 'small..large', { min: 'small', max: 'large' }],
  ['autoscale', 'Off', undefined],
  ['autoQuotaMiB', '4GiB', 4096],
  ['autoQuotaMiB', 'off', 0],
  ['autoQuotaMiB', 'on', undefined],
  ['labels', 'team=payments, tier=gold', { team: 'payments', tier: 'gold' }],
  ['labels', 'none', undefined],
])(
  "%s %s means the same in an option, a file and the API, and has the client's type",
  async (name, text, value) => {
    const [flag] = new Map(fieldsOfSpec).get(name)!.flags[0]!.flag.split(' ');
    await world.run(['create', 'by-option', flag!, text]);
    await apply(`by-file:\n    ${name}: ${text}`);
    await world.api.send('PUT', '/v1/tenants/by-api', { spec: { [name]: text } });
    for (const tenantId of ['by-option', 'by-file', 'by-api'])
      expect((await specOf(tenantId))[name]).toEqual(value);
  },
);

describe('an unchanged declaration', () => {
  test('keeps a raised quota, and says so', async () => {
    await world.api.write('acme', (tenant) => withAdjustedSpec(tenant, { quotaMiB: 3000 }, 'repair'));
    const kept = { code: 0, err: expect.stringContaining('so 3000 applies instead of 2048') };
    expect(await apply('acme: {quotaMiB: 2048}', '--dry-run')).toMatchObject(kept);
    expect(await world.run(['create', 'acme', '--quota', '2GiB', '--wait'])).toMatchObject(kept);
    expect((await specOf()).quotaMiB).toBe(3000);
  });

  test('waits with --wait for its own operation, and for no other', async () => {
    await apply('acme: {members: 5}');
    expect((await apply('acme: {size: small}', '--wait')).out).toMatch(/1 unchanged/);
    expect((await world.api.store.get('acme'))?.operation?.kind).toBe('scale');
    expect((await apply('acme: {members: 5}', '--wait')).out).toBe('✓ acme is changed.');
    expect((await world.api.store.get('acme'))?.operation).toBeUndefined();
  });
});
