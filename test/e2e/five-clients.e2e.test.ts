import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { actionNamed } from '../../console/model/actions.ts';
import { addUser, editUser, removeUser } from '../../console/model/users.ts';
import { withDeclared } from '../../lambdas/features/1-cluster/users/declared.ts';
import { type ApiOnFakes, apiOnFakes } from './support/scenarios/api-on-fakes.ts';
import { type Change, clients } from './support/scenarios/five-clients.ts';
import { installOpenTofu, type Workspace, workspace } from './support/scenarios/opentofu.ts';

/**
 * One table of changes runs through the CLI's options, `apply`, the console's model, EtcdTenant and real OpenTofu. The API
 * runs on fakes.
 */
const folder = mkdtempSync(join(tmpdir(), 'nanny-five-clients-'));
let world: ApiOnFakes;
let tofu: Workspace;

beforeAll(async () => {
  const first = await apiOnFakes();
  tofu = await workspace(await installOpenTofu(folder), first).finally(first.close);
}, 900_000);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const [app, reader] = [{ write: ['/app/'] }, { read: ['/shared/'] }];
const before = { version: '3.7', maxTxnOps: 512, monthlyBackups: 6, users: { app, reader } };

beforeEach(async () => {
  world = await apiOnFakes();
  await world.api.send('PUT', '/v1/tenants/acme', { spec: before });
  await world.settle();
  await world.takeSnapshot();
});
afterEach(() => world.close());

type Row = Omit<Change, 'before'>;

const accepted: Record<string, Row & { effects: string[]; asks: boolean }> = {
  'a label': {
    spec: { labels: { team: 'pay' } },
    command: 'update acme --label team=pay',
    form: [actionNamed('label'), { labels: 'team=pay' }],
    effects: [],
    asks: false,
  },
  'fewer members': {
    spec: { members: 1 },
    command: 'scale acme --members 1',
    form: [actionNamed('scale'), { members: '1' }],
    effects: [],
    asks: false,
  },
  'more members': {
    spec: { members: 5 },
    command: 'update acme --members 5',
    form: [actionNamed('scale'), { members: '5' }],
    effects: ['raises-price'],
    asks: false,
  },
  'a larger size and a lower limit': {
    spec: { size: 'large', maxTxnOps: 128 },
    command: 'resize acme --size large --max-txn-ops 128',
    form: [actionNamed('resize'), { size: 'large', maxTxnOps: '128' }],
    effects: ['interrupts-clients', 'raises-price'],
    asks: false,
  },
  'authentication off': {
    spec: { auth: 'off' },
    command: 'update acme --auth off',
    form: [actionNamed('auth'), { auth: 'off' }],
    effects: ['opens-access'],
    asks: true,
  },
  'a new user': {
    spec: { users: { app, reader, bob: { read: ['/bob/'] } } },
    command: 'user set acme bob --read-prefix /bob/',
    form: [addUser, { user: 'bob', read: '/bob/' }],
    effects: ['opens-access'],
    asks: false,
  },
  'a user with another prefix': {
    spec: { users: { app: { write: ['/other/'] }, reader } },
    command: 'user set acme app --prefix /other/',
    form: [editUser('app', app), { write: '/other/' }],
    effects: ['opens-access', 'removes-access', 'interrupts-clients'],
    asks: true,
  },
  'a further prefix to read': {
    spec: { users: { app: { ...app, ...reader }, reader } },
    command: 'user set acme app --read-prefix /shared/',
    form: [editUser('app', app), { read: '/shared/' }],
    effects: ['opens-access'],
    asks: false,
  },
  'a removed user': {
    spec: { users: { app } },
    command: 'user remove acme reader',
    form: [removeUser('reader'), {}],
    effects: ['removes-access', 'interrupts-clients'],
    asks: true,
  },
  'a shorter retention': {
    spec: { monthlyBackups: 1 },
    command: 'update acme --monthly-backups 1',
    form: [actionNamed('backups'), { monthlyBackups: '1' }],
    effects: ['loses-data'],
    asks: true,
  },
  'a new tenant': {
    name: 'beta',
    spec: { members: 1 },
    command: 'create beta --members 1',
    form: [undefined, { members: '1' }],
    effects: ['raises-price'],
    asks: false,
  },
};

