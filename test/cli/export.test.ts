import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import type { TenantSpec } from '../../contracts/spec/spec.ts';
import { withAdjustedSpec } from '../../lambdas/features/1-cluster/operations/adjustments.ts';
import { type CliWorld, createCliWorld } from './world.ts';

const limits = { maxTenants: 100, maxTenantsPerCell: 100 };
let world: CliWorld;
beforeEach(async () => {
  world = await createCliWorld(limits);
});
afterEach(() => world.close());

const run = (line: string) => world.run(line.split(' '));
const specOf = async (tenantId: string, { api } = world) => (await api.store.get(tenantId))!.spec;

function save(name: string, content: string): string {
  const file = join(world.dir, name);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, content);
  return file;
}

async function create(tenantId: string, spec: object = {}): Promise<void> {
  expect((await world.api.send('PUT', `/v1/tenants/${tenantId}`, { spec })).body.detail).toBeUndefined();
  await world.api.finishCreation(tenantId);
}

const store = (tenantId: string, values: Partial<TenantSpec>) =>
  world.api.write(tenantId, (tenant) => ({ ...tenant, spec: { ...tenant.spec, ...values } }));

describe('an export', () => {
  test('has the form of the manual, without status, defaults and undeclared users', async () => {
    await create('acme', { backup: { drillHours: 12 }, labels: { floor: '007' }, users: { app: {} } });
    await run('user set acme other --no-keys');
    const { out, err } = await run('list --export');
    expect(out.split('\n')).toEqual([
      'tenants:',
      '  acme:',
      '    members: 3',
      '    version: "3.6"',
      '    size: small',
      '    backup:',
      '      drillHours: 12',
      '    labels:',
      '      floor: "007"',
      '    users:',
      '      app: {}',
    ]);
    expect(err).toContain('Only declared users are exported');
    expect((await run('get acme --export')).out).toBe(out);
    expect((await run('list --export --json')).json).toEqual(parse(out));
  });

  test('stays the same when the control plane changes the spec', async () => {
    await create('acme', { autoscale: 'small..large' });
    const { out } = await run('list --export');
    await world.api.write('acme', (tenant) => {
      const repaired = withAdjustedSpec(tenant, { quotaMiB: 8192, storageGiB: 20 }, 'repair');
      return withAdjustedSpec(repaired, { size: 'large' }, 'autoscale');
    });
    expect((await run('list --export')).out).toBe(out);
  });

  test('has only the selected tenants, and none that is being deleted', async () => {
    for (const name of ['acme', 'gone']) await create(name, { labels: { tier: 'gold' } });
    await create('other');
    await run('delete gone --yes');
    expect(Object.keys(parse((await run('list --export --label tier=gold')).out).tenants)).toEqual(['acme']);
  });

  test.each(['list --export', 'list -o yaml', 'get acme --json'])(
    'of nanny %s does not remove the users that nanny connect has made since',
    async (line) => {
      await create('acme');
      const file = save('tenants.yaml', (await run(line)).out);
      await run('connect acme --user app --prefix /app/ --out app');
      expect((await run(`apply -f ${file} --yes`)).out).toBe(
        '0 tenants to create, 0 to change, 1 unchanged.',
      );
      expect((await specOf('acme')).users).toEqual({ app: { write: ['/app/'] } });
    },
  );

  test('of a spec that no request could have now changes nothing, and can be edited', async () => {
    await create('acme');
    await store('acme', {
      version: '3.4.30',
      labels: { 'team ': ' pay' },
      maintenanceWindow: { days: ['sat', 'sat'], start: '03:30', minutes: 60 },
    });
    const { out } = await run('list --export');
    expect(await run(`apply -f ${save('a.yaml', out)} --dry-run`)).toMatchObject({ code: 0 });
    const edited = await run(`apply -f ${save('b.yaml', `${out}\n    recovery: approve`)}`);
    expect(edited).toMatchObject({ code: 0, out: '✓ acme is changed.' });
  });
});

