import { describe, expect, test } from 'vitest';
import { upgradeRecord } from '../../../../lambdas/adapters/earlier-formats/record.ts';
import { updateTenant } from '../../../../lambdas/engine/update-tenant.ts';
import { snapshotFailingSince } from '../../../../lambdas/features/2-records/backup/plan/hibernated.ts';
import { disputeOf } from '../../../../lambdas/model/record/consistency.ts';
import type { TenantRecord } from '../../../../lambdas/model/record/tenant.ts';
import { deathsAt } from '../../../fakes/sim/crash.ts';
import { World, type WorldOptions } from '../../../fakes/sim/world.ts';
import { apiOver } from '../../api/over-world.ts';
import { kill, openQuestion, record, started } from '../repair/world.ts';

const skip = 'nanny delete acme --yes --no-final-backup';
const gone = (world: World) => async () => (await world.store.get('acme')) === undefined;
const finalBackups = async (world: World) =>
  (await world.store.listBackups('acme')).filter(({ reason }) => reason === 'before-delete');

/** A tenant with a client that stays connected and keeps writing, and whose change stream has stalled. */
async function busyTenant(spec: Partial<TenantRecord['spec']> = {}, options: WorldOptions = {}) {
  const world = await started(options, { volume: 'ebs', ...spec });
  const api = await apiOver(world);
  await world.until(async () => (await record(world)).backups?.holder !== undefined, 200);
  let acknowledged = 0;
  const write = (): void => {
    const raft = world.members.rafts.at(-1)!;
    const { leader } = raft;
    if (leader?.up && raft.write(leader, 1)) acknowledged = raft.baseRevision + leader.writes;
    world.clock.at(500, write);
  };
  write();
  for (const { memberName } of world.ecs.alive('acme'))
    world.members.shipping.stuck.set(memberName, 'it is behind');
  await world.settle(5);

  const expectDeletedWithEveryWrite = async (seconds = 600): Promise<void> => {
    expect(await world.until(gone(world), seconds)).toBe(true);
    expect(acknowledged).toBeGreaterThan(0);
    const [final] = await finalBackups(world);
    expect(final?.revision).toBeGreaterThanOrEqual(acknowledged);
    expect(world.ecs.alive('acme')).toEqual([]);
    expect(world.volumes.left('acme')).toEqual([]);
  };
  const untilRecord = async (holds: (tenant: TenantRecord) => unknown): Promise<void> =>
    expect(await world.until(async () => Boolean(holds(await record(world))), 600)).toBe(true);
  return { world, api, remove: () => api.ask('DELETE', ''), expectDeletedWithEveryWrite, untilRecord };
}

