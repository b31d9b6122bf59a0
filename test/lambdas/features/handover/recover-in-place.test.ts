import { describe, expect, test } from 'vitest';
import { membersIn } from '../../../../lambdas/model/members.ts';
import { memberTasks, problemsOf, type World } from '../../../fakes/sim/world.ts';
import { failing, healed, kill, record, serves, started, told } from '../repair/world.ts';
import { backedUp } from '../restore/world.ts';

/** Runs until the tenant is healthy in its second incarnation. @returns the timeline */
async function recovered(world: World): Promise<string> {
  await world.settle(1);
  await world.until(healed(world), 600);
  expect(await problemsOf(world, 'acme')).toEqual([]);
  expect((await record(world)).incarnation).toMatchObject({ state: 'formed', number: 2 });
  return (await told(world)).join('\n');
}

/** A member is lost and cannot be replaced. The other two keep writing, and then one of them is lost. */
async function loseOneAfterAnother(world: World): Promise<void> {
  world.ecs.isFull = true;
  kill(world, 1);
  await world.settle(20);
  world.members.reach(700);
  kill(world, 1);
}

const copied = (world: World) => memberTasks(world).filter((task) => world.volumes.wasCopied(task));

describe('a survivor that is known to hold every write', () => {
  test('serves again within 15 s in its own task, though no task can be launched, and then grows back', async () => {
    const world = await started({}, { volume: 'ebs' });
    const survivor = world.ecs.alive('acme')[2]!;
    await loseOneAfterAnother(world);
    expect(await world.until(serves(world, 2), 15)).toBe(true);
    expect(world.ecs.alive('acme')).toEqual([survivor]);
    world.ecs.isFull = false;
    const story = await recovered(world);
    expect(story).toContain('It holds every acknowledged write');
    expect(story).toMatch(/Incarnation 2 begins from revision 700 .* revisions continue from 1000000700/);
    expect(Object.keys((await record(world)).members)).toContain(survivor.memberName);
    expect(copied(world)).toEqual([]);
  });

  test('recovers and grows back to three voters while S3 and Cloud Map are down', async () => {
    const world = await started({}, { volume: 'ebs' });
    world.members.bucket.down = true;
    const outages = [
      failing(world.members.bucket, 'list', 'exists'),
      failing(world.names, 'listInstances', 'register', 'deregister'),
    ];
    await loseOneAfterAnother(world);
    expect(await world.until(serves(world, 2), 15)).toBe(true);
    world.ecs.isFull = false;
    const isWhole = async () => membersIn(await record(world), 'voting').length === 3;
    expect(await world.until(isWhole, 300)).toBe(true);
    world.members.bucket.down = false;
    for (const end of outages) end();
    expect(await recovered(world)).toContain('Incarnation 2 begins from revision 700');
  });

  test('gives its snapshot to new tasks if it cannot build the new cluster itself', async () => {
    const world = await started({}, { volume: 'ephemeral' });
    world.members.reach(700);
    world.members.reseed = async () => ({ state: 'failed', problem: 'no space left on device' });
    kill(world, 2);
    const story = await recovered(world);
    expect(story).toContain('cannot become the new cluster in its own task: no space left on device');
    expect(story).toContain('Incarnation 2 begins from revision 700');
  });
});

describe('a survivor that may lack writes', () => {
  test('is the source after one disk has been found to hold nothing newer', async () => {
    const world = await started({}, { volume: 'ebs' });
    const survivor = world.ecs.alive('acme')[2]!;
    kill(world, 2);
    const story = await recovered(world);
    expect(story.match(/The disk of \w+ holds nothing newer/g)).toHaveLength(1);
    expect(story).toContain(`Incarnation 2 begins from revision 9 on ${survivor.memberName}`);
  });

  test('of five members is the source after one disk has been found to hold nothing newer', async () => {
    const world = await started({}, { volume: 'ebs', members: 5 });
    kill(world, 3);
    const story = await recovered(world);
    expect(story.match(/The disk of \w+ holds nothing newer/g)).toHaveLength(1);
    expect(story).toMatch(/Incarnation 2 begins from revision 9 on /);
  });

  test('is not the source if a disk holds writes that it has missed', async () => {
    const world = await started({}, { volume: 'ebs' });
    const survivor = world.ecs.alive('acme')[2]!;
    world.cut(survivor);
    world.members.reach(200);
    kill(world, 2);
    world.connect(survivor);
    const story = await recovered(world);
    expect(story).toMatch(/The source is the disk of \w+ \(revision 200/);
    expect(story).toContain('Incarnation 2 begins from revision 200;');
  });

  test.each([false, true])(
    'is not the source if S3 has a later revision (without logs: %s)',
    async (lackLogs) => {
      const world = await started({}, { volume: 'ephemeral' });
      world.members.lackLogs = lackLogs;
      await backedUp(world, 40, 95);
      kill(world, 2);
      expect(await recovered(world)).toContain('Incarnation 2 begins from revision 95;');
    },
  );
});

test('a running member that the record does not know blocks a recovery and is not stopped', async () => {
  const world = await started({}, { volume: 'ephemeral' });
  const start = world.ecs.onRunning;
  world.ecs.onRunning = () => undefined;
  const { taskArn } = await world.ecs.launch({
    cell: world.cell,
    tenantId: 'acme',
    memberName: 'mzzzzzzzz',
    zone: 'us-east-1a',
    size: 'small',
    storageGiB: 21,
    volume: 'ephemeral',
  });
  await world.settle(1);
  world.ecs.onRunning = start;
  kill(world, 2);
  await world.settle(900);
  const unknown = world.ecs.tasks.get(taskArn)!;
  expect([unknown.desiredStatus, (await record(world)).incarnation.number]).toEqual(['RUNNING', 1]);
  const { items } = await world.store.listOperations('acme', { limit: 1 });
  expect(items[0]?.message).toContain('does not know these running members: mzzzzzzzz');
  world.ecs.end(unknown, 'Stopped by an operator');
  await recovered(world);
});
