import { describe, expect, test } from 'vitest';
import { TransientError } from '../../../../contracts/lib/errors.ts';
import { membersIn } from '../../../../lambdas/model/members.ts';
import type { World } from '../../../fakes/sim/world.ts';
import { created, settled, stepsOf } from '../membership/support.ts';

const versionsOf = async (world: World): Promise<(string | undefined)[]> =>
  Object.values((await world.store.get('acme'))!.members).map((member) => member.made?.version);
const messageOf = async (world: World, operationId: string): Promise<string | undefined> =>
  (await world.store.getOperation('acme', operationId))?.message;

describe('upgrade', () => {
  test.each([
    ['3.6.16', '3.6.18'],
    ['3.5.37', '3.6.18'],
    ['3.6.18', '3.7.5'],
  ])('upgrades a cluster from %s to %s by surge', async (from, to) => {
    const world = await created({}, { version: from });
    await world.changeSpec('acme', 'patch', { version: to });
    expect(await settled(world)).toEqual([]);
    expect(await versionsOf(world)).toEqual([to, to, to]);
    expect(world.ecs.tasks.size).toBe(6);
  });

  test.each([
    ['3.6.18', '3.5.37', 3],
    ['3.7.5', '3.6.18', 5],
    ['3.6.18', '3.5.37', 1],
  ] as const)('downgrades a cluster from %s to %s in place (%i members)', async (from, to, members) => {
    const world = await created({}, { version: from, members });
    await world.changeSpec('acme', 'patch', { version: to });
    expect(await settled(world)).toEqual([]);
    expect(await versionsOf(world)).toEqual(Array(members).fill(to));
    // Same tasks, same disks.
    expect(world.ecs.tasks.size).toBe(members);
    const steps = await stepsOf(world, 'patch');
    expect(steps.filter((step) => step === 'swap-binary')).toHaveLength(members);
    const leads = steps.indexOf('move-leadership');
    if (members > 1) expect(leads).toBe(steps.lastIndexOf('swap-binary') - 1);
  });

  test('downgrades right after a minor upgrade: it first waits until etcd has finished the upgrade, and until etcd allows the downgrade', async () => {
    const world = await created({}, { version: '3.6.18' });
    await world.changeSpec('acme', 'patch', { version: '3.7.5' });
    const idle = async () => (await world.store.get('acme'))!.operation === undefined;
    await world.until(idle, 600);
    await world.changeSpec('acme', 'patch', { version: '3.6.18' });
    expect(await settled(world)).toEqual([]);
    expect(await versionsOf(world)).toEqual(['3.6.18', '3.6.18', '3.6.18']);
    expect(world.rules.violations).toEqual([]);
    expect(await stepsOf(world, 'patch')).toContain('downgrade');
  });

  test.each([1, 3] as const)(
    'finishes a downgrade of %i members although the response to each swap is lost',
    async (members) => {
      const world = await created({}, { version: '3.7.5', members });
      const swap = world.members.swap.bind(world.members);
      world.members.swap = async (...request) => {
        await swap(...request);
        throw new TransientError('socket hang up');
      };
      await world.changeSpec('acme', 'patch', { version: '3.6.18' });
      expect(await settled(world)).toEqual([]);
      expect(await versionsOf(world)).toEqual(Array(members).fill('3.6.18'));
      expect(world.ecs.tasks.size).toBe(members);
    },
  );

  test('does not treat a member as lost while its binary is being swapped', async () => {
    const world = await created({}, { version: '3.6.18' });
    await world.settle(20 * 60);
    await world.changeSpec('acme', 'patch', { version: '3.5.37' });
    expect(await settled(world)).toEqual([]);
    expect(await versionsOf(world)).toEqual(['3.5.37', '3.5.37', '3.5.37']);
    const { items } = await world.store.listOperations('acme', { limit: 10 });
    expect(items.map(({ kind }) => kind)).toEqual(['patch', 'create']);
  });

  test('replaces members whose image is an older one, and only once', async () => {
    const world = await created();
    const tenant = (await world.store.get('acme'))!;
    const old = Object.values(tenant.members).map((member) => ({
      ...member,
      made: { ...member.made!, taskDefinition: 'node-ephemeral:0' },
    }));
    const members = Object.fromEntries(old.map((member) => [member.name, member]));
    await world.changeSpec('acme', 'patch', {}, { members });
    expect(await settled(world)).toEqual([]);
    expect(world.ecs.tasks.size).toBe(6);
  });

  test.each([
    ['from a release that is too old for it', '3.5.30', '3.6.18', '3.5.32'],
    ['skipping a minor', '3.5.37', '3.7.5', 'more than one minor step'],
    ['skipping a minor down', '3.7.5', '3.5.37', 'more than one minor step'],
  ])('refuses an upgrade %s, and says what to do', async (_name, from, to, reason) => {
    const world = await created({}, { version: from });
    const operationId = await world.changeSpec('acme', 'patch', { version: to });
    await world.settle(400);
    expect(await messageOf(world, operationId)).toContain(reason);
    expect(world.ecs.tasks.size).toBe(3);
    expect(await versionsOf(world)).toEqual([from, from, from]);
  });

  test('continues after the repair if a member is lost meanwhile', async () => {
    const world = await created({}, { version: '3.5.37' });
    const operationId = await world.changeSpec('acme', 'patch', { version: '3.6.18' });
    const voters = async () =>
      membersIn((await world.store.get('acme'))!, 'voting').filter((each) => each.made?.version === '3.6.18');
    await world.until(async () => (await voters()).length === 2, 90);
    world.ecs.end(world.ecs.tasks.get((await voters())[0]!.taskArn)!, 'Host is gone');
    expect(await settled(world, 1_500)).toEqual([]);
    expect(await versionsOf(world)).toEqual(['3.6.18', '3.6.18', '3.6.18']);
    expect((await world.store.getOperation('acme', operationId))?.state).toBe('succeeded');
    const { items } = await world.store.listOperations('acme', { limit: 10 });
    expect(items.map((operation) => operation.kind)).toContain('remediate');
  });

  test('does not begin a minor upgrade while a member is lost, so that its replacement runs the same version as the others', async () => {
    const world = await created({}, { version: '3.5.37' });
    world.ecs.end(world.ecs.alive('acme')[0]!, 'Host is gone');
    const launched: (string | undefined)[] = [];
    world.rules.onBoot = (task) => {
      void world.store.get('acme').then((tenant) => {
        launched.push(tenant!.members[task.memberName]?.made?.version);
      });
    };
    await world.changeSpec('acme', 'patch', { version: '3.6.18' });
    expect(await settled(world, 1_500)).toEqual([]);
    expect(launched[0]).toBe('3.5.37');
    expect(await versionsOf(world)).toEqual(['3.6.18', '3.6.18', '3.6.18']);
  });

  test.each([0, 1, 2])(
    'interrupts a downgrade when a member is lost after %i swaps, replaces the member, and then finishes the downgrade',
    async (swaps) => {
      const world = await created({}, { version: '3.6.18' });
      await world.changeSpec('acme', 'patch', { version: '3.5.37' });
      const [cluster] = world.members.rafts;
      await world.until(async () => {
        const down = (await versionsOf(world)).filter((each) => each === '3.5.37').length;
        return cluster!.downgradeTo !== undefined && down === swaps;
      }, 90);
      world.ecs.end(world.ecs.alive('acme')[0]!, 'Host is gone');
      expect(await settled(world, 1_800)).toEqual([]);
      expect(await versionsOf(world)).toEqual(['3.5.37', '3.5.37', '3.5.37']);
      expect(world.rules.violations).toEqual([]);
    },
  );

  test('does not interrupt a downgrade when a member is unready only for a moment', async () => {
    const world = await created({}, { version: '3.6.18' });
    await world.changeSpec('acme', 'patch', { version: '3.5.37' });
    const [cluster] = world.members.rafts;
    await world.until(async () => {
      const down = (await versionsOf(world)).filter((each) => each === '3.5.37').length;
      return cluster!.downgradeTo !== undefined && down === 1;
    }, 90);
    const swapped = membersIn((await world.store.get('acme'))!, 'voting').find(
      ({ made }) => made?.version === '3.5.37',
    )!;
    world.members.setState(swapped.name, 'not-ready');
    await world.settle(5);
    expect(cluster!.downgradeTo).toBeDefined();
    world.members.setState(swapped.name, 'ready');
    expect(await settled(world, 1_800)).toEqual([]);
    expect(await versionsOf(world)).toEqual(['3.5.37', '3.5.37', '3.5.37']);
    expect(world.rules.violations).toEqual([]);
    const { items } = await world.store.listEvents('acme', { limit: 200 });
    expect(items.map(({ message }) => message).filter((text) => /: cancel/.test(text))).toEqual([]);
  });

  test('waits for the maintenance window', async () => {
    const maintenanceWindow = { days: ['thu' as const], start: '01:00', minutes: 60 };
    const world = await created({}, { version: '3.6.16', maintenanceWindow });
    const operationId = await world.changeSpec('acme', 'patch', { version: '3.6.18' });
    await world.settle(900);
    expect(await messageOf(world, operationId)).toContain('2026-01-01T01:00:00.000Z');
    expect(await settled(world, 3_600)).toEqual([]);
  });
});
