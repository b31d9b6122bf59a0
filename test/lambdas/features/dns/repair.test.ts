import { describe, expect, test } from 'vitest';
import { membersIn } from '../../../../lambdas/model/members.ts';
import { isStorm } from '../../../../lambdas/safety/storm.ts';
import { problemsOf, World } from '../../../fakes/sim/world.ts';
import { failing, healed, kill, record, serves, started } from '../repair/world.ts';

const namesOf = (world: World, tenantId = 'acme'): string[] => [
  ...world.names.serviceOf(tenantId)!.instances.keys(),
];

describe('the DNS record of a member that cannot serve', () => {
  test('is removed within 10 s of the detection, and comes back with the member', async () => {
    const world = await started();
    const task = world.ecs.alive('acme')[1]!;
    world.cut(task);
    await world.look('acme', 'sweep');
    expect(await world.until(() => !namesOf(world).includes(task.memberName), 10)).toBe(true);
    expect(namesOf(world)).toHaveLength(2);
    world.connect(task);
    await world.until(healed(world), 120);
    expect(await problemsOf(world, 'acme')).toEqual([]);
    expect(namesOf(world)).toContain(task.memberName);
  });

  test('is removed within 10 s even in a storm, which blocks the replacement', async () => {
    const world = new World();
    const ids = ['tenant-a', 'tenant-b', 'tenant-c', 'tenant-d'];
    for (const id of ids) await world.createTenant(id);
    await world.settle(60);
    const cut = ids.map((id) => world.ecs.alive(id)[1]!);
    for (const task of cut) world.cut(task);
    for (const id of ids) await world.look(id, 'sweep');
    const areRemoved = () => cut.every((task) => !namesOf(world, task.tenantId).includes(task.memberName));
    expect(await world.until(areRemoved, 10)).toBe(true);
    await world.settle(120);
    expect(isStorm(await world.store.unhealthyTenants('cell-1'), ids.length, world.clock.now())).toBe(true);
    expect(areRemoved()).toBe(true);
    expect(cut.map((task) => task.desiredStatus)).toEqual(Array(4).fill('RUNNING'));
  });

  test.each([1, 3] as const)('stays if no member of %i serves', async (members) => {
    const world = await started({}, { members });
    for (const task of world.ecs.alive('acme')) world.cut(task);
    await world.look('acme', 'sweep');
    expect(await world.until(() => namesOf(world).length < members, 300)).toBe(false);
  });
});

test('a lost member is replaced while Cloud Map fails, which pages, and the records are corrected afterwards', async () => {
  const world = await started();
  const endOutage = failing(world.names, 'listInstances', 'register', 'deregister');
  const [lost] = kill(world, 1);
  const isReplaced = async () => {
    const tenant = await record(world);
    return !(lost! in tenant.members) && membersIn(tenant, 'voting').length === 3;
  };
  expect(await world.until(isReplaced, 120)).toBe(true);
  await world.settle(240);
  expect(world.clock.now().getTime() - world.blockedAt.at(-1)!).toBeLessThan(60_000);
  endOutage();
  await world.until(healed(world), 120);
  expect(await problemsOf(world, 'acme')).toEqual([]);
});

test('a member that its peers did not reach when a recovery ended gets its DNS record afterwards', async () => {
  const world = await started();
  const status = world.members.status.bind(world.members);
  world.members.status = async (target) => {
    const answer = await status(target);
    const late = world.ecs.alive('acme').at(-1)?.memberName;
    for (const entry of answer.view?.members ?? []) if (entry.name === late) entry.reachable = false;
    return answer;
  };
  kill(world, 3);
  expect(await world.until(serves(world, 2), 900)).toBe(true);
  expect(await world.until(async () => (await record(world)).remediation === undefined, 300)).toBe(true);
  expect(namesOf(world)).toHaveLength(2);
  world.members.status = status;
  await world.settle(300);
  expect(namesOf(world)).toHaveLength(3);
});
