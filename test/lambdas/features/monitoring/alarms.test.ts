import { beforeEach, expect, test } from 'vitest';
import type { Ensured, TenantAlarms } from '../../../../lambdas/engine/ports/alarms.ts';
import { updateTenant } from '../../../../lambdas/engine/update-tenant.ts';
import { versionGate } from '../../../../lambdas/features/1-cluster/versions/gate.ts';
import {
  ensureAlarms,
  followTopics,
  removeOrphans,
} from '../../../../lambdas/features/5-oversight/monitoring/steps.ts';
import { sweepBatch } from '../../../../lambdas/functions/sweep/invocation.ts';
import type { AlarmsOf } from '../../../../lambdas/model/alarm.ts';
import { untilHealthy, World } from '../../../fakes/sim/world.ts';

const settings = {
  deploymentName: 'etcd-nanny',
  topicArn: 'arn:topic',
  runbookUrl: 'docs/runbooks',
  pageAfterMinutes: 15,
};
const silent = { info: () => undefined, warn: () => undefined, error: () => undefined };

/** The alarms in CloudWatch, by tenant. */
class Kept implements TenantAlarms {
  readonly of = new Map<string, AlarmsOf>();
  unfinished = false;
  firing: string[] = [];
  async ensure(tenantId: string, wanted: AlarmsOf | undefined): Promise<Ensured> {
    if (wanted === undefined)
      return { changed: this.of.delete(tenantId) ? 1 : 0, unfinished: false, firing: [] };
    this.of.set(tenantId, wanted);
    return { changed: 1, unfinished: this.unfinished, firing: this.firing };
  }
  tenants = async () => [...this.of.keys()];
  misrouted: string[] = [];
  withOtherTopics = async () => this.misrouted;
}

let world: World;
let alarms: Kept;
const deps = () => ({ store: world.store, clock: world.clock, log: silent, alarms, settings });
const record = async () => (await world.store.get('acme'))!;
const kindsOf = (tenantId: string) =>
  alarms.of.get(tenantId)?.metric.map(({ name }) => name.split('/')[2]) ?? [];

beforeEach(async () => {
  world = new World();
  alarms = new Kept();
  await world.createTenant('acme');
  await untilHealthy(world, 'acme');
});

test('the sweep requests the alarms of a tenant until they match its record, and again after a day', async () => {
  await world.look('acme', 'sweep');
  expect(world.alarmLooks).toContain('acme');
  expect(await ensureAlarms(deps(), 'acme')).toBe('ensured');
  expect(kindsOf('acme')).toHaveLength(10);
  world.alarmLooks.length = 0;
  await world.look('acme', 'sweep');
  expect(world.alarmLooks).toEqual([]);
  const yesterday = new Date(world.clock.now().getTime() - 25 * 3_600_000).toISOString();
  await updateTenant(world, await record(), (tenant) => ({
    ...tenant,
    alarms: { ...tenant.alarms!, at: yesterday },
  }));
  await world.look('acme', 'sweep');
  expect(world.alarmLooks).toEqual(['acme']);
});

test("the sweep requests the alarms of a tenant again when its team's topic has changed", async () => {
  await ensureAlarms(deps(), 'acme');
  const at = world.clock.now().toISOString();
  const sizing = { at, since: at, size: 'small', reason: 'The advice is not due.' } as const;
  await updateTenant(world, await record(), (tenant) => ({ ...tenant, sizing }));
  for (const misrouted of [[], ['deleted', 'acme']]) {
    alarms.misrouted = misrouted;
    world.alarmLooks.length = 0;
    await followTopics(deps());
    await world.look('acme', 'sweep');
    expect(world.alarmLooks).toEqual(misrouted.slice(1));
  }
});

