import { expect, test } from 'vitest';
import { isIndependent } from '../../../../lambdas/features/consistency/lineage.ts';
import { trustMember } from '../../../../lambdas/features/consistency/routes.ts';
import type { World } from '../../../fakes/sim/world.ts';
import { ownerApi } from '../../../simulation/owner-api.ts';
import { problems, record, started, told } from '../restore/world.ts';

const raftOf = (world: World) => world.members.rafts.at(-1)!;
const running = (world: World) => world.members.all().filter(({ disk }) => disk?.up);
const leaderOf = (world: World) => running(world).find(({ disk }) => disk === raftOf(world).leader)!;
const followerOf = (world: World) => running(world).find((member) => member !== leaderOf(world))!;
const damages = (world: World) => running(world).map(({ disk }) => disk!.damage);
const story = async (world: World) => (await told(world)).join('\n');
const trust = (world: World, member: string) => {
  const api = { ...world, tenantId: 'acme', bucket: world.members.bucket, complain: expect.fail };
  return ownerApi({ ...api, control: world.control })(trustMember, { params: { member } });
};

/** The leader is damaged, and a follower is replaced by a copy of it. @returns the intact member */
async function tied(world: World): Promise<string> {
  const [leader, lost] = [leaderOf(world), followerOf(world)];
  const intact = running(world).find((member) => member !== leader && member !== lost)!;
  world.members.damage(leader);
  world.ecs.end(lost.task, 'Host is gone');
  await world.settle(120);
  return intact.task.memberName;
}

test('two independent members outvote a damaged leader, whose disk is kept', async () => {
  const world = await started({}, { volume: 'ebs' });
  const leader = leaderOf(world);
  world.members.damage(leader);
  raftOf(world).compareHashes();
  await world.settle(300);
  expect(await problems(world)).toEqual([]);
  expect(damages(world)).toEqual([0, 0, 0]);
  expect(await story(world)).toMatch(/Alarms disarmed[\s\S]*was added as a learner/);
  expect(world.volumes.exists(leader.task)).toBe(true);
  expect((await record(world)).disks?.kept).toHaveProperty(leader.task.memberName);
});

test('a new member counts once it has been compared with the others', async () => {
  const world = await started();
  world.ecs.end(followerOf(world).task, 'Host is gone');
  await world.settle(60);
  const tenant = await record(world);
  expect(Object.keys(tenant.members).map((name) => isIndependent(tenant, name))).toEqual([true, true, true]);
});

test('a copy does not outvote an intact member: nothing is removed until an operator has chosen', async () => {
  const world = await started();
  expect(await trust(world, leaderOf(world).task.memberName)).toBeUndefined();
  const intact = await tied(world);
  expect(damages(world).toSorted()).toEqual([0, 1, 1]);
  const { status, remediation } = await record(world);
  expect(status.phase).toBe('degraded');
  const { message } = (await world.store.getOperation('acme', remediation!.operationId))!;
  expect(message).toMatch(/no majority agrees.*nanny trust acme/);
  expect((await told(world)).filter((line) => line.includes('no majority agrees'))).toHaveLength(1);
  expect(world.blockedAt.at(-1)).toBeGreaterThan(world.clock.now().getTime() - 60_000);

  expect(await trust(world, 'm99999999')).toBeUndefined();
  expect(await trust(world, intact)).toMatchObject({ status: 202 });
  await world.settle(300);
  expect(await problems(world)).toEqual([]);
  expect(damages(world)).toEqual([0, 0, 0]);
});

test('a verified backup from before the damage decides a tie', async () => {
  const world = await started();
  expect(await world.until(async () => (await record(world)).backups?.proof !== undefined, 7_200)).toBe(true);
  await world.settle(60);
  await tied(world);
  await world.settle(300);
  expect(await story(world)).toMatch(/is kept: the verified backup \w+ has the same data/);
  expect(await problems(world)).toEqual([]);
  expect(damages(world)).toEqual([0, 0, 0]);
});

test('the copies that are left do not confirm each other when the intact member is lost', async () => {
  const world = await started();
  const intact = await tied(world);
  world.ecs.end(world.members.members.get(intact)!.task, 'Host is gone');
  await world.settle(600);
  expect((await record(world)).status).toMatchObject({
    phase: 'degraded',
    reason: expect.stringContaining('differs'),
  });
});

test('an intact member that refuses to start beside a damaged leader is not replaced by a copy of it', async () => {
  const world = await started();
  world.members.damage(leaderOf(world));
  world.members.crash(followerOf(world));
  await world.settle(300);
  expect(damages(world).toSorted()).toEqual([0, 1]);
  expect(await story(world)).not.toContain('added as a learner');
});
