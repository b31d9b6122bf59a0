import { expect, test } from 'vitest';
import { readKeepPeriod } from '../../../../client/text/keep-period.ts';
import type { Backup } from '../../../../contracts/api/backups/backup.ts';
import { retain } from '../../../../contracts/api/backups/retention.ts';
import { ulidOf } from '../../../../contracts/lib/ulid.ts';
import { leftoversOf } from '../../../../lambdas/features/2-records/backup/catalogue/leftovers.ts';
import { keysOf } from '../../../../lambdas/features/2-records/backup/catalogue/pruning.ts';
import { ofTenant } from '../../../../lambdas/features/2-records/backup/plan/of-tenant.ts';
import { backupHandlers } from '../../../../lambdas/features/2-records/backup/steps/backup.ts';
import { readCatalogue } from '../../../../lambdas/features/2-records/backup/steps/catalogue.ts';
import {
  clearTombstone,
  tombstoneOf,
} from '../../../../lambdas/features/4-lifecycle/deletion/steps/tombstone.ts';
import { syncDescriptor } from '../../../../lambdas/features/4-lifecycle/rebuild/steps/descriptor.ts';
import { drillCopy } from '../../../../lambdas/functions/copy/copy.ts';
import { keptStays } from '../../../../lambdas/safety/backup.ts';
import { createSource } from '../../../fakes/source-bucket.ts';
import { apiOver } from '../../api/over-world.ts';
import { cell, createWorld } from '../../api/world.ts';
import { record, started } from '../repair/world.ts';

const [day, year] = [86_400_000, 365 * 86_400];

/** A tenant whose days pass quickly: the real API, retention, safety rule, tombstones and second site, but no cluster. */
async function calendar(spec = {}) {
  const [bucket, copy] = [await createSource(), await createSource()];
  for (const each of [bucket, copy]) each.keys.clear();
  const world = createWorld({
    objectsOf: () => bucket.objects,
    restoreSources: ['copy-bucket'],
    sourceOf: () => copy,
  });
  const {
    store,
    deps: { clock, log },
  } = world;
  const deps = {
    cell,
    store,
    clock,
    log,
    objects: bucket.objects,
    descriptors: copy.descriptors,
    vault: world.keyVault,
  };
  await copy.descriptors.remove('acme');
  const create = async () => {
    await world.send('PUT', '/v1/tenants/acme', { spec });
    const { firstIncarnation: number = 1 } = await world.finishCreation('acme');
    await world.write('acme', (tenant) => ({ ...tenant, incarnation: { ...tenant.incarnation, number } }));
  };
  await create();
  let revision = 0;

  async function snapshot(more: Partial<Backup> = {}): Promise<string> {
    world.advance(1_000);
    const [at, backupId] = [clock.now().toISOString(), ulidOf(clock.now().getTime(), '')];
    const { number: incarnation } = (await store.get('acme'))!.incarnation;
    const key = `${cell.id}/acme/${incarnation}/full/${backupId}.snap`;
    for (const each of [bucket, copy]) each.keys.add(key);
    await store.putBackup({
      ...bucket.descriptor.backups[0],
      backupId,
      key,
      incarnation,
      revision: ++revision,
      contentAt: at,
      ...more,
    });
    return backupId;
  }

  async function pass(days: number): Promise<void> {
    for (let n = 0; n < days; n++) {
      world.advance(day);
      const tenant = await store.get('acme');
      if (tenant) {
        await snapshot();
        const [now, catalogue] = [clock.now(), ofTenant(await readCatalogue(deps, cell.id, 'acme'), tenant)];
        const { backups } = retain(catalogue, tenant.spec, now).drop;
        const keys = [
          ...keysOf(backups, catalogue.backups),
          ...leftoversOf(catalogue, tenant, now).map(({ key }) => key),
        ];
        const step = { kind: 'prune-backups', keys, backupIds: backups.map(({ backupId }) => backupId) };
        expect(keptStays({ step, tenant, observation: { catalogue }, now })).toBeUndefined();
        await backupHandlers(deps)['prune-backups'](step, { tenant, now });
      }
      await syncDescriptor(deps, 'acme');
      for (const name of await store.dueTombstones({ cell: cell.id, now: clock.now(), limit: 5 }))
        await clearTombstone(deps, name);
      const site = {
        ...copy,
        retentionDays: 35,
        clock,
        log,
        metrics: { fleet() {} },
        verify: async () => 'Restored.',
      };
      await drillCopy(site, new Date(clock.now().getTime() + day));
    }
  }

  async function remove(): Promise<string> {
    const tenant = (await store.get('acme'))!;
    await store.putTombstone(tombstoneOf(tenant, clock.now()));
    await store.remove('acme', tenant.recordVersion);
    return tenant.id!;
  }

  const post = (path: string, body?: object) => world.send('POST', `/v1/tenants/acme/backups/${path}`, body);
  const restored = async (backup: string, from = '/v1/tenants/acme') =>
    (await world.send('POST', `${from}/restore`, { to: { backup }, into: 'clone', dryRun: true })).body
      .estimate?.backupId;
  const list = async () => (await world.send('GET', '/v1/tenants/acme/backups')).body.backups;
  return { world, bucket, copy, create, snapshot, pass, remove, post, restored, list };
}