test('an alarm that begins or ceases to fire is noted in the record', async () => {
  await ensureAlarms(deps(), 'acme');
  const at = world.clock.now().toISOString();
  const sizing = { at, since: at, size: 'small', reason: 'The advice is not due.' } as const;
  await updateTenant(world, await record(), (tenant) => ({ ...tenant, sizing }));
  const sweepDeps = {
    ...{
      cell: world.cell,
      store: world.store,
      runtime: world.ecs,
      volumes: world.volumes,
      nannies: world.members,
    },
    ...{ dispatcher: world.dispatcher, clock: world.clock, ids: world.ids, gate: versionGate, log: silent },
    metrics: { tenant() {}, fleet() {} },
  };
  const change = async (from: string, to: string) => {
    const detail = {
      alarmName: 'etcd-nanny/acme/space',
      previousState: { value: from },
      state: { value: to },
    };
    const body = JSON.stringify({ 'detail-type': 'CloudWatch Alarm State Change', detail });
    world.alarmLooks.length = 0;
    await sweepBatch(
      sweepDeps,
      { Records: [{ messageId: '1', body }] },
      new Date(world.clock.now().getTime() + 60_000),
    );
    if (world.alarmLooks.includes('acme')) await ensureAlarms(deps(), 'acme');
    return [world.alarmLooks.length, (await record()).alarms?.firing];
  };
  expect(await change('INSUFFICIENT_DATA', 'OK')).toEqual([0, []]);
  alarms.firing = ['etcd-nanny/acme/space'];
  expect(await change('OK', 'ALARM')).toEqual([1, ['space']]);
  alarms.firing = [];
  expect(await change('ALARM', 'OK')).toEqual([1, []]);
});

test('the sweep requests the alarms again at its next reconcile while some of them are unfinished', async () => {
  alarms.unfinished = true;
  expect(await ensureAlarms(deps(), 'acme')).toBe('unfinished');
  world.alarmLooks.length = 0;
  await world.look('acme', 'sweep');
  expect(world.alarmLooks).toEqual(['acme']);
  alarms.unfinished = false;
  expect(await ensureAlarms(deps(), 'acme')).toBe('ensured');
});

test.each(['refused', 'made'])(
  'alarms that are %s while their tenant is deleted are removed',
  async (end) => {
    const { store } = world;
    const ensure = alarms.ensure.bind(alarms);
    alarms.ensure = async (tenantId, wanted) => {
      if (wanted === undefined) return ensure(tenantId, wanted);
      const made = await ensure(tenantId, wanted);
      const now = await record();
      await store.remove('acme', now.recordVersion);
      if (end === 'refused') throw new Error('Could not find alarms of the AlarmRule.');
      return made;
    };
    expect(await ensureAlarms(deps(), 'acme')).toBe('gone');
    expect(await alarms.tenants()).toEqual([]);
  },
);

test('a different member count or quota changes the alarms, and the sweep requests them', async () => {
  await ensureAlarms(deps(), 'acme');
  world.alarmLooks.length = 0;
  await updateTenant(world, await record(), (tenant) => ({
    ...tenant,
    spec: { ...tenant.spec, members: 1 },
  }));
  await world.look('acme', 'sweep');
  expect(world.alarmLooks).toEqual(['acme']);
  await ensureAlarms(deps(), 'acme');
  expect(kindsOf('acme')).not.toContain('quorum-at-risk');
});

test('a deletion removes the alarms of the tenant; if its message is lost, the schedule finds and removes them', async () => {
  await ensureAlarms(deps(), 'acme');
  await world.createTenant('other');
  await ensureAlarms(deps(), 'other');
  await world.deleteTenant('acme');
  await world.until(async () => (await world.store.get('acme')) === undefined);
  await world.settle(1);
  expect(world.alarmLooks.at(-1)).toBe('acme');
  expect(await removeOrphans(deps())).toBe(1);
  expect([...alarms.of.keys()]).toEqual(['other']);
  expect(await ensureAlarms(deps(), 'acme')).toBe('gone');
});

test('each reconcile by the sweep writes the metrics of the tenant; a cluster that is being created has only some of them', async () => {
  await world.look('acme', 'sweep');
  expect(world.figures.at(-1)).toMatchObject({
    tenantId: 'acme',
    figures: { WriteMargin: 1, StuckSeconds: 0, BackupUnprovenSeconds: 0 },
  });
  await world.createTenant('young');
  await world.look('young', 'sweep');
  expect(world.figures.at(-1)).toMatchObject({ tenantId: 'young', figures: { StuckSeconds: 0 } });
  expect(Object.keys(world.figures.at(-1)!.figures)).toEqual(['StuckSeconds']);
});

test('the first sweep after an upgrade requests the alarms that release 0.1 created', async () => {
  await ensureAlarms(deps(), 'acme');
  await updateTenant(world, await record(), (tenant) => ({
    ...tenant,
    alarms: { ...tenant.alarms!, key: `${tenant.spec.members} ${tenant.spec.quotaMiB}` },
  }));
  world.alarmLooks.length = 0;
  await world.look('acme', 'sweep');
  expect(world.alarmLooks).toEqual(['acme']);
});
