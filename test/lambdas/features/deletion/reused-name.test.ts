import { describe, expect, test } from 'vitest';
import { updateTenant } from '../../../../lambdas/engine/update-tenant.ts';
import { untilHealthy, type World } from '../../../fakes/sim/world.ts';
import { record, started } from '../repair/world.ts';

const isGone = (world: World) => async () => (await world.store.get('acme')) === undefined;

function asEarlierRelease(world: World): void {
  for (const task of world.ecs.tasks.values()) task.ownerId = undefined;
}

const launchStray = (world: World, ownerId?: string) =>
  world.ecs.launch({
    ...{ cell: world.cell, tenantId: 'acme', memberName: 'mstray000', zone: world.cell.subnets[0]!.zone },
    ...{ size: 'small', storageGiB: 21, volume: 'ebs', keepDisk: true, ...(ownerId && { ownerId }) },
  });

/** Deletes the tenant and creates it again. @returns the first tenant's record at the start of its deletion */
async function recreated(world: World, spec = {}) {
  await world.deleteTenant('acme');
  const deleting = await record(world);
  expect(await world.until(isGone(world), 300)).toBe(true);
  await world.settle(60);
  await world.createTenant('acme', spec, 2);
  expect(await untilHealthy(world, 'acme')).toBe(true);
  await world.settle(300);
  return deleting;
}

const resourcesOf = async (world: World) => ({
  tasks: world.ecs.alive('acme').map(({ taskArn, desiredStatus }) => [taskArn, desiredStatus]),
  disks: await world.volumes.list(world.cell, 'acme'),
  names: [...world.names.services].map(([id, { instances }]) => [id, [...instances]]),
  backups: await world.store.listBackups('acme'),
  descriptor: await world.control.descriptors.get('acme'),
  caKeys: [...world.control.descriptors.caKeys],
});

describe('a record that is rewound into a deletion leaves the later tenant alone, and pages', () => {
  const forgetDescriptor = (world: World) => world.control.descriptors.remove('acme');
  async function hibernate(world: World): Promise<void> {
    await world.changeSpec('acme', 'hibernate', {});
    await world.settle(300);
    expect([(await record(world)).status.phase, world.ecs.alive('acme')]).toEqual(['hibernated', []]);
  }

  test.each<[string, (world: World) => unknown]>([
    ['it is running', () => undefined],
    ['only the ids of its tasks show it', forgetDescriptor],
    ['its tasks have no id', (world) => [asEarlierRelease(world), forgetDescriptor(world)]],
    ['it is hibernated', hibernate],
  ])('if %s', async (_what, prepare) => {
    const world = await started();
    const deleting = await recreated(world);
    await prepare(world);
    const { descriptor, caKeys, ...before } = await resourcesOf(world);
    world.store.overwrite('acme', deleting);
    await world.settle(1_800);
    expect(await resourcesOf(world)).toMatchObject({ ...before, ...(descriptor && { descriptor, caKeys }) });
    expect((await record(world)).status.phase).toBe('deleting');
    expect(world.blockedAt.length).toBeGreaterThan(25);
  });

  test('if it is hibernated and S3 is down', async () => {
    const world = await started();
    const deleting = await recreated(world);
    await hibernate(world);
    const { dns } = await record(world);
    world.control.descriptors.down = true;
    // Cloud Map may give a service that is created again its old id.
    world.store.overwrite('acme', { ...deleting, dns });
    await world.settle(600);
    expect([...world.names.services.keys()]).toEqual([dns.serviceId]);
    expect(world.blockedAt.length).toBeGreaterThan(8);
  });

  test('and a rebuild brings the later tenant back once the item is deleted', async () => {
    const world = await started();
    const deleting = await recreated(world);
    const later = (await record(world)).id;
    world.store.overwrite('acme', deleting);
    await world.settle(120);
    expect((await world.control.rebuild('acme')).state).toBe('conflict');
    world.store.overwrite('acme', undefined);
    await world.control.rebuild('acme');
    await world.settle(120);
    const tenant = await record(world);
    expect([tenant.id, tenant.status.phase]).toEqual([later, 'available']);
  });
});

test('a deletion removes the tasks and disks of an earlier release, including unrecorded ones', async () => {
  const world = await started({}, { volume: 'ebs' });
  await launchStray(world);
  asEarlierRelease(world);
  await world.deleteTenant('acme');
  expect(await world.until(isGone(world), 300)).toBe(true);
  expect(await resourcesOf(world)).toMatchObject({ tasks: [], disks: [], names: [] });
});

test('a deletion stops the tasks while S3 is down, and ends when it is back', async () => {
  const world = await started();
  world.control.descriptors.down = true;
  await world.deleteTenant('acme');
  await world.settle(120);
  expect([world.ecs.alive('acme'), await isGone(world)()]).toEqual([[], false]);
  world.control.descriptors.down = false;
  expect(await world.until(isGone(world), 60)).toBe(true);
});

test.each([
  ['its id', true],
  ['no id', true],
  ['another id', false],
])('an unowned task with %s is stopped: %s', async (kind, isStopped) => {
  const world = await started();
  const ids: Record<string, string> = { 'its id': (await record(world)).id, 'another id': 'Z' };
  const { taskArn } = await launchStray(world, ids[kind]);
  // The task never calls join, which would tell it to leave.
  world.ecs.onRunning = () => undefined;
  await world.settle(1_800);
  expect(world.ecs.tasks.get(taskArn)!.endedBy).toBe(isStopped ? 'control-plane' : undefined);
});

test('the sweep removes a disk with another id only if that tenant was deleted', async () => {
  const world = await started();
  const deleted = (await recreated(world)).id;
  const disk = { tenantId: 'acme', createdAt: world.clock.now().toISOString() };
  world.volumes.leave({ ...disk, volumeId: 'vol-earlier', memberName: 'mearlier0', ownerId: deleted });
  world.volumes.leave({ ...disk, volumeId: 'vol-later', memberName: 'mlater000', ownerId: 'Z' });
  await updateTenant(world, await record(world), (tenant) => ({
    ...tenant,
    disks: { formerMembers: ['mlater000'] },
  }));
  await world.settle(1_300);
  expect(world.volumes.left('acme')).toEqual(['vol-later']);
});
