import { expect, test } from 'vitest';
import type { NannyStatus } from '../../../../contracts/wire/admin.ts';
import { isHealthy, type World } from '../../../fakes/sim/world.ts';
import { record, started, told } from '../repair/world.ts';

const largeLease = { id: '694d7a1b2c3d4e5f', keys: 50_000 };
const intervention = /No quorum|[Qq]uorum is lost|replace|is leaving|restarted|out of service/;

function behind(status: NannyStatus, etcdCores = 0.3): NannyStatus {
  const window = (seconds: number) => ({
    read: { seconds, lateSeconds: seconds, meanMs: 2_000 },
    disk: { seconds, lateSeconds: 0, meanMs: 2 },
    processor: { seconds, lateSeconds: 0, meanMs: 2 },
    etcdCores,
    nannyCores: 0,
  });
  return {
    ...status,
    etcd: { ...status.etcd, state: 'not-ready' },
    readProblem: 'no answer',
    probes: { recent: window(10), minute: window(60) },
    ...(status.self && { self: { ...status.self, raftIndex: status.self.raftAppliedIndex + 900 } }),
  };
}

const unready = (status: NannyStatus): NannyStatus => ({
  ...status,
  etcd: { ...status.etcd, state: 'not-ready' },
});
const names = async (world: World) => Object.keys((await record(world)).members).sort();
const ready = async (world: World) =>
  (await record(world)).status.conditions.find(({ type }) => type === 'Ready');

async function show(world: World, seconds: number, alter: (status: NannyStatus) => NannyStatus) {
  world.members.alter = alter;
  for (const { memberName } of world.ecs.alive('acme')) await world.members.report(memberName);
  await world.settle(seconds);
}

async function followerOf(world: World): Promise<string> {
  const members = Object.values((await record(world)).members);
  return members.find((member) => member.state === 'voting' && !member.seen?.isLeader)!.name;
}

async function expectUntouched(world: World, before: string[]) {
  await show(world, 90, (status) => status);
  expect(await isHealthy(world, 'acme')).toBe(true);
  expect(await names(world)).toEqual(before);
  expect((await told(world)).filter((message) => intervention.test(message))).toEqual([]);
}

test.each([1, 3] as const)(
  'a stall of all %i members names the lease, and no lost quorum or replacement',
  async (members) => {
    const world = await started({}, { members });
    const before = await names(world);
    await show(world, 900, (status) => ({ ...behind(status), largeLease }));
    expect(await ready(world)).toMatchObject({
      status: 'False',
      reason: 'Stalled',
      message: expect.stringContaining('A lease has at least 50,000 keys (ID 694d7a1b2c3d4e5f)'),
    });
    await expectUntouched(world, before);
    expect((await record(world)).health).not.toHaveProperty('largeLease');
    expect((await record(world)).health).not.toHaveProperty('stalledAt');
  },
);

test('a stall is no lost quorum either if the nannies name no lease, as those of 0.8', async () => {
  const world = await started();
  const before = await names(world);
  await show(world, 900, (status) => behind(status));
  expect(await ready(world)).toMatchObject({ reason: 'Stalled' });
  await expectUntouched(world, before);
});

test('a member that misses requests for its status late in a stall is not restarted', async () => {
  const world = await started({}, { members: 1 });
  const before = await names(world);
  await show(world, 900, (status) => behind(status));
  await show(world, 10, ({ self: _self, view: _view, ...status }) => behind(status));
  expect(await ready(world)).toMatchObject({ reason: 'Stalled' });
  expect(world.members.all()[0]!.restarts).toBe(0);
  await expectUntouched(world, before);
});

test('the member that is the last to become ready after a long stall stays', async () => {
  const world = await started();
  const [before, last] = [await names(world), await followerOf(world)];
  await show(world, 900, (status) => behind(status));
  await show(world, 60, (status) => (status.memberName === last ? unready(status) : status));
  await show(world, 90, (status) => status);
  expect(await names(world)).toEqual(before);
});

test('a lease that only the slowest member cannot keep up with does not cost that member its place', async () => {
  const world = await started({}, { size: 'xlarge' });
  const [before, slowest] = [await names(world), await followerOf(world)];
  await show(world, 5, (status) => ({ ...status, largeLease }));
  await show(world, 900, (status) => ({
    ...(status.memberName === slowest ? behind(status) : status),
    largeLease,
  }));
  await expectUntouched(world, before);
});

test.each([
  ['without a large lease', {}, 0.3],
  ['and idle despite a large lease', { largeLease }, 0.01],
])('a single member that is behind %s is replaced', async (_what, lease, cores) => {
  const world = await started({}, { size: 'xlarge' });
  const stuck = await followerOf(world);
  await show(world, 900, (status) => ({
    ...(status.memberName === stuck ? behind(status, cores) : status),
    ...lease,
  }));
  expect(await names(world)).not.toContain(stuck);
});

test('members whose tasks stop during a stall are recovered', async () => {
  const world = await started();
  await show(world, 60, (status) => (status.incarnation === 1 ? { ...behind(status), largeLease } : status));
  for (const task of world.ecs.alive('acme').slice(0, 2)) world.ecs.end(task, 'Host is gone');
  await world.until(async () => (await record(world)).incarnation.number === 2, 600);
});
