import { beforeEach, describe, expect, test } from 'vitest';
import { TransientError } from '../../../../contracts/lib/errors.ts';
import { updateTenant } from '../../../../lambdas/engine/update-tenant.ts';
import { slotAfter } from '../../../../lambdas/features/2-records/backup/plan/schedule.ts';
import type { TenantRecord } from '../../../../lambdas/model/record/tenant.ts';
import { upTo } from '../../../fakes/sim/sim-bucket.ts';
import { untilHealthy, World } from '../../../fakes/sim/world.ts';

let world: World;
/** The hash that the simulated worker has for a revision. */
const liveHash = (revision: number) => revision % 1_000;
const record = async () => (await world.store.get('acme'))!;
const catalogue = () => world.store.listBackups('acme');
const events = async () =>
  (await world.store.listEvents('acme', { limit: 200 })).items.map((event) => event.message);
const condition = async (type: string) =>
  (await record()).status.conditions.find((entry) => entry.type === type);
const change = async (mutate: (tenant: TenantRecord) => TenantRecord) =>
  updateTenant(world, await record(), mutate);
const memberTask = async (name: string) => world.ecs.alive('acme').find((task) => task.memberName === name)!;

beforeEach(async () => {
  world = new World();
  world.members.hashAt = liveHash;
  await world.createTenant('acme');
  await untilHealthy(world, 'acme');
  await world.settle(180);
});

/** Requests a backup as the API does. */
async function backupNow(): Promise<string> {
  const operationId = world.ids.ulid();
  const since = world.clock.now().toISOString();
  await change((tenant) => ({
    ...tenant,
    deferred: [{ operationId, kind: 'backup' }],
    backups: { ...tenant.backups, wanted: { reason: 'on-demand', since, operationId } },
  }));
  await world.dispatcher.enqueue('acme', 'backup');
  return operationId;
}

describe('full snapshots', () => {
  test('the first is taken automatically within minutes, from a follower, with one line on the timeline', async () => {
    const [first, ...others] = await catalogue();
    expect(others).toEqual([]);
    expect(first).toMatchObject({ tenantId: 'acme', incarnation: 1, reason: 'scheduled' });
    expect(first!.key).toBe(`cell-1/acme/1/full/${first!.backupId}.snap`);
    const leader = Object.values((await record()).members).find(
      (member) => 'seen' in member && member.seen?.isLeader,
    );
    expect(first!.member).not.toBe(leader!.name);
    expect((await events()).filter((message) => message.startsWith('Backup '))).toHaveLength(1);
    expect(await condition('BackupFresh')).toMatchObject({ status: 'True' });
    expect(world.errors).toEqual([]);
  });

  test('later ones are taken once an hour, at the tenant’s own minute', async () => {
    const next = slotAfter(await record(), world.clock.now());
    await world.until(async () => (await catalogue()).length > 1, 3_700);
    const second = (await catalogue())[0]!;
    const lateMs = Date.parse(second.startedAt) - next.getTime();
    expect(lateMs).toBeGreaterThanOrEqual(0);
    expect(lateMs).toBeLessThan(125_000);
    await world.settle(3_000);
    expect(await catalogue()).toHaveLength(2);
    // A new full snapshot does not begin a new change stream.
    expect((await record()).backups!.holder!.chain).toBe((await catalogue())[1]!.backupId);
  });

  test('one is taken early when the history after the last one is long', async () => {
    await change((tenant) => ({
      ...tenant,
      backups: { ...tenant.backups, last: { ...tenant.backups.last, deltaBytes: 600 * 2 ** 20 } },
    }));
    await world.settle(300);
    expect((await catalogue()).map(({ reason }) => reason)).toEqual(['long-history', 'scheduled']);
  });

  test('a backup requested while the first one is in progress finishes within seconds', async () => {
    for (let afterMs = 0; afterMs <= 4_000; afterMs += 100) {
      world = new World();
      await world.createTenant('acme');
      await world.until(async () => (await record()).deferred === undefined, 120);
      await world.settle(afterMs / 1_000);
      const begun = world.clock.now().getTime();
      await backupNow();
      await world.until(async () => (await record()).deferred === undefined, 300);
      const tookMs = world.clock.now().getTime() - begun;
      expect(tookMs, `asked for after ${afterMs} ms`).toBeLessThan(15_000);
    }
  });

  test('a change of etcd’s users triggers another within minutes, because the change stream does not contain users', async () => {
    let authRevision = 1;
    world.members.alter = (status) => ({ ...status, authRevision });
    await backupNow();
    await world.settle(300);
    const [first, ...earlier] = await catalogue();
    authRevision = 7;
    const one = earlier.length + 2;
    expect(await world.until(async () => (await catalogue()).length === one, 240)).toBe(true);
    const [second] = await catalogue();
    expect(second).toMatchObject({ reason: 'users-changed' });
    expect(second!.backupId).not.toBe(first!.backupId);
    await world.settle(600);
    const since = (await catalogue()).filter(({ backupId }) => backupId > first!.backupId);
    expect(since.filter(({ reason }) => reason === 'users-changed')).toHaveLength(1);
  });

  test('a requested backup is an operation that finishes with the backup', async () => {
    const operationId = await backupNow();
    await world.until(async () => (await record()).deferred === undefined, 60);
    const operation = (await world.store.getOperation('acme', operationId))!;
    expect(operation).toMatchObject({ kind: 'backup', state: 'succeeded' });
    const [newest] = await catalogue();
    expect(operation.message).toContain(newest!.backupId);
    expect(newest!.reason).toBe('on-demand');
    expect(operation.steps.map((step) => step.name)).toEqual(
      expect.arrayContaining(['begin-backup', 'follow-backup']),
    );
  });

  test('one whose member dies is abandoned, and another member takes one', async () => {
    world.members.bucket.stall();
    const operationId = await backupNow();
    await world.until(async () => (await record()).backups?.running !== undefined, 30);
    const { member } = (await record()).backups!.running!;
    world.ecs.end(await memberTask(member), 'Host EC2 terminated');
    await world.until(
      async () => ![undefined, member].includes((await record()).backups?.running?.member),
      300,
    );
    world.members.bucket.stall(false);
    await world.until(async () => (await record()).deferred === undefined, 600);
    expect((await world.store.getOperation('acme', operationId))!.state).toBe('succeeded');
    expect((await catalogue())[0]!.member).not.toBe(member);
    expect((await events()).join('\n')).toContain('was abandoned');
  });

  test('do not delay repairs: a lost member is replaced while a backup hangs', async () => {
    world.members.bucket.stall();
    await backupNow();
    await world.until(async () => (await record()).backups?.running !== undefined, 30);
    const running = (await record()).backups!.running!;
    const victim = Object.keys((await record()).members).find((name) => name !== running.member)!;
    const started = world.clock.now().getTime();
    world.ecs.end(await memberTask(victim), 'Host EC2 terminated');
    const healed = await world.until(async () => {
      const tenant = await record();
      return tenant.members[victim] === undefined && tenant.remediation === undefined;
    }, 300);
    expect(healed).toBe(true);
    expect(world.clock.now().getTime() - started).toBeLessThan(60_000);
    expect((await record()).backups!.running?.backupId).toBe(running.backupId);
  });
});

