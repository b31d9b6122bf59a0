import { describe, expect, test } from 'vitest';
import { isIndependent } from '../../../../lambdas/features/1-cluster/consistency/lineage.ts';
import { trustMember } from '../../../../lambdas/features/1-cluster/consistency/routes.ts';
import { ofTenant } from '../../../../lambdas/features/2-records/backup/plan/of-tenant.ts';
import { readCatalogue } from '../../../../lambdas/features/2-records/backup/steps/catalogue.ts';
import type { World } from '../../../fakes/sim/world.ts';
import { ownerApi } from '../../../simulation/owner-api.ts';
import { agree, openQuestion } from '../repair/world.ts';
import { backedUp, change, problems, record, restore, started, told } from '../restore/world.ts';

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
  const { at, figures } = world.figures.at(-1)!;
  expect(at).toBeGreaterThan(world.clock.now().getTime() - 60_000);
  expect(figures).toMatchObject({ WriteMargin: -1 });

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

const readyOf = async (world: World) =>
  (await record(world)).status.conditions.find(({ type }) => type === 'Ready');
const nameOf = ({ task }) => task.memberName;

async function expectIntact(world: World, incarnation: number): Promise<void> {
  await world.settle(400);
  expect(await problems(world)).toEqual([]);
  expect(damages(world)).toEqual([0, 0, 0]);
  expect((await record(world)).incarnation.number).toBe(incarnation);
}

test.each([
  ['leader', leaderOf],
  ['follower', followerOf],
])(
  'an intact member that refuses to start helps to evict a damaged %s, and writes continue',
  async (_role, choose) => {
    const world = await started();
    const damaged = choose(world);
    const intact = running(world).find((member) => member !== damaged && member !== leaderOf(world));
    world.members.damage(damaged);
    world.members.crash(intact);
    const isDown = () => raftOf(world).corruptAlarm || raftOf(world).leader === undefined;
    expect(await world.until(isDown, 400)).toBe(false);
    expect(running(world)).not.toContain(damaged);
    await expectIntact(world, 1);
  },
);

test('a member that has received data since it went away does not vote when it refuses to start', async () => {
  const world = await started();
  const [leader, copy] = [leaderOf(world), followerOf(world)];
  world.members.reach(700);
  await change(world, (tenant) => {
    const [at, name] = [world.clock.now().toISOString(), nameOf(copy)];
    const away = { awayAt: { [name]: at }, awayRevision: { [name]: 100 } };
    const agreed = { incarnation: 1, at, members: Object.keys(tenant.members), ...away };
    return { ...tenant, consistency: { agreed, retryAt: '2100-01-01T00:00:00.000Z' } };
  });
  world.members.damage(leader);
  copy.disk.damage = leader.disk.damage;
  world.members.crash(copy);
  await world.settle(400);
  expect(damages(world).toSorted()).toEqual([0, 1]);
  expect(raftOf(world).corruptAlarm).toBe(true);
  expect(await trust(world, nameOf(copy))).toBeUndefined();
});

test('without a verdict, the cluster takes no writes and is not Ready, although etcd has raised no alarm', async () => {
  const world = await started();
  await tied(world);
  expect(raftOf(world).write(leaderOf(world).disk, 1)).toBe(false);
  expect(await readyOf(world)).toMatchObject({ status: 'False', reason: 'AlarmRaised' });
});

describe('the backups of a disputed member', () => {
  async function takenBy(world: World, member: string): Promise<string> {
    const backup = await backedUp(world, 900);
    await world.store.putBackup({ ...backup, member });
    return backup.backupId;
  }

  async function suspects(world: World): Promise<string[]> {
    const all = await readCatalogue({ store: world.store, objects: world.members.bucket }, 'cell-1', 'acme');
    const { backups } = ofTenant(all, (await world.store.get('acme')) ?? {});
    return backups.flatMap(({ backupId, doubted }) => (doubted ? backupId : []));
  }

  test('are suspect until the verdict clears them', async () => {
    const world = await started();
    const intact = await tied(world);
    const [right, wrong] = [await takenBy(world, intact), await takenBy(world, nameOf(leaderOf(world)))];
    expect(await suspects(world)).toEqual(expect.arrayContaining([right, wrong]));
    await trust(world, intact);
    await world.settle(300);
    expect(await suspects(world)).toContain(wrong);
    expect(await suspects(world)).not.toContain(right);
  });

  test.each([
    ['restored', (world: World) => restore(world)],
    ['deleted', (world: World) => world.deleteTenant('acme')],
  ])('stay suspect if the tenant is %s without a verdict', async (_what, end) => {
    const world = await started();
    await tied(world);
    const wrong = await takenBy(world, nameOf(leaderOf(world)));
    await end(world);
    await world.settle(300);
    expect((await world.store.get('acme'))?.consistency?.dispute).toBeUndefined();
    expect(await suspects(world)).toContain(wrong);
  });
});

describe('a recovery during a dispute', () => {
  /** The leader is damaged, one follower is lost, and the other refuses to start. */
  async function undecided(volume: string) {
    const world = await started({}, { volume });
    const damaged = leaderOf(world);
    const [lost, refusing] = running(world).filter((member) => member !== damaged);
    world.members.damage(damaged);
    world.members.crash(refusing);
    world.ecs.end(lost.task, 'Host is gone');
    await world.settle(120);
    expect((await openQuestion(world)).text).toMatch(/data differs, and nothing shows.*nanny trust acme/);
    return { world, damaged: nameOf(damaged), lost: nameOf(lost), refusing: nameOf(refusing) };
  }

  test('needs no operator if two members that refuse to start agree', async () => {
    const world = await started();
    const damaged = leaderOf(world);
    world.members.damage(damaged);
    for (const member of running(world)) if (member !== damaged) world.members.crash(member);
    await expectIntact(world, 2);
    expect(await story(world)).toMatch(
      /data differs, and that of .* is kept.* It holds every acknowledged write/,
    );
  });

  test('uses the trusted member although it refuses to start, and saves the other copy', async () => {
    const { world, damaged, lost, refusing } = await undecided('ephemeral');
    expect(await trust(world, lost)).toBeUndefined();
    expect(await trust(world, refusing)).toMatchObject({ status: 202 });
    await expectIntact(world, 2);
    expect(await story(world)).toContain(`Saved the snapshot of ${damaged}`);
  });

  test('uses the disk of the trusted member, and refuses another choice once it has started', async () => {
    const { world, damaged, lost } = await undecided('ebs');
    await trust(world, lost);
    expect(await world.until(async () => (await record(world)).handover?.stage.name === 'start')).toBe(true);
    expect(await trust(world, damaged)).toBeUndefined();
    await expectIntact(world, 2);
    expect(await story(world)).toContain(`The source is the disk of ${lost}`);
  });

  test('builds a cluster that takes no writes if it is approved without a verdict', async () => {
    const { world } = await undecided('ebs');
    await agree(world);
    await world.settle(300);
    expect(raftOf(world)).toMatchObject({ incarnation: 2, corruptAlarm: true });
    expect(await readyOf(world)).toMatchObject({ status: 'False' });
  });
});
