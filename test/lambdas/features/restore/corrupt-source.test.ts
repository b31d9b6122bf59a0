// A backup or an upload may have the alarm CORRUPT, although the control plane never saw it. Only the worker finds out.

import { expect, test } from 'vitest';
import { fenceOf } from '../../../../contracts/api/migration/fence.ts';
import { upTo } from '../../../fakes/sim/sim-bucket.ts';
import { backedUp, change, clone, record, restore, started, told } from './world.ts';

async function withAlarmInBackup(etcdId, spec = {}) {
  const world = await started({}, spec);
  const { key } = await backedUp(world, 1_000);
  world.members.bucket.put(key, { ...upTo(1_000), alarms: [{ alarm: 'CORRUPT', etcdId }] });
  return world;
}

async function outcomeOf(world, tenantId, operationId) {
  const operation = () => world.store.getOperation(tenantId, operationId);
  await world.until(async () => (await operation())?.endedAt !== undefined, 300);
  return operation();
}

const refused = { state: 'failed', message: expect.stringMatching(/alarm CORRUPT.*--accept-suspect/) };

test('a restore fails and changes nothing, unless the suspect data is accepted', async () => {
  const world = await withAlarmInBackup('a1b2');
  const tasks = () => world.ecs.alive('acme').map(({ taskArn }) => taskArn);
  const before = tasks();
  expect(await outcomeOf(world, 'acme', await restore(world))).toMatchObject(refused);
  await world.settle(30);
  expect(tasks()).toEqual(before);

  const operationId = await restore(world);
  await change(world, (tenant) => ({ ...tenant, restore: { ...tenant.restore, acceptSuspect: true } }));
  expect(await outcomeOf(world, 'acme', operationId)).toMatchObject({ state: 'succeeded' });
});

test('a new tenant gets no members', async () => {
  const world = await withAlarmInBackup('a1b2');
  await clone(world);
  const { operationId } = (await world.store.get('copy')).operation;
  expect(await outcomeOf(world, 'copy', operationId)).toMatchObject(refused);
  expect((await world.store.get('copy')).members).toEqual({});
});

test('the fence of a migration is no reason for doubt', async () => {
  const world = await withAlarmInBackup(fenceOf('01ARZ3NDEKTSV4RRFFQ69G5FAV', 1));
  expect(await outcomeOf(world, 'acme', await restore(world))).toMatchObject({ state: 'succeeded' });
});

test('a recovery keeps the doubt in the record', async () => {
  const world = await withAlarmInBackup('a1b2', { volume: 'ephemeral' });
  for (const task of world.ecs.alive('acme')) world.ecs.end(task, 'Host is gone');
  await world.until(async () => (await told(world)).join('\n').includes('Prepared: revision 1000'), 600);
  expect((await record(world)).consistency?.dispute?.reason).toContain('CORRUPT');
});