describe('the change stream', () => {
  const holder = async () => (await record()).backups!.holder!;

  test('is shipped by one member, a follower, and continues the first full snapshot', async () => {
    const { member, chain } = await holder();
    expect(
      [...world.members.shipping.orders].filter(([, order]) => order.ship).map(([name]) => name),
    ).toEqual([member]);
    expect(chain).toBe((await catalogue())[0]!.backupId);
  });

  test('is taken over by another member at once when its member dies, from the last revision that is in S3', async () => {
    const before = await holder();
    world.ecs.end(await memberTask(before.member), 'Host EC2 terminated');
    await world.until(async () => (await holder()).member !== before.member, 30);
    const after = await holder();
    expect(after).toMatchObject({ chain: before.chain });
    const order = world.members.shipping.orders.get(after.member)!;
    expect(order).toMatchObject({ ship: true, afterRevision: before.shippedRevision });
  });

  test('is taken over from a member that cannot ship, which is told to stop', async () => {
    const before = await holder();
    world.members.shipping.stuck.set(before.member, 'S3 answers 503');
    expect(await world.until(async () => (await holder()).member !== before.member, 400)).toBe(true);
    await world.until(() => world.members.shipping.orders.get(before.member)?.ship === false, 200);
    expect(world.members.shipping.orders.get(before.member)).toEqual({ ship: false });
  });

  test('that hangs sets BackupFresh to False with the reason, and to True when it works again', async () => {
    const before = await holder();
    // All nannies fail to ship, because S3 refuses.
    const problem = 'Deltas cannot be stored: PutObject: 503 SlowDown';
    const struckAt = world.clock.now().getTime();
    for (const { memberName } of world.ecs.alive('acme'))
      world.members.shipping.stuck.set(memberName, problem);
    // The condition has the nanny's message, even while a backup that was asked for does not end.
    world.members.bucket.stall();
    await backupNow();
    await world.members.report(before.member);
    expect(await world.until(async () => (await condition('BackupFresh'))?.status === 'False', 60)).toBe(
      true,
    );
    expect(world.clock.now().getTime() - struckAt).toBeLessThan(45_000);
    expect(await condition('BackupFresh')).toMatchObject({ reason: 'StreamBehind' });
    expect((await condition('BackupFresh'))!.message).toContain(problem);
    expect((await holder()).upToDateAt).toBe(before.upToDateAt);
    expect((await events()).filter((line) => line.startsWith('BackupFresh is False'))).toHaveLength(1);
    world.members.bucket.stall(false);
    await world.settle(3_600);
    // The control plane tries other members. If all of them fail, it does not try one each minute of the hour.
    const changes = (await events()).filter((line) => line.includes('is making no progress'));
    expect(changes.length).toBeGreaterThan(2);
    expect(changes.length).toBeLessThan(8);
    world.members.shipping.stuck.clear();
    await world.members.report((await holder()).member);
    await world.until(async () => (await condition('BackupFresh'))?.status === 'True', 5);
    expect((await holder()).problem).toBeUndefined();
    expect((await events()).join('\n')).toContain('BackupFresh is True');
  });
});

