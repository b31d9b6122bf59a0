import { describe, expect, test } from 'vitest';
import { UnhealthyClusterError } from '../../../../contracts/lib/errors.ts';
import type { NannyStatus } from '../../../../contracts/wire/admin.ts';
import {
  noteRetirements,
  retirementsIn,
} from '../../../../lambdas/features/3-maintenance/repair/sweep/retirement.ts';
import { simCell } from '../../../fakes/sim/cell.ts';
import { problemsOf, type World } from '../../../fakes/sim/world.ts';
import { healed, kill, record, started } from './world.ts';

const MiB = 1024 * 1024;
const noted = (world: World) => world.members.maintenance.map((line) => line.replace(/ m\w{8}/, ''));

describe('a full database', () => {
  test.each([0, 12])(
    'with NOSPACE is compacted and defragmented, the leader last, and the alarm is disarmed, even if each step takes %i more calls',
    async (stillRunning) => {
      const world = await started({}, { quotaMiB: 100 });
      world.members.long.times = stillRunning;
      let alarm = true;
      world.members.alter = (status): NannyStatus => {
        if (status.self === undefined) return status;
        const done = world.members.maintenance.some((line) =>
          line.startsWith(`defragment of ${status.memberName}`),
        );
        if (world.members.maintenance.some((line) => line.startsWith('disarm'))) alarm = false;
        const dbSize = (done ? 20 : 100) * MiB;
        const self = { ...status.self, dbSize, dbSizeInUse: 20 * MiB, revision: 5_000 };
        const alarms = alarm ? [{ etcdId: self.etcdId, alarm: 'NOSPACE' as const }] : [];
        return { ...status, self, alarms };
      };
      await world.look('acme', 'sweep');
      await world.until(async () => (await record(world)).remediation === undefined, 120);
      expect(noted(world)).toEqual([
        'compact 4000 of',
        'defragment of',
        'defragment of',
        'defragment of',
        'disarm of',
      ]);
      expect(world.members.maintenance.filter((line) => line.includes('(leader)'))).toEqual([]);
      await world.until(healed(world), 120);
      expect(await problemsOf(world, 'acme')).toEqual([]);
    },
  );

  test('that is still full after a first compaction loses its whole history before the quota is raised', async () => {
    const world = await started({}, { quotaMiB: 100 });
    // Space that compaction frees counts as free only after the next write, which NOSPACE refuses, so the size in use
    // stays high.
    const sizes = new Map<string, number>();
    let least = 95;
    world.members.alter = (status): NannyStatus => {
      if (status.self === undefined) return status;
      const size = sizes.get(status.memberName) ?? 100;
      const self = { ...status.self, dbSize: size * MiB, dbSizeInUse: size * MiB, revision: 5_000 };
      const off = world.members.maintenance.some((line) => line.startsWith('disarm'));
      const alarms = off ? [] : [{ etcdId: self.etcdId, alarm: 'NOSPACE' as const }];
      return { ...status, self, alarms };
    };
    const { maintenance } = world.members;
    const push = maintenance.push.bind(maintenance);
    maintenance.push = (line) => {
      if (line.startsWith('compact 5000')) least = 30;
      const [, name] = /^defragment of (\w+)/.exec(line) ?? [];
      if (name !== undefined) sizes.set(name, least);
      return push(line);
    };
    await world.look('acme', 'sweep');
    await world.until(async () => (await record(world)).remediation === undefined, 120);
    expect(noted(world)).toEqual([
      'compact 4000 of',
      ...Array(3).fill('defragment of'),
      'compact 5000 of',
      ...Array(3).fill('defragment of'),
      'disarm of',
    ]);
    expect((await record(world)).spec.quotaMiB).toBe(100);
  });

  test('gets a quota up to its ceiling, and the record keeps the quota that was requested', async () => {
    const world = await started({}, { quotaMiB: 100, autoQuotaMiB: 120 });
    world.members.alter = (status): NannyStatus =>
      status.self === undefined
        ? status
        : { ...status, self: { ...status.self, dbSize: 95 * MiB, dbSizeInUse: 95 * MiB, revision: 5_000 } };
    await world.look('acme', 'sweep');
    await world.until(async () => (await record(world)).spec.quotaMiB > 100, 120);
    expect((await record(world)).adjustments).toEqual({
      quotaMiB: { requested: 100, value: 120, cause: 'repair' },
    });
  });

  test('is defragmented at one member only, if that frees no space', async () => {
    const world = await started({}, { quotaMiB: 100 });
    world.members.reach(5_000);
    world.members.alter = (status): NannyStatus =>
      status.self === undefined
        ? status
        : { ...status, self: { ...status.self, dbSize: 95 * MiB, dbSizeInUse: 95 * MiB } };
    await world.look('acme', 'sweep');
    await world.until(async () => (await record(world)).spec.quotaMiB > 100, 60);
    expect(noted(world)).toEqual(['compact 4000 of', 'defragment of', 'compact 5000 of', 'defragment of']);
  });

  test('whose data needs the space gets the largest quota that its disk can hold', async () => {
    const world = await started({}, { quotaMiB: 100 });
    world.members.alter = (status): NannyStatus =>
      status.self === undefined
        ? status
        : { ...status, self: { ...status.self, dbSize: 95 * MiB, dbSizeInUse: 95 * MiB, revision: 5_000 } };
    await world.look('acme', 'sweep');
    await world.until(async () => (await record(world)).spec.quotaMiB > 100, 60);
    expect((await record(world)).spec.quotaMiB).toBe(136);
    await world.until(healed(world), 300);
    expect(await problemsOf(world, 'acme')).toEqual([]);
    const made = Object.values((await record(world)).members).map((member) => member.made?.quotaMiB);
    expect(made).toEqual([136, 136, 136]);
  });
});

