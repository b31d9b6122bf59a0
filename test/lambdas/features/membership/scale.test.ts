import { describe, expect, test } from 'vitest';
import { memberTasks, problemsOf, type World, type WorldOptions } from '../../../fakes/sim/world.ts';
import { created, settled, stepsOf } from './support.ts';

const zonesOf = async (world: World): Promise<string[]> =>
  Object.values((await world.store.get('acme'))!.members).map((member) => member.zone);

describe('scale', () => {
  const counts = [1, 3, 5] as const;
  const pairs = counts.flatMap((from) => counts.map((to) => [from, to] as const));
  test.each(pairs.filter(([from, to]) => from !== to))(
    'brings a cluster from %i to %i members, spread over the zones',
    async (from, to) => {
      const world = await created({}, { members: from });
      await world.changeSpec('acme', 'scale', { members: to });
      expect(await settled(world)).toEqual([]);
      const tenant = (await world.store.get('acme'))!;
      expect(Object.keys(tenant.members)).toHaveLength(to);
      expect(new Set(await zonesOf(world)).size).toBe(Math.min(to, 3));
      expect(tenant.observedGeneration).toBe(2);
      expect(world.ecs.alive('acme')).toHaveLength(to);
    },
  );

  test('a different autoCompaction replaces every member, and the same value replaces none', async () => {
    const world = await created();
    const same = { mode: 'periodic' as const, retentionMinutes: 60 };
    await world.changeSpec('acme', 'resize', { autoCompaction: same });
    expect(await settled(world)).toEqual([]);
    expect(world.ecs.tasks.size).toBe(3);
    await world.changeSpec('acme', 'resize', {
      autoCompaction: { mode: 'revision', retentionRevisions: 500 },
    });
    expect(await settled(world)).toEqual([]);
    expect(world.ecs.tasks.size).toBe(6);
    const flags = Object.keys((await world.store.get('acme'))!.members).map(
      (name) => world.members.members.get(name)!.boot?.arguments,
    );
    expect(flags.every((each) => each?.includes('--auto-compaction-retention=500'))).toBe(true);
  });

  test('adding or removing DNS names replaces every member, and reordering them replaces none', async () => {
    const world = await created();
    const tasksAfter = async (dnsNames: string[]) => {
      await world.changeSpec('acme', 'resize', { dnsNames });
      expect(await settled(world)).toEqual([]);
      return world.ecs.tasks.size;
    };
    expect(await tasksAfter(['a.example.com', 'b.example.com'])).toBe(6);
    expect(await tasksAfter(['b.example.com', 'a.example.com'])).toBe(6);
    expect(await tasksAfter([])).toBe(9);
  });

  test('keeps the leader when a cluster shrinks to one', async () => {
    const world = await created({}, { members: 5 });
    const [cluster] = world.members.rafts;
    const leader = cluster!.leader!.etcdId;
    await world.changeSpec('acme', 'scale', { members: 1 });
    expect(await settled(world)).toEqual([]);
    expect(cluster!.leader!.etcdId).toBe(leader);
    expect([...cluster!.newest().keys()]).toEqual([leader]);
  });

  test('follows a new number of members while it runs: 3 → 5, then 1', async () => {
    const world = await created();
    const operationId = await world.changeSpec('acme', 'scale', { members: 5 });
    await world.until(async () => Object.keys((await world.store.get('acme'))!.members).length === 5, 60);
    const tenant = (await world.store.get('acme'))!;
    await world.store.save(
      {
        ...tenant,
        recordVersion: tenant.recordVersion + 1,
        generation: 3,
        spec: { ...tenant.spec, members: 1 },
      },
      tenant.recordVersion,
    );
    expect(await settled(world)).toEqual([]);
    const after = (await world.store.get('acme'))!;
    expect(Object.keys(after.members)).toHaveLength(1);
    expect(after.observedGeneration).toBe(3);
    expect((await world.store.getOperation('acme', operationId))?.state).toBe('succeeded');
  });

  const disturbances: [string, NonNullable<WorldOptions['messages']>][] = [
    ['doubled and late', { copies: 2, delayMs: (n) => (n * 3_137) % 9_000 }],
    // Losing every second message would not do: the sweep sends two a minute, and the same one of them would always be
    // lost. The first five arrive, because they belong to the creation, which is over before the spec is changed.
    ['lost one in two', { lost: (n) => n > 5 && Math.imul(n, 0x9e3779b1) < 0 }],
  ];
  test.each(disturbances)('ends with the same cluster with messages %s', async (_name, messages) => {
    const world = await created({ messages });
    await world.changeSpec('acme', 'scale', { members: 5 });
    expect(await settled(world, 1_200)).toEqual([]);
    expect(world.ecs.tasks.size).toBe(5);
  });

  test('retires a learner that is not in sync within ten minutes, and tries another task', async () => {
    const world = await created();
    world.members.times.sync = () => 3_600_000;
    await world.changeSpec('acme', 'scale', { members: 5 });
    await world.settle(500);
    const [stuck] = Object.values((await world.store.get('acme'))!.members).filter(
      (member) => member.state === 'learner',
    );
    world.members.times.sync = () => 700;
    expect(await settled(world, 900)).toEqual([]);
    expect(Object.keys((await world.store.get('acme'))!.members)).not.toContain(stuck!.name);
    // A drill may have run concurrently.
    expect(memberTasks(world)).toHaveLength(6);
  });

  test('starts another task when a new member dies before it votes', async () => {
    const world = await created();
    world.rules.onBoot = (task) => {
      world.rules.onBoot = () => undefined;
      world.ecs.end(task, 'Host is gone');
    };
    await world.changeSpec('acme', 'scale', { members: 5 });
    expect(await settled(world)).toEqual([]);
    expect(world.ecs.tasks.size).toBe(6);
    expect(world.members.rafts[0]!.newest().size).toBe(5);
  });

  test('continues after the repair if a member is lost meanwhile', async () => {
    const world = await created();
    const operationId = await world.changeSpec('acme', 'scale', { members: 5 });
    await world.settle(3);
    world.ecs.end(world.ecs.alive('acme')[1]!, 'Host is gone');
    expect(await settled(world, 1_200)).toEqual([]);
    const { items } = await world.store.listOperations('acme', { limit: 10 });
    expect(items.map((operation) => operation.kind)).toContain('remediate');
    expect((await world.store.getOperation('acme', operationId))?.state).toBe('succeeded');
    expect((await world.store.get('acme'))!.spec.members).toBe(5);
  });
});

