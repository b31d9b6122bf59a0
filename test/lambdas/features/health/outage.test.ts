import { expect, test } from 'vitest';
import { conditionsNow } from '../../../../lambdas/engine/age.ts';
import { readyOf } from '../../../../lambdas/features/1-cluster/health/outage.ts';
import { cancel } from '../../../../lambdas/features/5-oversight/cancellation/cancel.ts';
import { World } from '../../../fakes/sim/world.ts';
import { ask, asleep, backedUp, change, problems, record, restore, started } from '../restore/world.ts';

const ready = async (world: World) => readyOf(await record(world));
const now = (world: World): number => world.clock.now().getTime();
/** Seconds from `since` to the first data point that reports stopped writes. */
const reportedAfter = (world: World, since: number): number =>
  (world.figures.find(({ at, figures }) => at >= since && figures.WriteMargin === -1)!.at - since) / 1_000;

test('a tenant whose name does not resolve is not ready, also while it is paused', async () => {
  const world = await started();
  await world.settle(120);
  const paused = { since: world.clock.now().toISOString(), by: 'owner', reason: '' };
  await change(world, (tenant) => ({ ...tenant, paused }));
  world.names.deleteRecords('acme');
  await world.settle(200);
  expect(await ready(world)).toMatchObject({ status: 'False', reason: 'NameUnresolved' });
  expect((await record(world)).status.phase).toBe('degraded');
  expect(world.figures.at(-1)!.figures.WriteMargin).toBe(-1);
});

test('a repair adds DNS records that were deleted', async () => {
  const world = await started();
  await world.settle(120);
  world.names.deleteRecords('acme');
  await world.settle(220);
  expect(await problems(world)).toEqual([]);
  expect(await ready(world)).toMatchObject({ status: 'True' });
});

test('a tenant is not ready under an etcd alarm, and not known to be ready if DNS does not answer', async () => {
  const world = await started();
  world.names.addresses = () => Promise.reject(new Error('the resolver is down'));
  await world.look('acme', 'sweep');
  expect(await ready(world)).toMatchObject({ status: 'Unknown', reason: 'LookupFailed' });
  world.members.rafts[0]!.nospace = true;
  await world.look('acme', 'sweep');
  expect(await ready(world)).toMatchObject({ status: 'False', reason: 'AlarmRaised' });
});

test('a restore is not ready from its seal on, and its outage has one allowance across all stages', async () => {
  const world = await started();
  await backedUp(world, 1_000, 1_500);
  world.rules.onBoot = (task) => world.ecs.end(task, 'Host is gone');
  await restore(world);
  await world.until(async () => (await ready(world))?.status === 'False', 300);
  const since = now(world);
  const shown = conditionsNow(await record(world), world.clock.now()).filter(
    ({ status }) => status === 'True',
  );
  expect(shown.map(({ type }) => type)).not.toContain('AllMembersHealthy');
  await world.settle(200);
  expect((await record(world)).incarnation.number).toBeGreaterThan(2);
  expect(reportedAfter(world, since)).toBeGreaterThan(95);
  expect(reportedAfter(world, since)).toBeLessThan(120);
});

test('a create that cannot launch its members is reported, and has its alarms made', async () => {
  const world = new World({ ecs: { startMs: 600_000 } });
  const since = now(world);
  await world.createTenant('acme');
  await world.settle(150);
  expect(reportedAfter(world, since)).toBeGreaterThan(95);
  expect(world.control.alarmLooks).toContain('acme');
});

test('a hibernated tenant has no outage', async () => {
  const world = await started();
  await ask(world, 'hibernate');
  await world.until(asleep(world), 300);
  await world.settle(1_000);
  expect((await record(world)).health?.outage).toBeUndefined();
  expect(world.figures.filter(({ figures }) => figures.WriteMargin === -1)).toEqual([]);
});

test('a hibernation that is cancelled puts its DNS records back, also while the tenant is paused', async () => {
  const world = await started();
  const operationId = await ask(world, 'hibernate');
  await world.until(async () => (await record(world)).handover !== undefined, 60);
  world.members.bucket.stall();
  await world.until(async () => (await record(world)).handover?.saving !== undefined, 60);
  expect(await world.names.addresses('acme')).toEqual([]);
  const paused = { since: world.clock.now().toISOString(), by: 'owner', reason: '' };
  await change(world, (tenant) => ({ ...cancel(tenant, operationId, 'Cancelled').tenant, paused }));
  await world.until(async () => (await record(world)).operation === undefined, 120);
  expect(await world.names.addresses('acme')).toHaveLength(3);
  expect(await ready(world)).toMatchObject({ status: 'True' });
});