describe('the final backup has every acknowledged write', () => {
  test.each([
    { members: 1, volume: 'ebs' },
    { members: 3, volume: 'ebs' },
    { members: 5, volume: 'ephemeral' },
  ] as const)('with %o, and is the only snapshot that the deletion takes', async (spec) => {
    const { world, api, remove, expectDeletedWithEveryWrite } = await busyTenant(spec, { snapshotMs: 8_000 });
    const earlier = await world.store.listBackups('acme');
    const operationId = await remove();
    await expectDeletedWithEveryWrite(60);
    expect(await world.store.listBackups('acme')).toHaveLength(earlier.length + 1);
    expect(await api.operation(operationId)).toMatchObject({ state: 'succeeded' });
    expect(world.errors).toEqual([]);
  });

  test('while automation is paused', async () => {
    const { api, remove, expectDeletedWithEveryWrite } = await busyTenant();
    await api.ask('POST', '/pause', {});
    await remove();
    await expectDeletedWithEveryWrite(60);
  });

  test('during a repair that cannot end', async () => {
    const { world, remove, expectDeletedWithEveryWrite, untilRecord } = await busyTenant();
    Object.assign(world.ecs, { launch: () => Promise.reject(new Error('No capacity')) });
    kill(world, 1);
    await untilRecord(({ remediation }) => remediation);
    await world.settle(60);
    await remove();
    await expectDeletedWithEveryWrite(90);
  });

  test.each([0, 2, 6])('%i s into a scale-out', async (seconds) => {
    const { world, api, remove, expectDeletedWithEveryWrite } = await busyTenant();
    await api.ask('PATCH', '', { spec: { members: 5 } });
    await world.settle(seconds);
    await remove();
    await expectDeletedWithEveryWrite(90);
    expect((await world.store.getTombstone('acme'))?.spec?.members).toBe(5);
  });

  test.each([2, 3])('if %i members have just crashed', async (count) => {
    const { world, remove, expectDeletedWithEveryWrite } = await busyTenant();
    kill(world, count);
    await remove();
    await expectDeletedWithEveryWrite();
  });

  test('during a recovery', async () => {
    const { world, remove, expectDeletedWithEveryWrite, untilRecord } = await busyTenant();
    kill(world, 2);
    await untilRecord(({ handover }) => handover);
    await remove();
    await expectDeletedWithEveryWrite();
  });

  test('if a majority becomes unreachable before it is sealed', async () => {
    const { world, remove, expectDeletedWithEveryWrite, untilRecord } = await busyTenant();
    await remove();
    await untilRecord(({ handover }) => handover);
    const hidden = world.ecs.alive('acme').slice(0, 2);
    for (const task of hidden) world.cut(task);
    await untilRecord(({ handover }) => handover?.cause !== 'hibernate');
    for (const task of hidden) world.connect(task);
    await expectDeletedWithEveryWrite();
  });

  test.each([
    ['is being prepared', ({ work }: TenantRecord) => work],
    ['has launched its members', ({ handover }: TenantRecord) => handover],
  ])('during a restore that %s, which is cancelled', async (_, hasComeSoFar) => {
    const { world, api, remove, expectDeletedWithEveryWrite, untilRecord } = await busyTenant();
    const { revision } = (await world.store.listBackups('acme'))[0]!;
    const restore = await api.ask('POST', '/restore', { to: revision });
    await untilRecord(hasComeSoFar);
    await remove();
    await expectDeletedWithEveryWrite(120);
    expect(await api.operation(restore)).toMatchObject({ state: 'failed' });
    expect(await finalBackups(world)).toMatchObject([{ incarnation: 1 }]);
  });

  test('during a restore that can no longer be cancelled, which ends first', async () => {
    const { world, api, remove, expectDeletedWithEveryWrite, untilRecord } = await busyTenant();
    const { revision } = (await world.store.listBackups('acme'))[0]!;
    const restore = await api.ask('POST', '/restore', { to: revision });
    await untilRecord(({ handover }) => handover?.isIrreversible);
    const deletion = await remove();
    expect((await api.operation(deletion)).message).toContain(`the end of operation ${restore}`);
    expect((await api.send('POST', `/operations/${deletion}/cancel`)).body.code).toBe('not-cancellable');
    await expectDeletedWithEveryWrite(120);
    expect(await api.operation(restore)).toMatchObject({ state: 'succeeded' });
  });

  test('for a deletion that release 0.7 has begun', async () => {
    const { world, expectDeletedWithEveryWrite } = await busyTenant();
    const [operationId, since] = [world.ids.ulid(), world.clock.now().toISOString()];
    await updateTenant(world, await record(world), (tenant) =>
      upgradeRecord({
        ...tenant,
        status: { phase: 'deleting', conditions: [], since },
        operation: { operationId, kind: 'delete' },
        backups: { ...tenant.backups, wanted: { reason: 'before-delete', since, operationId } },
      }),
    );
    await world.dispatcher.enqueue('acme', 'delete');
    await expectDeletedWithEveryWrite(60);
  });

  test('even if the function that takes it crashes at any of its calls', {
    tags: 'exhaustive',
    timeout: 240_000,
  }, async () => {
    const crashing = (call: number, when: 'before' | 'after') =>
      busyTenant({ members: 1 }, { crash: { function: 'restore', point: { call, when } } });
    const probe = await crashing(-1, 'before');
    const { calls } = probe.world.ports;
    const before = calls.length;
    await probe.remove();
    await probe.expectDeletedWithEveryWrite();
    expect(calls.length - before).toBeGreaterThan(3);
    const later = Array.from({ length: calls.length - before }, (_, index) => before + 1 + index);
    for (const { call, when } of deathsAt(calls, later)) {
      const { remove, expectDeletedWithEveryWrite } = await crashing(call, when);
      await remove();
      await expectDeletedWithEveryWrite();
    }
  });
});