describe('a surge replacement', () => {
  test('never leaves fewer voters than the spec says, and replaces the leader last', async () => {
    const world = await created();
    const [cluster] = world.members.rafts;
    const voters: number[] = [];
    const removed: { id: string; led: boolean }[] = [];
    let leader = cluster!.leader!.etcdId;
    world.members.onChange = (change, changed) => {
      voters.push([...changed.newest().values()].filter(({ isLearner }) => !isLearner).length);
      const [what, id] = change.split(' ');
      if (what === 'remove') removed.push({ id: id!, led: id === leader });
      leader = changed.leader!.etcdId;
    };
    const first = cluster!.leader!.etcdId;
    await world.changeSpec('acme', 'resize', { size: 'large' });
    expect(await settled(world)).toEqual([]);
    expect(Math.min(...voters)).toBe(3);
    expect(removed).toHaveLength(3);
    expect(removed[2]?.id).toBe(first);
    expect(removed.filter((each) => each.led)).toEqual([]);
    const members = Object.values((await world.store.get('acme'))!.members);
    expect(members.map((member) => member.made?.size)).toEqual(['large', 'large', 'large']);
    expect(new Set(members.map((member) => member.zone)).size).toBe(3);
  });

  test("drains a member's clients before it is removed", async () => {
    const world = await created();
    const before = Object.keys((await world.store.get('acme'))!.members);
    await world.changeSpec('acme', 'resize', { size: 'large' });
    expect(await settled(world)).toEqual([]);
    expect(world.members.drained.sort()).toEqual(before.sort());
    expect(world.rules.violations).toEqual([]);
  });

  test('does not drain clients from the old member of a cluster of one', async () => {
    const world = await created({}, { members: 1 });
    await world.changeSpec('acme', 'resize', { size: 'large' });
    expect(await settled(world)).toEqual([]);
    expect(world.members.drained).toEqual([]);
  });

  test('removes the DNS record first, then moves leadership, then removes the member', async () => {
    const world = await created({}, { members: 1 });
    const [name] = Object.keys((await world.store.get('acme'))!.members);
    await world.changeSpec(
      'acme',
      'replace',
      {},
      { membership: { replaceRequests: { [name!]: 'somebody asked' } } },
    );
    expect(await settled(world)).toEqual([]);
    const after = (await world.store.get('acme'))!;
    expect(Object.keys(after.members)).not.toContain(name);
    expect(after.membership?.replaceRequests).toBeUndefined();
    const steps = await stepsOf(world, 'replace');
    // etcd refuses to remove one of two members before the other one has been connected for 5 s.
    const removal = ['remove-member', 'remove-member'];
    const order = ['register-names', 'deregister-names', 'move-leadership', ...removal, 'stop-tasks'];
    expect(steps.filter((step) => order.includes(step))).toEqual(order);
  });

  test.each([
    ['quota', { quotaMiB: 4096 }],
    ['storage', { storageGiB: 50 }],
    ['largest request', { maxRequestKiB: 4096 }],
    ['number of operations', { maxTxnOps: 512 }],
    ['volume', { volume: 'ebs' as const }],
  ])('replaces the members for another %s', async (_name, spec) => {
    const world = await created();
    await world.changeSpec('acme', 'resize', spec);
    expect(await settled(world)).toEqual([]);
    const { members } = (await world.store.get('acme'))!;
    for (const member of Object.values(members)) expect(member.made).toMatchObject(spec);
    expect(world.ecs.tasks.size).toBe(6);
  });

  test('does not lower the quota while the data is too large for it, and continues when the data has shrunk', async () => {
    const world = await created();
    let dbSizeInUse = 30 * 2 ** 20;
    world.members.alter = (status) => ({
      ...status,
      ...(status.self && { self: { ...status.self, dbSizeInUse } }),
    });
    const operationId = await world.changeSpec('acme', 'resize', { quotaMiB: 16 });
    await world.settle(180);
    expect(world.ecs.tasks.size).toBe(3);
    expect((await world.store.getOperation('acme', operationId))?.message).toContain('30 MiB of data');
    dbSizeInUse = 2 ** 20;
    expect(await settled(world)).toEqual([]);
    expect(world.ecs.tasks.size).toBe(6);
  });

  test('repairs NOSPACE in the middle of the operation, and then finishes it', async () => {
    const world = await created();
    await world.changeSpec('acme', 'resize', { size: 'medium' });
    const tenant = async () => (await world.store.get('acme'))!;
    await world.until(async () => Object.keys((await tenant()).members).length === 4, 60);
    const [cluster] = world.members.rafts;
    cluster!.nospace = true;
    await world.members.report(world.ecs.alive('acme')[0]!.memberName);
    await world.until(async () => !cluster!.nospace, 120);
    expect([cluster!.nospace, (await tenant()).operation?.kind]).toEqual([false, 'resize']);
    expect(await settled(world)).toEqual([]);
  });

  test('waits for the maintenance window and says when it opens; scaling does not wait', async () => {
    // The world begins on a Thursday at midnight, UTC.
    const maintenanceWindow = { days: ['thu' as const], start: '01:00', minutes: 60 };
    const world = await created({}, { maintenanceWindow });
    const operationId = await world.changeSpec('acme', 'resize', { size: 'large' });
    await world.settle(1_800);
    const waiting = await world.store.getOperation('acme', operationId);
    expect(waiting?.message).toBe('the maintenance window opens at 2026-01-01T01:00:00.000Z');
    const tenant = (await world.store.get('acme'))!;
    expect(Object.values(tenant.members).map(({ made }) => made?.size)).toEqual(['small', 'small', 'small']);
    expect(tenant.status.phase).toBe('available');
    expect(await settled(world, 3_600)).toEqual([]);
    await world.changeSpec('acme', 'scale', { members: 1 });
    expect(await settled(world, 600)).toEqual([]);
  });

  test('waits while automation is paused, and continues afterwards', async () => {
    const world = await created();
    const paused = { since: world.clock.now().toISOString(), by: 'admin', reason: 'looking at something' };
    const operationId = await world.changeSpec('acme', 'resize', { size: 'large' }, { paused });
    await world.settle(600);
    expect(world.ecs.tasks.size).toBe(3);
    expect((await world.store.getOperation('acme', operationId))?.message).toContain('looking at something');
    const { paused: _paused, ...tenant } = (await world.store.get('acme'))!;
    await world.store.save({ ...tenant, recordVersion: tenant.recordVersion + 1 }, tenant.recordVersion);
    await world.dispatcher.enqueue('acme', 'scale');
    expect(await settled(world)).toEqual([]);
    expect(await problemsOf(world, 'acme')).toEqual([]);
  });
});
