import { hashSync } from 'bcryptjs';
import { describe, expect, test } from 'vitest';
import { descriptorState } from '../../../../lambdas/features/2-records/backup/descriptor.ts';
import { tombstoneOf } from '../../../../lambdas/features/4-lifecycle/deletion/steps/tombstone.ts';
import { inherit } from '../../../../lambdas/features/4-lifecycle/inheritance/inherit.ts';
import { planRebuild } from '../../../../lambdas/features/4-lifecycle/rebuild/plan/rebuild.ts';
import { tenantRecordSchema } from '../../../../lambdas/model/record/tenant.ts';
import { backup } from '../../../contracts/tenant-record.ts';
import { upTo } from '../../../fakes/sim/sim-bucket.ts';
import { createSource } from '../../../fakes/source-bucket.ts';
import { createWorld, type World } from '../../api/world.ts';
import { fence, to } from '../migration/moving.ts';
import { migrateFrom } from '../migration/world.ts';

const passwordHash = hashSync('secret', 4);
const path = '/v1/tenants/acme';

/** The tenant "acme". Its user "patroni" has a password, and "auditor" was removed after the only backup. */
async function withHistory() {
  const world = createWorld();
  await world.send('PUT', path, { spec: { users: { auditor: { read: [''] } } } });
  await world.finishCreation('acme');
  const full = backup('acme', '01B', { revision: 1_000, contentAt: '2026-01-01T00:00:00.000Z' });
  world.bucket.put(full.key, upTo(full.revision));
  await world.store.putBackup(full);
  const setUsers = (users: object) => world.send('PATCH', `${path}/users`, { users });
  await setUsers({ auditor: null, patroni: { write: ['/service/'], passwordHash } });
  await world.sweepUsers();
  const record = async () => (await world.store.get('acme'))!;
  return { world, setUsers, record };
}

type History = Awaited<ReturnType<typeof withHistory>>;

const describing = (tenant, tombstones = []) => ({
  ...{ formatVersion: 1 as const, writtenAt: tenant.createdAt, tenant, tombstones },
  ...{ backups: [], clients: [] },
});

/** @param by08 release 0.8 kept the users only in the descriptor */
async function remove({ world, record }: History, by08 = false) {
  const tenant = await record();
  const { users, ...older } = tombstoneOf(tenant, world.deps.clock.now());
  const tombstone = by08 ? older : { ...older, users };
  await world.store.putTombstone(tombstone);
  if (by08) await world.deps.descriptors.put(describing(tenant, [tombstone]), undefined);
  await world.store.remove('acme', tenant.recordVersion);
  return tenant.id;
}

async function accepted(world: World, method: string, route: string, body: object) {
  const answer = await world.send(method, route, body);
  expect(answer.status, answer.text).toBeLessThan(300);
  return world;
}

const restore = ({ world }: History, from: string, into: string) =>
  accepted(world, 'POST', `/v1/${from}/restore`, { to: 'newest', into });

/** @param change the other deployment's descriptor, once it has the tenant's spec and users */
async function failOver({ record }: History, body: object, change = (_descriptor) => {}) {
  const source = await createSource();
  const { spec, users } = await record();
  source.descriptor.tenant = { ...source.tenant, spec, users };
  change(source.descriptor);
  const world = createWorld({ restoreSources: ['old-backups'], sourceOf: () => source });
  world.advance(3_600_000);
  return accepted(world, 'POST', '/v1/sources/old-backups/tenants/acme/restore', body);
}

/** The requests of a move to "next" in another deployment. */
async function moving({ world, record }: History) {
  const { id, generation } = await record();
  const there = createWorld();
  const arrive = async (more = {}) => {
    const { ca } = (await world.send('POST', '/v1/moves/acme/ca')).body;
    const oldTenant = { ...to, tenantId: 'acme', id, generation };
    return there.send('PUT', '/v1/moves/next/arrival', { ca, oldTenant, migrateFrom, ...more });
  };
  const depart = (state: string) => world.send('PUT', '/v1/moves/acme/departure', { state, id, to, fence });
  return { there, arrive, depart };
}

const successions: [string, string, (history: History) => Promise<World>][] = [
  ['a clone', 'next', (history) => restore(history, 'tenants/acme', 'next')],
  ...[false, true].flatMap((by08): typeof successions => {
    const deleted = by08 ? 'a tenant that 0.8 has deleted' : 'a deleted tenant';
    const last = (into: string) => async (history: History) => {
      await remove(history, by08);
      return restore(history, 'lives/acme/last', into);
    };
    return [
      [`a restore of ${deleted}`, 'acme', last('acme')],
      [`a clone of ${deleted}`, 'next', last('next')],
      [
        `a clone of ${deleted}, by its ID`,
        'next',
        async (history) => restore(history, `lives/acme/${await remove(history, by08)}`, 'next'),
      ],
    ];
  }),
  ['a failover', 'acme', (history) => failOver(history, { oldClusterStopped: true })],
  ['a clone from another deployment', 'next', (history) => failOver(history, { into: 'next' })],
  [
    'a clone of a deleted tenant whose descriptor lacks its last change',
    'next',
    (history) =>
      failOver(history, { into: 'next' }, (descriptor) => {
        const { tenant } = descriptor;
        descriptor.tombstones.push(tombstoneOf(tenant, new Date()));
        const spec = { ...tenant.spec, users: { auditor: { read: [''] } } };
        descriptor.tenant = { ...tenant, spec, users: undefined };
      }),
  ],
  [
    'a move',
    'next',
    async (history) => {
      const { there, arrive } = await moving(history);
      expect((await arrive()).status).toBe(200);
      return there;
    },
  ],
];