const atCopy = '/v1/sources/copy-bucket/tenants/acme';

test.for([100, 400])(
  'a kept snapshot is restorable at both sites for a year and then gone, with its tenant deleted on day %i',
  { tags: 'exhaustive', timeout: 120_000 },
  async (deletedOn) => {
    const { bucket, copy, snapshot, pass, remove, post, restored } = await calendar();
    await snapshot();
    const id = await snapshot();
    await post(`${id}/keep`, { name: 'audit', seconds: year });
    const snapshots = () => [...bucket.keys, ...copy.keys].filter((key) => key.endsWith('.snap'));
    let here = '/v1/tenants/acme';
    for (let today = 1; today < 365; today++) {
      await pass(1);
      if (today === deletedOn) here = `/v1/lives/acme/${await remove()}`;
      expect([today, await restored('audit', here), await restored('audit', atCopy)]).toEqual([
        today,
        id,
        id,
      ]);
      if (today > deletedOn + 37) expect(snapshots()).toHaveLength(2);
    }
    await pass(2);
    expect([await restored('audit', here), await restored('audit', atCopy)]).toEqual([undefined, undefined]);
    expect(snapshots().filter((key) => key.includes(id))).toEqual([]);
  },
);

test('a kept snapshot outlives later tenants of its name, which cannot reach it, until it is released', async () => {
  const { world, bucket, create, snapshot, pass, remove, post, restored } = await calendar();
  const id = await snapshot();
  await post(`${id}/keep`, { name: 'audit', seconds: year });
  const life = `/v1/lives/acme/${await remove()}`;
  await create();
  await pass(1);
  expect([await restored('audit'), (await post('audit/release')).status]).toEqual([undefined, 404]);
  await remove();
  await pass(38);
  expect([await restored('audit', life), await restored('audit', atCopy), bucket.keys.size]).toEqual([
    id,
    id,
    1,
  ]);
  await world.send('POST', `${life}/backups/audit/release`);
  await pass(2);
  expect([
    bucket.keys.size,
    await world.store.listTombstones('acme'),
    await restored('audit', atCopy),
  ]).toEqual([0, [], undefined]);
});

test('the newest ten snapshots on request or before an upgrade stay for five weeks, as the list says', async () => {
  const { snapshot, pass, list } = await calendar();
  await snapshot();
  const ids: string[] = [];
  for (let n = 0; n < 11; n++) ids.unshift(await snapshot({ reason: n % 2 ? 'on-demand' : 'before-step' }));
  await snapshot({ reason: 'before-step', beforeHibernation: true });
  const left = async () => (await list()).filter(({ reason }) => reason !== 'scheduled');
  await pass(34);
  expect(await left()).toMatchObject(
    ids.slice(0, 10).map((backupId) => ({ backupId, expiresAt: expect.stringMatching(/^2026-12-27T12:00/) })),
  );
  await pass(2);
  expect(await left()).toEqual([]);
});

test('monthly snapshots stay for as many months as the spec says', async () => {
  const { pass, list } = await calendar({ monthlyBackups: 3 });
  await pass(110);
  const old = (await list())
    .map(({ contentAt }) => contentAt.slice(0, 10))
    .filter((date) => date < '2027-02-04');
  expect(old).toEqual(['2027-02-01', '2027-01-01']);
});

test('a name means its snapshot, not a later one of the same revision', async () => {
  const { snapshot, post, restored } = await calendar();
  const [first] = [await snapshot({ revision: 5 }), await snapshot({ revision: 5 })];
  await post(`${first}/keep`, { name: 'before-auth', seconds: year });
  expect(await restored('before-auth')).toBe(first);
});