describe('a deletion whose writes cannot be saved waits, destroys nothing, and says how to go on', () => {
  async function expectWaiting(
    { world, api }: Awaited<ReturnType<typeof busyTenant>>,
    operationId: string,
    running: number,
  ): Promise<string> {
    await world.settle(700);
    const { state, message } = await api.operation(operationId);
    expect(['pending', 'running']).toContain(state);
    expect(message).toContain(skip);
    expect((await api.send('GET', '')).body).toMatchObject({
      phase: 'deleting',
      activity: 'deleting',
      operation: { message },
    });
    expect((await api.send('PATCH', '', { spec: { members: 5 } })).body.code).toBe('deleting');
    const members = world.ecs
      .alive('acme')
      .filter((task) => world.members.members.get(task.memberName)?.disk);
    expect(members).toHaveLength(running);
    return message;
  }

  test.each(['ebs', 'ephemeral'] as const)('while S3 is down, with %s volumes', async (volume) => {
    const scene = await busyTenant({ volume });
    scene.world.members.bucket.down = true;
    await expectWaiting(scene, await scene.remove(), 3);
    scene.world.members.bucket.down = false;
    await scene.expectDeletedWithEveryWrite();
  });

  test('while a pause holds the recovery', async () => {
    const scene = await busyTenant();
    await scene.api.ask('POST', '/pause', {});
    kill(scene.world, 2);
    expect(await expectWaiting(scene, await scene.remove(), 1)).toContain('nanny resume acme');
    await scene.api.ask('POST', '/resume');
    await scene.expectDeletedWithEveryWrite();
  });

  test('while the recovery waits for an approval', async () => {
    const scene = await busyTenant({ recovery: 'approve' });
    kill(scene.world, 2);
    const message = await expectWaiting(scene, await scene.remove(), 1);
    const { id } = (await openQuestion(scene.world))!;
    expect(message).toContain(`nanny approve acme --question ${id}`);
    await scene.api.ask('POST', '/recovery/approve', { question: id });
    await scene.expectDeletedWithEveryWrite();
  });

  test('until the final backup is skipped', async () => {
    const scene = await busyTenant({ recovery: 'approve' });
    kill(scene.world, 2);
    const operationId = await scene.remove();
    await expectWaiting(scene, operationId, 1);
    expect(await scene.api.ask('DELETE', '?finalBackup=false')).toBe(operationId);
    expect(await scene.world.until(gone(scene.world), 60)).toBe(true);
    expect(await finalBackups(scene.world)).toEqual([]);
  });
});

test("if the members' data differs, the final backup is not taken from the damaged copy", async () => {
  const { world, remove, expectDeletedWithEveryWrite, untilRecord } = await busyTenant();
  const damaged = world.members.all().find(({ disk, raft }) => disk === raft?.leader)!;
  world.members.damage(damaged);
  damaged.raft!.compareHashes();
  await untilRecord(disputeOf);
  await remove();
  await expectDeletedWithEveryWrite(900);
  expect((await finalBackups(world))[0]!.member).not.toBe(damaged.task.memberName);
});

test('a record that is rewound to a hibernation does not get the woken cluster deleted without a backup', async () => {
  const { world, api, remove } = await busyTenant();
  await api.ended(await api.ask('POST', '/hibernate'));
  const hibernated = await record(world);
  await api.ended(await api.ask('POST', '/wake'));
  world.store.overwrite('acme', hibernated);
  await remove();
  await world.settle(300);
  expect(world.ecs.alive('acme')).toHaveLength(3);
  expect(world.blockedAt.length).toBeGreaterThan(0);

  await api.ask('DELETE', '?finalBackup=false');
  expect(await world.until(gone(world), 300)).toBe(true);
});

describe('no further backup is taken', () => {
  test('of a cluster that has never formed', async () => {
    const world = new World();
    await world.createTenant('acme');
    await world.deleteTenant('acme', { finalBackup: true });
    expect(await world.until(gone(world), 90)).toBe(true);
    expect(await world.store.listBackups('acme')).toEqual([]);
  });

  test.each([
    ['is hibernated', ({ status }: TenantRecord) => status.phase === 'hibernated'],
    ['is about to be', ({ handover }: TenantRecord) => handover?.isIrreversible],
  ])('of a tenant that %s', async (_, hasComeSoFar) => {
    const { world, api, remove, untilRecord } = await busyTenant();
    await api.ask('POST', '/hibernate');
    await untilRecord(hasComeSoFar);
    await remove();
    expect(await world.until(gone(world), 60)).toBe(true);
    expect((await world.store.getTombstone('acme'))?.incarnations?.last).toBe(1);
    expect((await world.store.listBackups('acme'))[0]!.reason).toMatch(/hibernate|before-delete/);
  });

  test('of a hibernated tenant whose snapshot is lost: its deletion is refused', async () => {
    const { world, api, untilRecord } = await busyTenant();
    await api.ended(await api.ask('POST', '/hibernate'));
    const [snapshot] = await world.store.listBackups('acme');
    await world.members.bucket.remove([snapshot!.key]);
    await api.ask('POST', '/drill');
    await untilRecord(snapshotFailingSince);
    expect(await api.send('DELETE', '')).toMatchObject({
      status: 409,
      body: { detail: expect.stringContaining(skip) },
    });
  });
});
