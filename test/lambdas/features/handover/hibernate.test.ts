import { describe, expect, test } from 'vitest';
import { problemsOf } from '../../../fakes/sim/world.ts';
import { ask, asleep, change, healed, problems, record, started } from '../restore/world.ts';

describe('hibernation', () => {
  test('saves all data and stops all tasks; the DNS name stays, and the sweep changes nothing', async () => {
    const world = await started();
    world.members.reach(4_711);
    const operationId = await ask(world, 'hibernate');
    expect(await world.until(asleep(world), 120)).toBe(true);
    const tenant = await record(world);
    expect(tenant.status).toMatchObject({ phase: 'hibernated', source: { revision: 4_711 } });
    expect(tenant.members).toEqual({});
    expect(world.ecs.alive('acme')).toEqual([]);
    expect([...world.names.services.values()].map((service) => service.instances.size)).toEqual([0]);
    expect((await world.store.listBackups('acme'))[0]).toMatchObject({
      reason: 'hibernate',
      revision: 4_711,
    });
    expect(await world.store.getOperation('acme', operationId)).toMatchObject({ state: 'succeeded' });
    const tasks = world.ecs.tasks.size;
    await world.settle(3_600);
    expect(world.ecs.tasks.size).toBe(tasks);
    expect(await record(world)).toMatchObject({ status: { phase: 'hibernated' } });
    expect((await record(world)).health?.unhealthySince).toBeUndefined();
    expect(world.errors).toEqual([]);
    expect(world.rules.violations).toEqual([]);
  });

  test('wakes up with the same data and name, and with the spec of that time', async () => {
    const world = await started();
    await ask(world, 'hibernate');
    await world.until(asleep(world), 120);
    const { serviceId } = (await record(world)).dns!;
    await change(world, (tenant) => ({
      ...tenant,
      generation: tenant.generation + 1,
      spec: { ...tenant.spec, members: 1 },
    }));
    await ask(world, 'wake');
    expect(await world.until(healed(world), 120)).toBe(true);
    const tenant = await record(world);
    expect(tenant.dns?.serviceId).toBe(serviceId);
    expect(Object.keys(tenant.members)).toHaveLength(1);
    expect(tenant.incarnation).toMatchObject({ state: 'formed', number: 2 });
    expect(tenant.observedGeneration).toBe(tenant.generation);
    expect(await problemsOf(world, 'acme')).toEqual([]);
  });

  test('a new CA that is requested during hibernation is the only CA when the tenant wakes up', async () => {
    const world = await started();
    await ask(world, 'hibernate');
    await world.until(asleep(world), 120);
    const tasks = world.ecs.tasks.size;
    const { pki } = await record(world);
    const since = world.clock.now().toISOString();
    const rollover = { phase: 'wanted' as const, since, reason: 'leaked', immediately: true };
    // Its spec has changed meanwhile: that leaves nothing to publish.
    await world.changeSpec('acme', 'rotate-ca', {}, { pki: { ...pki!, rollover } });
    const done = async () => (await record(world)).operation === undefined;
    expect(await world.until(done, 60)).toBe(true);
    const changed = await record(world);
    expect([changed.status.phase, changed.pki?.rollover, world.ecs.tasks.size]).toEqual([
      'hibernated',
      undefined,
      tasks,
    ]);
    expect(changed.pki?.caKey).not.toBe(pki?.caKey);
    expect(changed.pki?.caBundle).not.toContain(pki!.caBundle.trim());
    await ask(world, 'wake');
    expect(await world.until(healed(world), 120)).toBe(true);
    expect(await problemsOf(world, 'acme')).toEqual([]);
    expect(world.errors).toEqual([]);
  });

  test('certificates that are revoked during hibernation are refused from the first connection on', async () => {
    const world = await started();
    await ask(world, 'hibernate');
    await world.until(asleep(world), 120);
    const { pki } = await record(world);
    const until = new Date(world.clock.now().getTime() + 86_400_000).toISOString();
    const withdrawn = { number: 1, since: until, certificates: { '5f': until } };
    const operationId = await world.changeSpec(
      'acme',
      'withdraw',
      {},
      { pki: { ...pki!, revoked: withdrawn } },
    );
    expect(await world.until(async () => (await record(world)).operation === undefined, 60)).toBe(true);
    expect(await world.store.getOperation('acme', operationId)).toMatchObject({
      state: 'succeeded',
      message: expect.stringContaining('when it wakes up'),
    });
    await ask(world, 'wake');
    expect(await world.until(healed(world), 120)).toBe(true);
    const members = world.ecs.alive('acme').map(({ memberName }) => world.members.members.get(memberName)!);
    expect(members.map(({ certificates }) => certificates!.refusedAtStart)).toEqual(Array(3).fill(['5f']));
  });

  test('the last member is never stopped before it is saved', async () => {
    const world = await started();
    let savedBefore = true;
    world.members.times.snapshot = () => 3_000;
    world.ecs.onStopped = ((told) => (task) => {
      if (world.ecs.alive('acme').length === 0) savedBefore &&= world.members.bucket.keys().length > 0;
      told(task);
    })(world.ecs.onStopped);
    await ask(world, 'hibernate');
    await world.until(asleep(world), 120);
    expect(savedBefore).toBe(true);
  });

  test('no member is stopped before a full snapshot has shown that S3 works', async () => {
    const world = await started();
    world.members.bucket.down = true;
    const operationId = await ask(world, 'hibernate');
    await world.settle(300);
    expect(world.ecs.alive('acme').map((task) => task.desiredStatus)).toEqual(Array(3).fill('RUNNING'));
    expect(world.names.serviceOf('acme')?.instances.size).toBe(3);
    world.members.bucket.down = false;
    expect(await world.until(asleep(world), 900)).toBe(true);
    expect(await world.store.getOperation('acme', operationId)).toMatchObject({ state: 'succeeded' });
  });

  test('a tenant can be deleted while it is hibernated', async () => {
    const world = await started();
    await ask(world, 'hibernate');
    await world.until(asleep(world), 120);
    await world.deleteTenant('acme');
    expect(await world.until(async () => (await world.store.get('acme')) === undefined, 120)).toBe(true);
    expect(await problems(world)).toEqual(['there is no record']);
  });
});