describe.each(successions)('the successor in %s', (_, name, succeed) => {
  test('gives no access to a removed user, and lets no certificate replace a password', async () => {
    const world = await succeed(await withHistory());
    await world.finishCreation(name);
    const issue = (body: object) => world.send('POST', `/v1/tenants/${name}/credentials`, body);
    const again = await issue({ user: 'auditor', createUser: 'required', permissions: { write: [''] } });
    expect(again.body.detail).toContain('was removed');
    const other = await issue({ user: 'patroni', commonName: false, passwordHash: hashSync('other', 4) });
    expect(other.body.detail).toContain('has another password');
    const etcd = world.etcdOf(name);
    expect([etcd.isEnabled, etcd.users.has('auditor'), etcd.permissionsOf('patroni')]).toEqual([
      true,
      false,
      ['write /service/'],
    ]);
    for (const route of ['', '/users', '/timeline', '/operations'])
      expect((await world.send('GET', `/v1/tenants/${name}${route}`)).text).not.toContain(
        passwordHash.slice(29),
      );
  });
});

test.each(successions.filter(([kind]) => kind !== 'a move'))(
  'the successor in %s gets a request that has not reached etcd',
  async (_, name, succeed) => {
    const history = await withHistory();
    await history.setUsers({ patroni: null, late: { read: ['/late/'] } });
    const world = await succeed(history);
    expect((await world.store.get(name))!.users!.waiting).toBeUndefined();
    await world.finishCreation(name);
    const etcd = world.etcdOf(name);
    expect([etcd.users.has('patroni'), etcd.permissionsOf('late')]).toEqual([false, ['read /late/']]);
  },
);

describe('a move', () => {
  test('is refused if the users have changed since it was prepared', async () => {
    const history = await withHistory();
    const { arrive, depart } = await moving(history);
    await arrive();
    await history.setUsers({ patroni: null });
    await history.world.sweepUsers();
    await depart('held');
    expect((await arrive()).body.detail).toContain('have changed since the move began. Begin again');
  });

  test('does not begin while a change of the users waits for etcd', async () => {
    const history = await withHistory();
    await history.setUsers({ late: {} });
    const { there, arrive } = await moving(history);
    expect([(await arrive()).status, await there.store.get('next')]).toEqual([409, undefined]);
    await history.world.sweepUsers();
    expect((await (await moving(history)).arrive()).status).toBe(200);
  });

  test('lets nobody change the access to a held tenant, until it is released', async () => {
    const history = await withHistory();
    const { depart } = await moving(history);
    expect((await depart('held')).status).toBe(200);
    const answers = [
      await history.setUsers({ patroni: null }),
      await history.world.send('PATCH', path, { spec: { users: { late: {} } } }),
      await history.world.send('PATCH', path, { spec: { auth: 'off' } }),
    ];
    for (const { body } of answers) expect(body.detail).toContain('is being moved');
    await depart('released');
    expect((await history.setUsers({ patroni: null })).status).toBe(202);
  });

  test('treats the users that its request states as a change, which the cutover keeps', async () => {
    const history = await withHistory();
    const { there, arrive, depart } = await moving(history);
    await arrive({ spec: { users: { app: { read: ['/app/'] } } } });
    await depart('held');
    expect((await arrive()).status).toBe(200);
    await there.finishCreation('next');
    expect(there.etcdOf('next').permissionsOf('app')).toEqual(['read /app/']);
    const body = { user: 'patroni', createUser: 'required' };
    expect((await there.send('POST', '/v1/tenants/next/credentials', body)).body.detail).toContain(
      'was removed',
    );
  });

  test('keeps authentication off', async () => {
    const history = await withHistory();
    await history.world.send('PATCH', path, { spec: { auth: 'off' } });
    await history.world.sweepUsers();
    const { arrive } = await moving(history);
    expect((await arrive()).body.spec.auth).toBe('off');
  });
});

test('a rebuild takes the users from the descriptor, which is due after every change of them', async () => {
  const { record, world } = await withHistory();
  const tenant = await record();
  const outdated = { ...tenant, users: { ...tenant.users, removed: [] } };
  expect(descriptorState(outdated)).not.toBe(descriptorState(tenant));
  const reordered = Object.fromEntries(Object.entries(tenant.users!).reverse());
  expect(descriptorState({ ...tenant, users: reordered })).toBe(descriptorState(tenant));

  const descriptor = describing({ ...tenant, descriptor: { sequence: 2, at: tenant.createdAt } });
  const table = { tenant: outdated, tombstones: [], backups: [], clients: [] };
  const context = { now: world.deps.clock.now(), taskDefinitions: {}, newToken: 'token' };
  expect(planRebuild(table, descriptor, { running: [], objects: [] }, context).record!.users).toEqual(
    tenant.users,
  );
});

test.each([
  ['restore', ['continues', 'spec', 'users']],
  ['clone', ['spec', 'users']],
  ['move', ['pki', 'spec', 'users']],
  ['failover', ['highestRevision', 'pki', 'spec', 'users']],
  ['remote-clone', ['highestRevision', 'spec', 'users']],
] as const)('a %s inherits only %j', async (kind, inherited) => {
  const tenant = await (await withHistory()).record();
  const marks = Object.fromEntries(Object.keys(tenantRecordSchema.shape).map((part) => [part, []]));
  const source = { ...marks, ...tenant, highestRevision: 77 };
  const own = { incarnation: { number: 1 }, highestRevision: 0 };
  const successor = inherit(own, { kind, source }, new Date());
  expect(
    Object.keys(successor)
      .filter((part) => successor[part] !== own[part])
      .sort(),
  ).toEqual(inherited);
});
