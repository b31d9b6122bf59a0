import { describe, expect, test } from 'vitest';
import { trustMember } from '../../../../lambdas/features/1-cluster/consistency/routes.ts';
import { requireCopies } from '../../../../lambdas/features/5-oversight/insights/routes/member-copies.ts';
import { disputeOf } from '../../../../lambdas/model/record/consistency.ts';
import type { SimMember } from '../../../fakes/sim/sim-member.ts';
import type { World } from '../../../fakes/sim/world.ts';
import { ownerApi } from '../../../simulation/owner-api.ts';
import { agree, failing, openQuestion } from '../repair/world.ts';
import { change, problems, record, restore, started, told } from '../restore/world.ts';

const raftOf = (world: World) => world.members.rafts.at(-1)!;
const running = (world: World) => world.members.all().filter(({ disk }) => disk?.up);
const leaderOf = (world: World) => running(world).find(({ disk }) => disk === raftOf(world).leader)!;
const followersOf = (world: World) => running(world).filter((member) => member !== leaderOf(world));
const nameOf = ({ task }: SimMember) => task.memberName;
/** The members that would answer a serializable read. */
const readable = (world: World) => running(world).filter(({ disk }) => disk!.answers && !disk!.gated);
const inDns = (world: World) => [...world.names.serviceOf('acme')!.instances.keys()];
const isRead = (world: World) => () => readable(world).length > 0;

function trust(world: World, member: SimMember) {
  const api = { ...world, tenantId: 'acme', bucket: world.members.bucket, complain: expect.fail };
  return ownerApi({ ...api, control: world.control })(trustMember, { params: { member: nameOf(member) } });
}

const pause = (world: World) =>
  change(world, (tenant) => ({
    ...tenant,
    paused: { since: world.clock.now().toISOString(), by: 'owner', reason: 'test' },
  }));

/** Two members are damaged in different ways, so no two agree. @returns the intact member */
async function tear(world: World): Promise<SimMember> {
  const intact = leaderOf(world);
  for (const member of followersOf(world)) world.members.damage(member);
  raftOf(world).compareHashes();
  expect(await world.until(async () => disputeOf(await record(world)) !== undefined, 300)).toBe(true);
  await world.settle(30);
  expect([readable(world).map(nameOf), inDns(world)]).toEqual([[], []]);
  return intact;
}

async function torn(prepare: (world: World) => unknown = () => {}) {
  const world = await started({}, { volume: 'ebs' });
  await prepare(world);
  return { world, intact: await tear(world) };
}

async function expectIntactService(world: World): Promise<void> {
  await world.settle(400);
  expect(await problems(world)).toEqual([]);
  expect(readable(world).map(({ disk }) => disk!.damage)).toEqual([0, 0, 0]);
  expect(inDns(world)).toHaveLength(3);
}

