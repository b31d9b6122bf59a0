import { beforeEach, describe, expect, test } from 'vitest';
import { updateTenant } from '../../../../lambdas/engine/update-tenant.ts';
import { tombstoneOf } from '../../../../lambdas/features/4-lifecycle/deletion/steps/tombstone.ts';
import { planRebuild } from '../../../../lambdas/features/4-lifecycle/rebuild/plan/rebuild.ts';
import type { TenantRecord } from '../../../../lambdas/model/record/tenant.ts';
import { memberTasks, problemsOf, type World } from '../../../fakes/sim/world.ts';
import { apiOver } from '../../api/over-world.ts';
import { healed, kill, record, serves, started } from '../repair/world.ts';

let world: World;
beforeEach(async () => {
  world = await started();
});

const descriptor = async () => (await world.control.descriptors.get('acme'))?.descriptor;
const running = () =>
  world.ecs
    .alive('acme')
    .map(({ memberName }) => memberName)
    .sort();
/** Operations that the table has forgotten stay open. */
const problems = async () =>
  (await problemsOf(world, 'acme')).filter((each) => !each.includes('operation has not'));

async function loseTable(): Promise<void> {
  world.store.overwrite('acme', undefined);
  for (const { backupId } of await world.store.listBackups('acme'))
    await world.store.removeBackup('acme', backupId);
}

async function replace(): Promise<void> {
  kill(world, 1);
  await world.settle(300);
}

async function recover(): Promise<void> {
  kill(world, 3);
  expect(await world.until(serves(world, 2), 900)).toBe(true);
  expect(await world.until(healed(world), 900)).toBe(true);
  await world.settle(130);
}

/** The rebuild stops no member, and the control plane repairs and backs up the tenant afterwards. */
async function expectRebuilt(): Promise<void> {
  const before = running();
  expect((await world.control.rebuild('acme')).state).toBe('repaired');
  expect(await world.control.rebuild('acme', true)).toMatchObject({
    state: 'consistent',
    differences: [],
    actions: [],
  });
  const last = (await record(world)).backups?.last?.backupId;
  await world.settle(3_700);
  expect([running(), await problems()]).toEqual([before, []]);
  expect((await record(world)).backups?.last?.backupId).not.toBe(last);
  expect((await descriptor())?.tenant.backups?.last).toMatchObject({
    backupId: (await record(world)).backups?.last?.backupId,
  });
  kill(world, 1);
  await world.settle(300);
  expect([running().length, await problems()]).toEqual([3, []]);
}

describe('the descriptor', () => {
  test('has the record, the manifests and the CA key of a new tenant', async () => {
    const tenant = await record(world);
    expect(await descriptor()).toMatchObject({
      tenant: { spec: tenant.spec, pki: tenant.pki },
      backups: await world.store.listBackups('acme'),
    });
    expect([...world.control.descriptors.caKeys.values()]).toEqual(['key of CA 1']);
  });

  test("has no password of an earlier tenant of the name, which that tenant's purge would miss", async () => {
    const tenant = await record(world);
    const earlier = {
      ...tenant,
      id: `${'0'.repeat(25)}1`,
      users: { passwords: { app: 'hash' }, removed: [1] },
    };
    await world.store.putTombstone(tombstoneOf(earlier, world.clock.now()));
    await updateTenant(world, tenant, (stored) => ({ ...stored, users: { ...stored.users, removed: [2] } }));
    await world.until(async () => (await descriptor())!.tenant.users !== undefined, 300);
    const { tenant: described, tombstones } = (await descriptor())!;
    expect([described.users!.removed, tombstones[0]!.users]).toEqual([[2], { removed: [1] }]);
  });

  test.each(['available', 'hibernated'])('is written for an existing tenant that is %s', async (phase) => {
    const api = await apiOver(world);
    if (phase === 'hibernated') await api.ended(await api.ask('POST', '/hibernate'));
    await world.settle(60);
    await updateTenant(world, await record(world), ({ descriptor: _, ...older }) => older);
    await world.control.descriptors.remove('acme');
    await world.settle(20 * 60);
    expect((await descriptor())?.tenant.status.phase).toBe(phase);
  });

  test('catches up after an outage of S3', async () => {
    world.control.descriptors.down = true;
    const [lost] = kill(world, 1);
    await world.settle(600);
    world.control.descriptors.down = false;
    expect(Object.keys((await descriptor())!.tenant.members)).toContain(lost);
    await world.settle(180);
    expect(Object.keys((await descriptor())!.tenant.members).sort()).toEqual(running());
    expect(world.errors).toEqual([]);
  });

  test('is not overwritten from a rewound record, and that pages', async () => {
    const old = await record(world);
    await world.settle(3_700);
    const before = await descriptor();
    world.store.overwrite('acme', old);
    await world.settle(2 * 3_600);
    expect(await descriptor()).toBe(before);
    expect(world.blockedAt.length).toBeGreaterThan(10);
  });

  test('records a deletion, loses its CA key at once, and keeps a later tenant from reusing keys in a copy', async () => {
    const api = await apiOver(world);
    await world.settle(300);
    await world.deleteTenant('acme');
    await world.settle(120);
    expect((await descriptor())?.tombstones).toHaveLength(1);
    expect(world.control.descriptors.caKeys.size).toBe(0);
    const tombstone = (await world.store.getTombstone('acme'))!;
    const deletedAt = new Date(world.clock.now().getTime() - 36 * 86_400_000).toISOString();
    await world.store.putTombstone({ ...tombstone, deletedAt, nextCheckAt: deletedAt });
    await world.settle(120);
    expect(await world.store.listTombstones('acme')).toEqual([]);
    await api.ask('PUT', '', {});
    expect((await record(world)).incarnation.number).toBe(2);
  });

  test('stays as it is while the record is merely missing', async () => {
    const before = await descriptor();
    await loseTable();
    await world.look('acme', 'backup');
    expect([await descriptor(), world.control.descriptors.caKeys.size]).toEqual([before, 1]);
  });
});