test('any tenant is unchanged by its export, which creates the same tenant elsewhere', async () => {
  const { constantFrom: of, integer } = fc;
  const some = (fields: Record<string, fc.Arbitrary<unknown>>) =>
    fc.record(fields, { requiredKeys: [], noNullPrototype: true });
  const word = of('no', 'null', '007', '1e3', '2027-01-09', 'a: b', 'équipe', '-', '=', 'labels', 'diskGiB');
  const specs = some({
    members: of(1, 3, 5),
    version: of('3.5', '3.6'),
    size: of('micro', 'small', '2xlarge'),
    storageGiB: of(21, 40, 200),
    volume: of('ebs', 'ephemeral'),
    quotaMiB: of(16, 2048, 4096),
    autoCompaction: of('off', '5m', '60m', '10000'),
    maxRequestKiB: of(1536, 10_240),
    maxTxnOps: of(128, 10_000),
    grpc: of('shared', 'native'),
    dnsNames: fc.subarray(['b.example.com', 'a.example.com']),
    deletionProtection: fc.boolean(),
    recovery: of('auto', 'approve'),
    quorumLossConfirmSeconds: integer({ min: 10, max: 3600 }),
    unreachableSeconds: integer({ min: 5, max: 3600 }),
    zoneOutageHoldMinutes: of(0, 30),
    clientRefreshSeconds: of(0, 300),
    backup: some({ intervalMinutes: of(5, 60), pointInTimeHours: of(24, 168), drillHours: of(1, 24) }),
    monthlyBackups: of(0, 12),
    maintenanceWindow: of('sun,sat 03:30 2h', 'daily 23:00 30m'),
    autoQuotaMiB: of(0, 8192),
    labels: fc.dictionary(word, fc.oneof(word, of('')), { minKeys: 1, noNullPrototype: true }),
    auth: of('on', 'off'),
    users: of({ app: { write: ['/app/'] } }),
  });
  // What happens to a tenant afterwards: its user's changes, and those of the control plane.
  const histories = fc.array(
    fc.tuple(
      of(undefined, 'repair', 'autoscale'),
      of<Partial<TenantSpec>[]>(
        { size: 'large' },
        { size: 'xlarge' },
        { storageGiB: 100 },
        { storageGiB: 100, quotaMiB: 8192 },
      ),
    ),
    { maxLength: 3 },
  );
  const samples = fc.sample(fc.tuple(specs, histories, fc.boolean()), 80);
  const names = samples.map((_, at) => ['labels', 'version', 'null', 'no', 'users'][at] ?? `tenant-${at}`);
  for (const [at, [spec, history, autoscales]] of samples.entries()) {
    await create(names[at]!, spec);
    if (autoscales) await store(names[at]!, { autoscale: { min: 'medium', max: 'xlarge' } });
    for (const [cause, values] of history) {
      if (cause === undefined) await store(names[at]!, values);
      else await world.api.write(names[at]!, (tenant) => withAdjustedSpec(tenant, values, cause));
    }
  }
  const { out } = await run('list --export');
  const file = save('tenants.yaml', out);
  const applied = await run(`apply -f ${file} --yes`);
  expect(applied.out || applied.err).toBe('0 tenants to create, 0 to change, 80 unchanged.');

  const elsewhere = await createCliWorld(limits);
  try {
    const { code, err } = await elsewhere.run(['apply', '-f', file]);
    expect(code, err.slice(-2000)).toBe(0);
    for (const [at, [, history, autoscales]] of samples.entries()) {
      if (history.length > 0 || autoscales) continue;
      expect(await specOf(names[at]!, elsewhere)).toEqual(await specOf(names[at]!));
    }
  } finally {
    await elsewhere.close();
  }
}, 120_000);

describe('nanny apply with a folder', () => {
  const apply = () => run(`apply -f ${join(world.dir, 'fleet')} --dry-run`);

  test('reads the YAML and JSON files in it and below it, except for hidden ones', async () => {
    save('fleet/b.YML', 'tenants: {bravo: {}}');
    save('fleet/a.yaml', 'tenants: {acme: {}}');
    save('fleet/shop/c.json', '{"tenants": {"shop": {}}}');
    for (const other of ['README.md', 'a.yaml~', '._a.yaml', '.github/ci.yaml']) save(`fleet/${other}`, '[');
    expect((await apply()).out.match(/(?<=^\+ )\w+/gm)).toEqual(['acme', 'bravo', 'shop']);
  });

  test('names the files that cause a refusal', async () => {
    save('fleet/README.md', '');
    expect((await apply()).err).toMatch(/fleet has no file that ends in \.yaml, \.yml or \.json/);
    for (const name of ['a', 'b']) save(`fleet/${name}.yaml`, 'tenants: {acme: {}}');
    expect((await apply()).err).toMatch(/"acme" is declared in \S+\/a\.yaml and in \S+\/b\.yaml/);
  });
});