describe('without a verdict', () => {
  test('members refuse clients for hours, and the trusted one serves again', async () => {
    const { world, intact } = await torn();
    expect(await world.until(isRead(world), 3_900)).toBe(false);
    const ready = (await record(world)).status.conditions.find(({ type }) => type === 'Ready');
    expect(ready?.message).toContain('they refuse clients until it is known which copy is right');

    await trust(world, intact);
    const isDamageRead = () => readable(world).some(({ disk }) => disk!.damage);
    expect(await world.until(isDamageRead, 60)).toBe(false);
    await expectIntactService(world);
  });

  test('the quarantine needs no control plane to last', async () => {
    const { world } = await torn();
    failing(world.members, 'status', 'quarantine', 'setService');
    expect(await world.until(isRead(world), 3_900)).toBe(false);
  });

  test('a pause neither prevents the quarantine nor keeps a trusted member in it', async () => {
    const { world, intact } = await torn(pause);
    expect(requireCopies(await record(world))).toHaveLength(3);
    await trust(world, intact);
    await world.settle(60);
    expect([readable(world).map(nameOf), inDns(world)]).toEqual([[nameOf(intact)], [nameOf(intact)]]);
    expect(running(world)).toHaveLength(3);
  });

  test('each member saves a snapshot for the operator, which is no backup', async () => {
    const { world } = await torn();
    const copies = requireCopies(await record(world));
    const damages = copies.map(({ member, key }) => [member, world.members.bucket.at(key)!.snapshot.damage]);
    expect(damages.sort()).toEqual(
      running(world)
        .map((member) => [nameOf(member), member.disk!.damage])
        .sort(),
    );
    const backups = (await world.store.listBackups('acme')).map(({ key }) => key);
    expect(copies.filter(({ key }) => backups.includes(key))).toEqual([]);
  });

  test('the operator is asked although the snapshots cannot be saved', async () => {
    const { world } = await torn((world) => failing(world.members, 'snapshot'));
    expect((await told(world)).join('\n')).toContain('nanny trust acme');
    const tenant = await record(world);
    expect(() => requireCopies(tenant)).toThrow('The last upload failed: Service Unavailable');
  });

  test('a restore ends the quarantine', async () => {
    const world = await started();
    await tear(world);
    await restore(world);
    await expectIntactService(world);
  });

  test('a cluster that a recovery builds from the disputed data never serves it', async () => {
    const { world } = await torn();
    for (const { task } of followersOf(world)) world.ecs.end(task, 'Host is gone');
    expect(await world.until(async () => (await openQuestion(world)) !== undefined, 900)).toBe(true);
    await agree(world);
    expect(await world.until(isRead(world), 600)).toBe(false);
    expect([(await record(world)).incarnation.number, inDns(world)]).toEqual([2, []]);
  });
});

test('with a verdict, only the other members refuse clients, even if they cannot be removed', async () => {
  const world = await started();
  const damaged = followersOf(world)[0]!;
  failing(world.members, 'removeMember', 'drain');
  world.members.damage(damaged);
  raftOf(world).compareHashes();
  expect(await world.until(() => readable(world).filter((each) => each !== damaged).length < 2, 300)).toBe(
    false,
  );
  expect(readable(world).map(nameOf)).not.toContain(nameOf(damaged));
  expect(inDns(world)).not.toContain(nameOf(damaged));
});

test.each([
  ['an alarm CORRUPT', (world: World) => raftOf(world).raiseCorrupt(leaderOf(world).disk!)],
  [
    'a wrong hash',
    (world: World) => {
      leaderOf(world).wrongHash = 'next';
      world.ecs.end(followersOf(world)[0]!.task, 'Host is gone');
    },
  ],
])('%s that no comparison confirms sends no client away', async (_what, happen) => {
  const world = await started();
  happen(world);
  expect(await world.until(() => running(world).some(({ disk }) => disk!.gated), 300)).toBe(false);
  expect((await told(world)).join('\n')).toMatch(/CORRUPT|the data of the members differs/);
  await expectIntactService(world);
});

describe('a recovery from a survivor whose alarm CORRUPT the control plane has not seen', () => {
  async function recovered() {
    const world = await started();
    const [survivor, others] = [leaderOf(world), followersOf(world)];
    world.members.damage(survivor);
    raftOf(world).compareHashes();
    for (const { task } of others) world.ecs.end(task, 'Host is gone');
    // An etcd that starts without a quorum reports no alarms.
    world.members.crash(survivor);
    const isAskedOrRecovered = async () =>
      (await openQuestion(world)) !== undefined || world.members.rafts.length > 1;
    expect(await world.until(isAskedOrRecovered, 900)).toBe(true);
    if (await openQuestion(world)) await agree(world);
    return world;
  }

  test('serves no read', async () => {
    const world = await recovered();
    expect(await world.until(isRead(world), 600)).toBe(false);
    expect([(await record(world)).incarnation.number, inDns(world)]).toEqual([2, []]);
  });
});
