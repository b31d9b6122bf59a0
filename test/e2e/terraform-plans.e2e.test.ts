import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { withAdjustedSpec } from '../../lambdas/features/1-cluster/operations/adjustments.ts';
import { withDeclared } from '../../lambdas/features/1-cluster/users/declared.ts';
import { type ApiOnFakes, apiOnFakes } from './support/scenarios/api-on-fakes.ts';
import { type Installed, installOpenTofu, type Workspace, workspace } from './support/scenarios/opentofu.ts';

/** What real OpenTofu plans and applies while the tenant changes by other means. The API runs on fakes. */
const folder = mkdtempSync(join(tmpdir(), 'nanny-terraform-plans-'));
let installed: Installed;
let world: ApiOnFakes;
let tofu: Workspace;

beforeAll(async () => {
  installed = await installOpenTofu(folder);
}, 900_000);
afterAll(() => rmSync(folder, { recursive: true, force: true }));
beforeEach(async () => {
  world = await apiOnFakes();
  tofu = await workspace(installed, world);
});
afterEach(() => world.close());

const tenant = (...lines: string[]) =>
  `resource "etcdnanny_tenant" "it" {\n${['name = "acme"', ...lines].join('\n')}\n}\n`;
const write = (...lines: string[]) => tofu.write(tenant(...lines));
const apply = (...lines: string[]) => {
  write(...lines);
  return tofu.apply();
};
const change = async (spec: object) => {
  await world.patch(spec);
  await world.settle();
};

describe('a saved plan', () => {
  const [app, bob] = [{ write: ['/app/'] }, { read: ['/bob/'] }];
  const users = 'users = { app = { write = ["/app/"] } }';

  test('fails instead of removing a user that was added in between', async () => {
    await apply('users = { app = { write = ["/app/"] }, old = {} }');
    write(users);
    expect(await tofu.succeeds('plan', '-out=saved')).toMatch(/removes-access.* lose all keys: old\./);
    await change({ users: { app, old: {}, bob } });
    expect(await tofu.fails('apply', 'saved')).toContain(
      'The plan is outdated, because of a change in users',
    );
    expect(Object.keys((await world.spec()).users).sort()).toEqual(['app', 'bob', 'old']);
  });

  test('changes only the fields that it shows', async () => {
    await apply(users);
    write(users, 'members = 5');
    await tofu.succeeds('plan', '-out=saved');
    await change({ users: { app, bob }, recovery: 'approve' });
    await tofu.succeeds('apply', 'saved');
    expect(await world.spec()).toMatchObject({ members: 5, users: { app, bob }, recovery: 'approve' });
  });

  test('fails if it has gained an effect, although the spec is the same', async () => {
    await apply('monthly_backups = 6');
    write();
    expect(await tofu.succeeds('plan', '-out=saved')).not.toContain('loses-data');
    await world.takeSnapshot();
    expect(await tofu.fails('apply', 'saved')).toMatch(/loses-data.*inconsistent final plan.*\.effects/);
    expect((await world.spec()).monthlyBackups).toBe(6);
  });

  test('fails if a user is added while the apply waits for the tenant', async () => {
    await apply(users);
    write('users = {}');
    const usual = world.hooks.before!;
    world.hooks.before = async (method, url) => {
      if (method === 'PUT') await change({ users: { app, bob } });
      return usual(method, url) as Promise<undefined>;
    };
    expect(await tofu.fails('apply', '-auto-approve')).toContain('has changed since the plan was made');
    expect((await world.spec()).users).toEqual({ app, bob });
  });
});

