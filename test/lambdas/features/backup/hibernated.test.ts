import { beforeEach, describe, expect, test } from 'vitest';
import { TransientError } from '../../../../contracts/lib/errors.ts';
import { alarmKey, alarmsOf } from '../../../../lambdas/features/5-oversight/monitoring/alarms.ts';
import type { World } from '../../../fakes/sim/world.ts';
import { apiOver } from '../../api/over-world.ts';
import { ask, asleep, healed, record, started } from '../restore/world.ts';

const day = 24 * 3_600;
const settings = { deploymentName: 'd', topicArn: 'arn:topic', runbookUrl: 'docs', pageAfterMinutes: 15 };
let world: World;
let api: Awaited<ReturnType<typeof apiOver>>;
let key: string;

const condition = async () =>
  (await record(world)).status.conditions.find(({ type }) => type === 'BackupProven');
const list = async () => (await api.send('GET', '/backups')).body;
async function verify() {
  const { status, body } = await api.send('POST', '/drill');
  expect(status).toBe(202);
  await world.until(async () => (await record(world)).deferred === undefined, 900);
  return (await world.store.getOperation('acme', body.operation.operationId))!;
}

beforeEach(async () => {
  world = await started();
  api = await apiOver(world);
  await ask(world, 'hibernate');
  await world.until(asleep(world), 300);
  key = (await world.store.listBackups('acme'))[0]!.key;
  await world.settle(1_000);
});

describe('the daily check of a hibernated tenant', () => {
  test('lists the bucket once a day, and needs no task, alarm or metric', async () => {
    const [tasks, listing] = [world.ecs.tasks.size, world.members.bucket.list.bind(world.members.bucket)];
    const times = new Set<string>();
    world.members.bucket.list = (...given) => {
      times.add(world.clock.now().toISOString().slice(0, 13));
      return listing(...given);
    };
    world.figures.length = 0;
    await world.settle(2 * day + 1_800);
    expect(times.size).toBe(2);
    expect(await condition()).toMatchObject({ status: 'Unknown', reason: 'SnapshotListed' });
    expect([world.ecs.tasks.size, world.figures, world.errors]).toEqual([tasks, [], []]);
    expect(alarmsOf(await record(world), settings)).toBeUndefined();
  });

  test('pages while the snapshot is missing', async () => {
    const [before, { snapshot }] = [alarmKey(await record(world)), world.members.bucket.at(key)!];
    await world.members.bucket.remove([key]);
    await world.settle(day + 3_600);
    expect(await condition()).toMatchObject({ status: 'False', reason: 'SnapshotMissing' });
    expect(world.figures.at(-1)!.figures.BackupUnprovenSeconds).toBeGreaterThan(900);
    expect(alarmKey(await record(world))).not.toBe(before);
    const { metric, composite } = alarmsOf(await record(world), settings)!;
    expect(metric.map(({ name }) => name)).toEqual(['d/acme/backup-not-proven']);
    expect(composite.rule).toMatch(
      /^\(\(ALARM\("d\/acme\/backup-not-proven"\)\) AND NOT \(ALARM\([^)]*\)\)\)$/,
    );

    world.members.bucket.put(key, snapshot);
    await world.settle(2_000);
    expect(await condition()).toMatchObject({ reason: 'SnapshotListed' });
    expect(alarmKey(await record(world))).toBe(before);
  });

  test('fails if the bucket cannot be listed for a day', async () => {
    world.members.bucket.list = () => Promise.reject(new TransientError('AccessDenied'));
    await world.settle(2 * day + 3_600);
    expect(await condition()).toMatchObject({ status: 'False', reason: 'NotListed' });
  });
});

describe('a drill of a hibernated tenant', () => {
  test('has a worker restore the snapshot', async () => {
    expect(await verify()).toMatchObject({ state: 'succeeded' });
    expect((await list()).backups[0].proof).toMatchObject({ keys: 3 });
    await world.settle(day + 1_800);
    expect(await condition()).toMatchObject({ status: 'True' });
    expect([world.ecs.alive('acme'), (await record(world)).status.phase]).toEqual([[], 'hibernated']);
  });

  test('fails if the snapshot is missing', async () => {
    await world.members.bucket.remove([key]);
    expect(await verify()).toMatchObject({ state: 'failed', message: expect.stringContaining(key) });
  });

  test('finds damage, which only another drill clears', async () => {
    world.members.bucket.failures.push({ state: 'failed', code: 'damaged', problem: 'another sha256', key });
    expect(await verify()).toMatchObject({ state: 'failed' });
    await world.settle(day + 1_800);
    expect(await condition()).toMatchObject({ status: 'False', reason: 'ProofFailed' });
    expect((await list()).backups[0].damaged).toBeDefined();
    expect(await verify()).toMatchObject({ state: 'succeeded' });
    expect((await list()).backups[0].damaged).toBeUndefined();
  });

  test('does not hold up a wake', async () => {
    await api.send('POST', '/drill');
    await world.until(async () => (await record(world)).work?.taskArn !== undefined, 60);
    await ask(world, 'wake');
    expect(await world.until(healed(world), 300)).toBe(true);
    expect(await world.until(async () => (await record(world)).deferred === undefined)).toBe(true);
    await world.settle(60);
    expect(world.ecs.alive('acme')).toHaveLength(3);
  });
});

test('the backup list of a hibernated tenant has no RPO, and nothing restorable without snapshots', async () => {
  expect(await list()).toMatchObject({ restorable: expect.any(Object), rpoSeconds: null, holder: null });
  await world.members.bucket.remove(world.members.bucket.snapshotKeys());
  const { restorable, backups } = await list();
  expect(restorable).toBeNull();
  for (const { damaged } of backups) expect(damaged.problem).toContain('no longer in the bucket');
});

test('the preview of a restore knows that a hibernated tenant has accepted no more writes', async () => {
  const { body } = await api.send('POST', '/restore', { to: 'newest', dryRun: true });
  expect(body.estimate.behind).toMatchObject({ revisions: 0, answered: true });
});
