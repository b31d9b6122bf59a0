import { expect, test } from 'vitest';
import { record, started, told } from '../repair/world.ts';

const large = { dataBytes: 200 * 2 ** 20 };
const raftOf = (world) => world.members.rafts.at(-1);
const followersOf = (world) =>
  world.members.all().filter(({ disk }) => disk?.up && disk !== raftOf(world).leader);
const story = async (world) => (await told(world)).join('\n');

async function settled(options = large, spec = {}) {
  const world = await started(options, { volume: 'ebs', ...spec });
  await world.settle(900);
  return world;
}

async function expectNoHarm(world, member) {
  await world.settle(900);
  const tenant = await record(world);
  expect(member.wrongHash).toBe('given');
  expect([tenant.status.phase, tenant.members[member.task.memberName]?.state]).toEqual([
    'available',
    'voting',
  ]);
  expect(raftOf(world).corruptAlarms).toBe(0);
  const backups = await world.store.listBackups('acme');
  expect(backups.filter((backup) => backup.doubted ?? backup.doubtedChanges ?? backup.mismatch)).toEqual([]);
}

test.each([33, 200, 4_000])('one wrong hash after a crash does no harm at %i MiB', async (MiB) => {
  const world = await settled({ dataBytes: MiB * 2 ** 20 }, { quotaMiB: 8_192, storageGiB: 60 });
  const [member] = followersOf(world);
  member.wrongHash = 'next';
  world.members.crash(member);
  await expectNoHarm(world, member);
});

test('one wrong hash does no harm although the other members are copies', async () => {
  const world = await settled(large, { members: 1 });
  const [founder] = world.members.all();
  founder.wrongHash = 'next';
  await world.changeSpec('acme', 'scale', { members: 3 });
  await expectNoHarm(world, founder);
});

test('one wrong hash after a replacement leaves the backups of the lost member alone', async () => {
  const world = await settled();
  const [lost, member] = followersOf(world);
  member.wrongHash = 'next';
  world.ecs.end(lost.task, 'Host is gone');
  await expectNoHarm(world, member);
});

test('one wrong hash in a drill makes no backup suspect', async () => {
  const world = await started(large, { members: 1 });
  const [member] = world.members.all();
  member.wrongHash = 'next';
  await expectNoHarm(world, member);
  expect(await story(world)).toContain('has given two different hashes');
});

test('a wrong hash beside real damage costs only the damaged member', async () => {
  const world = await settled(large, { members: 5 });
  const [damaged, intact] = followersOf(world);
  intact.wrongHash = 'next';
  world.members.damage(damaged);
  raftOf(world).compareHashes();
  await world.settle(600);
  expect([damaged.disk.up, intact.disk.up, raftOf(world).corruptAlarm]).toEqual([false, true, false]);
});

test('a member that comes back damaged in a new container is compared, although no exit is known', async () => {
  const world = await settled();
  const [member] = followersOf(world);
  world.members.damage(member);
  void world.members.restartNanny(member);
  await world.settle(600);
  expect(await story(world)).toContain(`Other data is on ${member.task.memberName}`);
});