describe('a rebuild', () => {
  test('finds nothing to do for a consistent tenant', async () => {
    expect(await world.control.rebuild('acme')).toEqual({
      tenantId: 'acme',
      state: 'consistent',
      differences: [],
      actions: [],
    });
    await world.settle(300);
    expect(await problemsOf(world, 'acme')).toEqual([]);
  });

  test('shows the differences in a dry run, and changes nothing', async () => {
    await loseTable();
    const { state, differences } = await world.control.rebuild('acme', true);
    expect([state, differences]).toEqual([
      'differs',
      [
        expect.stringContaining('The table has no record'),
        expect.stringMatching(/lacks 1 backup manifest\./),
      ],
    ]);
    expect([await world.store.get('acme'), await world.store.listBackups('acme')]).toEqual([undefined, []]);
  });

  test('brings back a lost record', async () => {
    await loseTable();
    await world.settle(600);
    await expectRebuilt();
  });

  test('corrects a record from before a recovery', async () => {
    const old = await record(world);
    await recover();
    world.store.overwrite('acme', old);
    await world.settle(600);
    await expectRebuilt();
    expect((await record(world)).incarnation.number).toBe(2);
  });

  test.each([
    ['a replacement', replace],
    ['a recovery', recover],
  ])('adopts members that are newer than the descriptor, after %s', async (_what, change) => {
    world.control.descriptors.refusesWrites = true;
    await change();
    await loseTable();
    world.control.descriptors.refusesWrites = false;
    expect((await world.control.rebuild('acme', true)).differences.join()).toContain(
      'lacks the running members',
    );
    await expectRebuilt();
  });

  test('does not continue a restore that may have been cancelled, even if no member answers', async () => {
    await (await apiOver(world)).ask('POST', '/restore', { to: 'newest' });
    const stale = { ...(await descriptor()), tenant: await record(world) };
    expect(stale.tenant.operation.kind).toBe('restore');
    const empty = { tenant: undefined, tombstones: [], backups: [], clients: [] };
    const silent = running().map((memberName) => ({ task: { memberName }, status: undefined }));
    const plan = planRebuild(empty, stale, { running: silent, objects: [] }, { now: world.clock.now() });
    expect([plan.record.operation, plan.actions]).toEqual([
      undefined,
      [expect.stringContaining('is not resumed')],
    ]);
  });

  test('lets a tenant without running members recover from its backups', async () => {
    await loseTable();
    world.diskless = true;
    kill(world, 3);
    await world.settle(600);
    await world.control.rebuild('acme');
    expect(await world.until(serves(world, 2), 1_800)).toBe(true);
  });

  test('brings back a hibernated tenant, which can be woken', async () => {
    const api = await apiOver(world);
    await api.ended(await api.ask('POST', '/hibernate'));
    await world.settle(5);
    await loseTable();
    await world.control.rebuild('acme');
    expect((await record(world)).status.phase).toBe('hibernated');
    expect((await api.ended(await api.ask('POST', '/wake'))).state).toBe('succeeded');
  });

  test('pauses a stopped tenant whose backups are newer than its record', async () => {
    world.control.descriptors.refusesWrites = true;
    await recover();
    await loseTable();
    kill(world, 3);
    await world.settle(600);
    world.control.descriptors.refusesWrites = false;
    const tasks = memberTasks(world).length;
    expect((await world.control.rebuild('acme')).actions).toEqual([
      expect.stringContaining('nanny restore acme'),
    ]);
    await world.settle(900);
    expect([(await record(world)).incarnation.number, memberTasks(world).length]).toEqual([2, tasks]);
  });

  test('does not bring back a deleted tenant, but its tombstone and its backups', async () => {
    await world.deleteTenant('acme');
    await world.settle(120);
    const [tombstone, backups] = [
      (await world.store.getTombstone('acme'))!,
      await world.store.listBackups('acme'),
    ];
    await world.store.removeTombstone(tombstone);
    await loseTable();
    await world.control.rebuild('acme');
    expect(await world.store.get('acme')).toBeUndefined();
    expect([await world.store.getTombstone('acme'), await world.store.listBackups('acme')]).toEqual([
      tombstone,
      backups,
    ]);
  });

  test('leaves the record of a tenant that was deleted later to an operator', async () => {
    const old: TenantRecord = await record(world);
    await world.deleteTenant('acme');
    await world.settle(120);
    await world.store.removeTombstone((await world.store.getTombstone('acme'))!);
    world.store.overwrite('acme', old);
    expect(await world.control.rebuild('acme')).toMatchObject({
      state: 'conflict',
      actions: [expect.stringContaining('was deleted at')],
    });
    expect(await record(world)).toEqual(old);
  });
});

test('the name of a tenant that the table has lost is not given to a new tenant', async () => {
  const api = await apiOver(world);
  await world.settle(180);
  await loseTable();
  const { status, body } = await api.send('PUT', '', { spec: {} });
  expect([status, body.detail]).toEqual([409, expect.stringContaining('nanny rebuild acme')]);
});