test('a busy tenant has the same plan, and its apply waits and changes the version last', async () => {
  await apply();
  await world.patch({ version: '3.6.16' });
  write('members = 5', 'version = "3.7"');
  expect(await tofu.succeeds('plan', '-out=saved')).toContain('Tenant "acme": raises-price');
  const usual = world.hooks.before!;
  const writes = () => world.requests.filter(({ method }) => method === 'PUT').slice(1);
  world.hooks.before = async (method, url) => {
    if (writes().length === 2) await world.settle();
    return usual(method, url) as Promise<undefined>;
  };
  await tofu.succeeds('apply', 'saved');
  const specs = writes().map(({ body }) => JSON.parse(body).spec);
  expect(specs).toEqual([{ members: 5 }, { members: 5 }, { version: '3.7' }]);
});

test('a plan refuses the known values, and leaves to the apply what depends on unknown ones', async () => {
  const later = 'resource "terraform_data" "later" { input = 30 }';
  const sizes = ['quota_mib = 8192', 'storage_gib = terraform_data.later.output'];
  tofu.write(tenant(...sizes, 'users = { app = { write = ["/app/*"] } }') + later);
  expect(await tofu.fails('plan')).toContain('users: must have no wildcard');
  tofu.write(tenant(...sizes) + later);
  await tofu.apply();
  expect(await world.spec()).toMatchObject({ quotaMiB: 8192, storageGiB: 30 });
});

test('another spelling of a value is no change, also after an import', async () => {
  const spec = { dnsNames: ['etcd.example.com'], users: { app: { write: ['/a/', '/b/'] } } };
  await world.api.send('PUT', '/v1/tenants/acme', { spec });
  await world.settle();
  const users = 'users = { app = { write = ["/b/", "/a/"], read = ["/a/"] } }';
  write('version = "3.6"', 'dns_names = ["Etcd.Example.com."]', users);
  await tofu.succeeds('import', 'etcdnanny_tenant.it', 'acme');
  await tofu.plansNothing();
});

test('an unchanged configuration adopts the users of release 0.8 once, and other users are no drift', async () => {
  await apply('users = { app = { write = ["/app/"] } }');
  await world.api.write('acme', (record) => withDeclared(record, {}));
  await world.api.send('PATCH', '/v1/tenants/acme/users', { users: { bob: {} } });
  expect(await tofu.apply()).toContain('0 added, 1 changed, 0 destroyed');
  await tofu.plansNothing();
  await apply();
  expect((await world.spec()).users).toEqual({ bob: {} });
  await tofu.plansNothing();
});

test('a raised value stays until the configuration has it and then lowers it', async () => {
  await apply('version = "3.6.18"', 'labels = {}');
  await world.api.write('acme', (record) => withAdjustedSpec(record, { quotaMiB: 4096 }, 'repair'));
  await change({ size: 'large' });
  expect(await tofu.plansNothing()).toContain('size is large instead of small; quota_mib is 4096 instead of');
  await apply('quota_mib = 4096', 'size = "medium"');
  expect(await world.spec()).toMatchObject({ quotaMiB: 4096, size: 'large' });
  await apply('size = "medium"');
  expect(await world.spec()).toMatchObject({ quotaMiB: 2048, size: 'large' });
});

test('a fleet patch and autoscaling are no drift, and the size returns when autoscaling ends', async () => {
  await world.api.whileDefault('3.6.16', () =>
    apply('version = "3.6.16"', 'autoscale = { min = "micro", max = "large" }'),
  );
  await world.api.write('acme', (record) =>
    withAdjustedSpec(
      withAdjustedSpec(record, { version: '3.6.18' }, 'fleet-patch'),
      { size: 'large' },
      'autoscale',
    ),
  );
  expect(await tofu.plansNothing()).not.toContain('larger than configured');
  await apply('version = "3.6.16"');
  expect(await world.spec()).toMatchObject({ version: '3.6.18', size: 'small' });
});

test('an apply ends with a warning if its changes wait for the maintenance window', async () => {
  await apply();
  const window = 'maintenance_window = { days = ["wed"], start = "03:00", minutes = 60 }';
  expect(await apply(window, 'size = "large"', 'version = "3.7"')).toMatch(
    /resize of tenant "acme" waits for the maintenance window.*patch of tenant "acme" waits/,
  );
  await tofu.plansNothing();
});