test('CORRUPT: the member whose hash differs from the majority is replaced, and then the alarm is disarmed', async () => {
  const world = await started();
  const odd = world.ecs.alive('acme')[2]!;
  world.members.hashOf = (name) => (name === odd.memberName ? 666 : 1);
  world.members.alter = (status): NannyStatus => {
    const off = world.members.maintenance.some((line) => line.startsWith('disarm'));
    if (off || status.self === undefined) return status;
    return {
      ...status,
      etcd: { ...status.etcd, state: status.etcd.state === 'ready' ? 'not-ready' : status.etcd.state },
      alarms: [{ etcdId: '0', alarm: 'CORRUPT' }],
    };
  };
  await world.look('acme', 'sweep');
  await world.until(healed(world), 120);
  expect(await problemsOf(world, 'acme')).toEqual([]);
  expect(Object.keys((await record(world)).members)).not.toContain(odd.memberName);
  expect(noted(world)).toEqual(['disarm of']);
});

test('CORRUPT without a majority of equal hashes: nothing is repaired, and the operation says so', async () => {
  const world = await started();
  const names = Object.keys((await record(world)).members);
  world.members.hashOf = (name) => names.indexOf(name);
  world.members.alter = (status) => ({ ...status, alarms: [{ etcdId: '0', alarm: 'CORRUPT' }] });
  await world.look('acme', 'sweep');
  await world.settle(600);
  expect(world.ecs.tasks.size).toBe(3);
  expect(world.members.maintenance).toEqual([]);
  const { items } = await world.store.listOperations('acme', { limit: 1 });
  expect(items[0]?.message).toContain('no majority agrees');
});

test('a task that no member owns is stopped after ten minutes', async () => {
  const world = await started();
  const cell = { id: 'cell-1' } as never;
  const { taskArn } = await world.ecs.launch({
    cell,
    tenantId: 'acme',
    memberName: 'mzzzzzzzz',
    zone: 'us-east-1a',
    size: 'small',
    storageGiB: 21,
    volume: 'ephemeral',
  });
  world.ecs.onRunning = () => undefined;
  await world.settle(590);
  expect(world.ecs.tasks.get(taskArn)!.lastStatus).toBe('RUNNING');
  await world.until(healed(world), 3_000);
  expect(world.ecs.tasks.get(taskArn)!.stoppedReason).toContain('no member owns this task');
  expect(await problemsOf(world, 'acme')).toEqual([]);
});

test('a task that AWS is going to retire is replaced by surge long before', async () => {
  const world = await started();
  const [task] = world.ecs.alive('acme');
  const notice = {
    'detail-type': 'AWS Health Event',
    detail: {
      service: 'ECS',
      eventTypeCode: 'AWS_ECS_TASK_PATCHING_RETIREMENT',
      startTime: 'Thu, 1 Jan 2026 06:00:00 GMT',
      affectedEntities: [{ entityValue: task!.taskArn }],
    },
  };
  const found = retirementsIn({
    Records: [{ body: JSON.stringify(notice) }, { body: '{"tenantId":"acme"}' }],
  });
  expect(found).toEqual([{ taskArns: [task!.taskArn], date: 'Thu, 1 Jan 2026 06:00:00 GMT' }]);
  // Other documents of AWS have the tasks in `resources`.
  const { affectedEntities: _, ...detail } = notice.detail;
  const other = { ...notice, resources: [task!.taskArn, 'main|service'], detail };
  expect(retirementsIn({ Records: [{ body: JSON.stringify(other) }] })).toEqual(found);
  const deps = {
    cell: simCell,
    store: world.store,
    runtime: world.ecs,
    volumes: world.volumes,
    nannies: world.members,
    dispatcher: world.dispatcher,
    clock: world.clock,
    ids: world.ids,
    log: { info: () => undefined, warn: () => undefined, error: () => undefined },
  };
  // ECS refuses a question about a task of another cluster, so it is not asked.
  const elsewhere = { taskArns: ['arn:aws:ecs:us-east-1:1:task/other/1'], date: undefined };
  const describe = () => Promise.reject(new Error('Identifier is for cluster other.'));
  expect(await noteRetirements({ ...deps, runtime: { ...world.ecs, describe } as never }, [elsewhere])).toBe(
    0,
  );
  expect(await noteRetirements(deps, found)).toBe(1);
  expect(await noteRetirements(deps, found)).toBe(0);
  expect(await world.until(() => task!.lastStatus === 'STOPPED', 5 * 3_600)).toBe(true);
  await world.until(healed(world), 120);
  expect(await problemsOf(world, 'acme')).toEqual([]);
  expect(Object.keys((await record(world)).members)).not.toContain(task!.memberName);
});

test('a member is replaced although the leader takes a connected peer for inactive', async () => {
  const world = await started();
  kill(world, 1);
  for (const method of ['addLearner', 'removeMember'] as const) {
    const call = world.members[method].bind(world.members);
    Object.assign(world.members, {
      async [method](...args: Parameters<typeof call>) {
        const { self } = await world.members.status(args[0]);
        if (self?.leader === self?.etcdId) throw new UnhealthyClusterError('unhealthy cluster');
        return call(...args);
      },
    });
  }
  expect(await world.until(async () => (await record(world)).remediation !== undefined)).toBe(true);
  expect(await world.until(healed(world))).toBe(true);
  expect(await problemsOf(world, 'acme')).toEqual([]);
});