describe('backups of a deleted tenant', () => {
  /** Makes a deletion this many days older. Weeks with a sweep each minute would take too long to simulate. */
  const later = async (days: number, which = 0): Promise<void> => {
    const { deletedAt, nextCheckAt, ...grave } = (await world.store.listTombstones('acme')).at(which)!;
    const back = (at: string): string => new Date(Date.parse(at) - days * 24 * 3_600_000).toISOString();
    await world.store.putTombstone({ ...grave, deletedAt: back(deletedAt), nextCheckAt: back(nextCheckAt) });
    await world.settle(150);
  };
  const keys = async () => (await world.members.bucket.list('cell-1/acme/')).map(({ key }) => key);
  const deleted = async () => {
    await world.deleteTenant('acme', { finalBackup: true });
    await world.until(async () => (await world.store.get('acme')) === undefined, 600);
    expect(await world.store.get('acme')).toBeUndefined();
  };

  test('are all kept for five weeks, and then all deleted; those of other tenants stay', async () => {
    world.members.bucket.put('cell-1/acme-2/1/full/01JZZZZZZZ0000000000000000.snap', upTo(1));
    await deleted();
    const [left, manifests] = [await keys(), await catalogue()];
    expect(manifests.map(({ reason }) => reason)).toContain('before-delete');
    await later(34.9);
    expect([await keys(), await catalogue()]).toEqual([left, manifests]);
    await later(0.2);
    expect([await keys(), await catalogue()]).toEqual([[], []]);
    expect(await world.store.getTombstone('acme')).toBeUndefined();
    expect(await world.members.bucket.list('cell-1/acme-2/')).toHaveLength(1);
    expect(world.errors).toEqual([]);
  });

  test('are kept for five weeks even if a new tenant gets the name, and then deleted without those of the new one', {
    tags: 'exhaustive',
  }, async () => {
    await deleted();
    const [left, manifests] = [await keys(), await catalogue()];
    const backup = { intervalMinutes: 5, pointInTimeHours: 1, drillHours: 168 };
    await world.createTenant('acme', { backup }, 2);
    await untilHealthy(world, 'acme');
    // The new tenant prunes its own backups several times.
    await world.settle(13 * 3_600);
    expect((await record()).backups?.prunedAt).toBeDefined();
    expect(await keys()).toEqual(expect.arrayContaining(left));
    expect(await catalogue()).toEqual(expect.arrayContaining(manifests));
    await later(35.1);
    const remaining = await keys();
    expect(remaining.filter((key) => !key.startsWith('cell-1/acme/2/'))).toEqual([]);
    const own = await catalogue();
    expect(own.length).toBeGreaterThan(10);
    for (const { key, incarnation } of own) expect([incarnation, remaining.includes(key)]).toEqual([2, true]);
    expect(await world.store.getTombstone('acme')).toBeUndefined();
    expect(world.errors).toEqual([]);
  });

  test('are deleted five weeks after their own tenant, if two deleted tenants had the same name', async () => {
    await deleted();
    const first = await keys();
    await world.createTenant('acme', {}, 2);
    await untilHealthy(world, 'acme');
    await deleted();
    const second = (await keys()).filter((key) => !first.includes(key));
    expect([first.length > 0, second.length > 0]).toEqual([true, true]);
    await later(35.1, -1);
    expect((await keys()).sort()).toEqual(second.sort());
    expect(new Set((await catalogue()).map(({ incarnation }) => incarnation))).toEqual(new Set([2]));
    expect(await world.store.listTombstones('acme')).toHaveLength(1);
    await later(35.1);
    expect([await keys(), await catalogue(), await world.store.listTombstones('acme')]).toEqual([[], [], []]);
    expect(world.errors).toEqual([]);
  });

  test('are left to the retention of a new tenant of the name, if its record is of an older release and cannot distinguish them', async () => {
    await deleted();
    const [old] = await catalogue();
    await later(30);
    await world.createTenant('acme');
    await untilHealthy(world, 'acme');
    await later(5.1);
    expect((await catalogue()).map(({ backupId }) => backupId)).toContain(old!.backupId);
    expect(await keys()).toContain(old!.key);
    expect(await world.store.getTombstone('acme')).toBeUndefined();
  });

  test('are deleted by the next round if a round was interrupted', async () => {
    await deleted();
    const remove = world.members.bucket.remove.bind(world.members.bucket);
    let calls = 0;
    world.members.bucket.remove = async (some) => {
      calls += 1;
      if (calls === 1) {
        await remove(some.slice(0, 1));
        throw new TransientError('s3:DeleteObject: SlowDown');
      }
      await remove(some);
    };
    await later(35.1);
    expect([calls, await keys(), await catalogue()]).toEqual([2, [], []]);
  });
});
