import { beforeEach, expect, test } from 'vitest';
import { createResourceWorld, type ResourceWorld } from './world.ts';

let world: ResourceWorld;
beforeEach(async () => {
  world = createResourceWorld();
  world.whileWaiting(() => world.settle('acme').then(world.sweepUsers));
  await world.create();
});

const spec = async () => (await world.store.get('acme'))?.spec;

test('an update changes nothing if the version would be refused after the other changes', async () => {
  await world.remove();
  await world.create({ Spec: { version: '3.7' } });
  const answer = await world.update({ Spec: { members: '5', version: '3.5' } });
  expect(answer).toMatchObject({ Status: 'FAILED', Reason: expect.stringContaining('cannot be changed') });
  expect((await spec())?.members).toBe(3);
});

test('an update accepts a version that the tenant has and that is no longer offered', async () => {
  await world.write('acme', (tenant) => ({ ...tenant, spec: { ...tenant.spec, version: '3.6.17' } }));
  const answer = await world.update({ Spec: { members: '5', version: '3.6.17' } });
  expect([answer?.Status, (await spec())?.members]).toEqual(['SUCCESS', 5]);
});

test('an update reports the effects with their codes, in its reason and its log', async () => {
  const answer = await world.update({ Spec: { members: '5', auth: 'off', version: '3.7' } });
  expect(answer?.Reason).toMatch(/^opens-access: Without authentication.* raises-price: The idle tenant/);
  expect(world.lines.join()).toMatch(/"Without authentication[^}]*"effect":"opens-access"/);
});

test('an update requests the version too if the resize before it waits for the maintenance window', async () => {
  world.whileWaiting(async () => {});
  const maintenanceWindow = { days: ['wed'], start: '03:30', minutes: '60' };
  const answer = await world.update({ Spec: { size: 'large', version: '3.7', maintenanceWindow } });
  expect(answer).toMatchObject({ Status: 'SUCCESS' });
  expect((await world.store.get('acme'))?.deferred).toMatchObject([{ kind: 'resize' }, { kind: 'patch' }]);
});