test('a request to keep never shortens, and is refused for a taken or ambiguous name or a missing object', async () => {
  const { bucket, snapshot, post } = await calendar();
  const [first, second] = [await snapshot(), await snapshot()];
  const { until } = (await post(`${first}/keep`, { name: 'audit', seconds: year })).body.backup.kept;
  expect((await post('audit/keep', { seconds: 86_400 })).body.backup.kept).toMatchObject({
    name: 'audit',
    until,
  });
  expect((await post(`${second}/keep`, { name: 'audit', seconds: year })).status).toBe(409);
  for (const name of ['newest', '42', '2h', 'a b'])
    expect([name, (await post(`${second}/keep`, { name, seconds: year })).status]).toEqual([name, 400]);
  bucket.keys.clear();
  expect((await post(`${second}/keep`, { seconds: year })).body.detail).toContain('no longer in the bucket');
});

test('a snapshot that is taken with a name is kept, and a rebuild of the table brings its mark back', async () => {
  const world = await started();
  const api = await apiOver(world);
  const taking = await api.ask('POST', '/backups', { keep: { name: 'audit', seconds: year } });
  expect((await api.send('POST', '/backups', { keep: { name: 'other', seconds: year } })).status).toBe(409);
  await api.ended(taking);
  await world.settle(30);
  const {
    expiresAt: _,
    kept,
    ...plain
  } = (await api.send('POST', '/backups/audit/keep', { seconds: 2 * year })).body.backup;
  await world.settle(30);
  for (const isRewound of [true, false]) {
    await world.store.removeBackup('acme', plain.backupId);
    await (isRewound
      ? world.store.putBackup(plain)
      : world.store.remove('acme', (await record(world)).recordVersion));
    await world.control.rebuild('acme');
    expect(await world.store.getBackup('acme', plain.backupId)).toMatchObject({ kept });
  }
});

test('keeping a snapshot for a week leaves it its five weeks', async () => {
  const { snapshot, post, list } = await calendar();
  await snapshot();
  const id = await snapshot({ reason: 'on-demand' });
  const [{ expiresAt }] = await list();
  expect((await post(`${id}/keep`, { seconds: 7 * 86_400 })).body.backup.expiresAt).toBe(expiresAt);
});

test('a snapshot can be listed and kept longer after its name was reused', async () => {
  const { world, create, snapshot, pass, remove, post, restored } = await calendar();
  const id = await snapshot();
  await post(`${id}/keep`, { name: 'audit', seconds: 86_400 });
  const life = `/v1/lives/acme/${await remove()}`;
  await create();
  await world.send('POST', `${life}/backups/audit/keep`, { seconds: year });
  await pass(38);
  expect((await world.send('GET', `${life}/backups`)).body.backups).toMatchObject([
    { kept: { name: 'audit' } },
  ]);
  expect(await restored('audit', life)).toBe(id);
});

test('an old monthly snapshot that is kept is in the copy too', async () => {
  const { snapshot, pass, post, restored } = await calendar({ monthlyBackups: 3 });
  const id = await snapshot();
  await pass(45);
  await post(`${id}/keep`, { name: 'late', seconds: year });
  await pass(1);
  expect(await restored('late', atCopy)).toBe(id);
});

test('a shorter retention and a deletion say what they shorten, and an operator may only lengthen it', async () => {
  const { world, snapshot } = await calendar({ monthlyBackups: 6 });
  await snapshot();
  const set = (path: string, monthlyBackups: number) =>
    world.send('PATCH', `/v1/tenants/acme${path}`, { spec: { monthlyBackups } });
  expect([(await set('/settings', 12)).status, (await set('/settings', 3)).body.code]).toEqual([
    202,
    'shortens-retention',
  ]);
  const notice = /1 snapshot since \S+ will expire sooner/;
  const wish = { action: 'change', spec: { monthlyBackups: 3 } };
  expect((await world.send('POST', '/v1/tenants/acme/plan', wish)).body.effects).toEqual([
    { code: 'loses-data', message: expect.stringMatching(notice), needsConfirmation: true },
  ]);
  expect((await set('?ifPlan=harmless', 3)).body.code).toBe('needs-confirmation');
  expect((await set('', 3)).body.operation.message).toMatch(notice);
  await world.send('DELETE', '/v1/tenants/acme');
  const { items } = await world.store.listEvents('acme', { limit: 20 });
  expect(items.find(({ message }) => message.startsWith('Deletion'))!.message).toMatch(notice);
});

test.each([
  ['7y', '2034-01-02T12:00'],
  ['2030-12-31', '2031-01-01T00:00'],
  [' 2 Months', '2027-03-05T12:00'],
])('--keep "%s" ends at %s', (text, end) => {
  const now = new Date('2027-01-02T12:00Z');
  expect(now.getTime() + 1_000 * readKeepPeriod(text, now)).toBe(Date.parse(`${end}Z`));
});