/** `at` matches the field under the name that each client has for it, and `why` the reason. */
const refused: Record<string, Row & { at: RegExp; why: RegExp }> = {
  'a wildcard in a prefix': {
    spec: { users: { app: { write: ['/app/*'] }, reader } },
    command: 'user set acme app --prefix /app/*',
    form: [editUser('app', app), { write: '/app/*' }],
    at: /users\.app\.write|--prefix|^write:|^users = /,
    why: /must have no wildcard/,
  },
  'two members': {
    spec: { members: 2 },
    command: 'update acme --members 2',
    form: [actionNamed('scale'), { members: '2' }],
    at: /members/,
    why: /must be 1, 3 or 5/,
  },
  'a drill every 0 hours': {
    spec: { backup: { drillHours: 0 } },
    command: 'update acme --drill-interval 0h',
    form: [actionNamed('backups'), { drillHours: '0' }],
    at: /drillHours|drill_hours|--drill-interval/,
    why: /must be at least 1/,
  },
  'a quota that the disk cannot hold': {
    spec: { quotaMiB: 8192, storageGiB: 12 },
    command: 'update acme --quota 8192MiB --storage 12GiB',
    form: [actionNamed('resize'), { quotaMiB: '8192', storageGiB: '12' }],
    at: /storageGiB|--storage|^storage_gib = /,
    why: /too small for a quota of 8192 MiB/,
  },
  'a version that the deployment lacks': {
    spec: { version: '3.9' },
    command: 'update acme --version 3.9',
    form: [actionNamed('upgrade'), { version: '3.9' }],
    at: /version/,
    why: /no version of etcd 3\.9 is offered/,
  },
  'a skipped minor version': {
    spec: { version: '3.5.37' },
    command: 'update acme --version 3.5.37',
    form: [actionNamed('upgrade'), { version: '3.5.37' }],
    at: /^version = |version-refused|^Tenant "acme" cannot be changed to 3\.5\.37/,
    why: /more than one minor step/,
  },
  'a name that ends in a hyphen': {
    name: 'beta-',
    spec: {},
    command: 'create beta-',
    form: [undefined, {}],
    at: /tenantId|tenantName|^name(:| = )|"beta-\\?"/,
    why: /must end with a letter or a digit|do not end with a hyphen/,
  },
};

describe.each(Object.entries(clients))('with %s', (client, make) => {
  const isInteractive = ['options', 'file', 'form'].includes(client);

  test.each(Object.entries(accepted))(
    '%s is accepted with its effects',
    async (_, { effects, asks, ...row }) => {
      const verdict = await make({ ...row, before }, world, tofu);
      expect(verdict).toEqual({ effects, ...(isInteractive && { asks }) });
      const spec = await world.spec(row.name);
      expect(spec).toEqual({ ...spec, ...row.spec });
    },
  );

  test('a user that a certificate has created outlasts the removal of another', async () => {
    await world.api.send('POST', '/v1/tenants/acme/credentials', { user: 'bob', permissions: reader });
    await make({ ...accepted['a removed user']!, before }, world, tofu);
    expect((await world.spec()).users).toEqual({ app, bob: reader });
  });

  test.runIf(['file', 'construct', 'terraform'].includes(client))(
    'an unchanged declaration adopts the users of release 0.8, and removes them when its field disappears',
    async () => {
      const declare = (spec: object) => make({ ...accepted['a label']!, spec, before }, world, tofu);
      await world.api.write('acme', (record) => withDeclared(record, {}));
      await world.api.send('PATCH', '/v1/tenants/acme/users', { users: { bob: reader } });
      expect(await declare({})).toEqual({ effects: [], ...(isInteractive && { asks: false }) });
      expect(await declare({ users: undefined })).toEqual({
        effects: ['removes-access', 'interrupts-clients'],
        ...(isInteractive && { asks: true }),
      });
      expect((await world.spec()).users).toEqual({ bob: reader });
    },
  );

  test.each(Object.entries(refused))('%s is refused', async (_, { at, why, ...row }) => {
    const stored = await world.spec(row.name);
    const verdict = await make({ ...row, before }, world, tofu);
    expect(verdict).toEqual({ refusal: expect.stringMatching(at) });
    expect(verdict).toEqual({ refusal: expect.stringMatching(why) });
    expect(await world.spec(row.name)).toEqual(stored);
  });
});
