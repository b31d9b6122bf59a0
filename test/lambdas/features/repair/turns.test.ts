import { beforeEach, describe, expect, test, vi } from 'vitest';
import { TransientError } from '../../../../contracts/lib/errors.ts';
import { versionGate as gate } from '../../../../lambdas/features/1-cluster/versions/gate.ts';
import { noteRetirements } from '../../../../lambdas/features/3-maintenance/repair/sweep/retirement.ts';
import { sweepBatch } from '../../../../lambdas/functions/sweep/invocation.ts';
import { memberTasks, untilHealthy, World } from '../../../fakes/sim/world.ts';

let world: World;
beforeEach(async () => {
  world = new World();
  await world.createTenant('acme');
  await untilHealthy(world, 'acme');
  await world.settle(30 * 60);
});

const record = () => world.store.get('acme');
const queue = () => world.store.queuedTenants('cell-1');
const lose = (tenantId = 'acme') =>
  world.ecs.end(world.ecs.alive(tenantId)[0], 'Host EC2 instance terminated');
/** Other cells have queued this many minutes of repairs. */
const queueRepairs = (minutes: number) =>
  world.store.claim('repair', { now: world.clock.now(), costMs: minutes * 60_000, aheadMs: 0 });
const deps = () => ({
  ...{
    cell: world.cell,
    store: world.store,
    runtime: world.ecs,
    volumes: world.volumes,
    nannies: world.members,
  },
  ...{ dispatcher: world.dispatcher, clock: world.clock, ids: world.ids, gate },
  log: { info() {}, warn() {}, error() {} },
  metrics: { tenant() {}, fleet() {} },
});

describe('while other repairs are queued', () => {
  beforeEach(() => queueRepairs(40));

  test('a repair waits for its turn, is listed with it, and does not count as stuck', async () => {
    lose();
    await world.settle(38 * 60);
    expect(memberTasks(world)).toHaveLength(3);
    const waitsUntil = (await record()).remediation.turn.until;
    expect(await queue()).toMatchObject([{ tenantId: 'acme', urgency: 'repair', startsAt: waitsUntil }]);
    expect(await untilHealthy(world, 'acme', 3 * 60)).toBe(true);
    expect(world.clock.now().getTime() - Date.parse(waitsUntil)).toBeLessThan(20_000);
    expect(Math.max(...world.figures.map(({ figures }) => figures.StuckSeconds ?? 0))).toBeLessThan(60);
    expect(await queue()).toEqual([]);
  });

  test('a tenant that loses its quorum leaves the queue and is recovered at once, through the urgent queue', async () => {
    lose();
    await world.settle(60);
    const enqueue = vi.spyOn(world.dispatcher, 'enqueue');
    lose();
    expect(await untilHealthy(world, 'acme', 60)).toBe(true);
    const repairs = enqueue.mock.calls.filter(([, controller]) => controller === 'remediate');
    expect(new Set(repairs.map((call) => call[3].urgent))).toEqual(new Set([true]));
  });

  test('a tenant whose database is full leaves the queue', async () => {
    lose();
    await world.settle(60);
    world.members.rafts[0].nospace = true;
    expect(await world.until(() => memberTasks(world).length > 3, 200)).toBe(true);
  });

  test('a member that comes back before its turn is not replaced, and the repair ends', async () => {
    const [task] = world.ecs.alive('acme');
    world.cut(task);
    await world.settle(300);
    expect((await record()).remediation.turn.name).toBe('waiting');
    world.connect(task);
    expect(await world.until(async () => (await record()).remediation === undefined, 200)).toBe(true);
    expect(memberTasks(world)).toHaveLength(3);
  });

  test('a retirement waits until they are over, without blocking the tenant', async () => {
    await world.store.claim('repair', { now: world.clock.now(), costMs: 50 * 60_000, aheadMs: 3_600_000 });
    const [task] = world.ecs.alive('acme');
    const date = new Date(world.clock.now().getTime() + 160 * 60_000).toUTCString();
    await noteRetirements(deps(), [{ taskArns: [task.taskArn], date }]);
    await world.settle(89 * 60);
    expect([task.lastStatus, (await record()).remediation]).toEqual(['RUNNING', undefined]);
    expect(await queue()).toMatchObject([{ urgency: 'planned' }]);
    expect(await world.until(() => task.lastStatus === 'STOPPED', 20 * 60)).toBe(true);
  });
});

test('a repair begins at once if the queue cannot be asked', async () => {
  world.store.claim = () => Promise.reject(new TransientError('DynamoDB is throttled'));
  lose();
  await world.settle(1);
  expect(await untilHealthy(world, 'acme', 20)).toBe(true);
});

describe('calls of ECS', () => {
  test('the checks and backups of a healthy tenant make none', async () => {
    const calls = [vi.spyOn(world.ecs, 'describe'), vi.spyOn(world.ecs, 'list')];
    await world.settle(2 * 3_600);
    expect(calls.flatMap(({ mock }) => mock.calls)).toEqual([]);
  });

  test('a replacement makes at most two: to confirm the loss, and to verify the new member', async () => {
    const calls = [vi.spyOn(world.ecs, 'describe'), vi.spyOn(world.ecs, 'list')];
    lose();
    await world.settle(1);
    expect(await untilHealthy(world, 'acme', 20)).toBe(true);
    expect(calls.flatMap(({ mock }) => mock.calls).length).toBeLessThanOrEqual(2);
  });

  test('the sweeps of one batch share one call and still get a turn each', async () => {
    const ids = ['acme', 'two', 'three'];
    for (const id of ids.slice(1)) await world.createTenant(id);
    await world.settle(70);
    await queueRepairs(10);
    world.ecs.onStopped = () => {};
    for (const id of ids) lose(id);
    const described = vi.spyOn(world.ecs, 'describe');
    const Records = ids.map((tenantId) => ({ messageId: tenantId, body: JSON.stringify({ tenantId }) }));
    const answer = sweepBatch(deps(), { Records }, new Date(world.clock.now().getTime() + 60_000));
    await world.settle(1);
    expect(await answer).toEqual({ batchItemFailures: [] });
    expect(described).toHaveBeenCalledTimes(1);
    expect(new Set((await queue()).map(({ startsAt }) => startsAt)).size).toBe(3);
  });
});

test("a task that no record knows is found by the cell's round, and stopped", async () => {
  const { spec } = await record();
  const request = {
    cell: world.cell,
    tenantId: 'acme',
    memberName: 'mzzzzzzzz',
    zone: 'us-east-1a',
    ...spec,
  };
  world.ecs.onRunning = () => {};
  const { taskArn } = await world.ecs.launch(request);
  expect(await world.until(() => world.ecs.tasks.get(taskArn).lastStatus === 'STOPPED', 25 * 60)).toBe(true);
});
