import { describe, expect, test } from 'vitest';
import { problemsOf, type World } from '../../fakes/sim/world.ts';
import { apiOver } from '../api/over-world.ts';
import { failing, healed, kill, record, serves, started, told } from './world.ts';

/** Waits for a question, and checks that the old cluster stays while it is open. @returns its text */
async function question(world: World): Promise<string> {
  expect(await world.until(async () => (await record(world)).question !== undefined, 300)).toBe(true);
  await world.settle(120);
  const tenant = await record(world);
  expect(tenant.incarnation.number).toBe(1);
  return tenant.question!.text;
}

async function approve(world: World): Promise<void> {
  const { send } = await apiOver(world);
  expect((await send('GET', '')).body.remediation.waitsForApproval).toBe(true);
  expect((await send('POST', '/recovery/approve')).status).toBe(202);
  expect((await send('POST', '/recovery/approve')).status).toBe(200);
}

describe('if the backups cannot be listed and the survivor may lack writes', () => {
  async function asked() {
    const world = await started({}, { volume: 'ephemeral' });
    const endOutage = failing(world.members.bucket, 'list');
    kill(world, 2);
    expect(await question(world)).toMatch(/the backups in S3 cannot be listed.* The best member is m\w+ in /);
    return { world, endOutage };
  }

  test('an operator is asked, and the recovery continues after approval', async () => {
    const { world } = await asked();
    await approve(world);
    expect(await world.until(serves(world, 2), 30)).toBe(true);
    expect((await told(world)).join('\n')).toMatch(/approved by .*cannot be listed/);
  });

  test('the approval request is cancelled when S3 is back, and the recovery needs no approval', async () => {
    const { world, endOutage } = await asked();
    endOutage();
    await world.until(healed(world), 300);
    expect(await problemsOf(world, 'acme')).toEqual([]);
    expect(await record(world)).not.toHaveProperty('question');
  });
});

test('if disks cannot be examined, an operator may continue without them, and they are kept', async () => {
  const world = await started({}, { volume: 'ebs' });
  failing(world.volumes, 'copy');
  const lost = kill(world, 2);
  const text = await question(world);
  expect(text).toContain('have not been examined yet');
  for (const name of lost) expect(text).toContain(name);
  await approve(world);
  await world.until(healed(world), 300);
  expect(await problemsOf(world, 'acme')).toEqual([]);
  await world.settle(1_200);
  expect((await world.volumes.listKept()).map(({ memberName }) => memberName)).toEqual(lost);
});

describe('an operator is not offered to skip disks', () => {
  /** Loses all members of a large tenant. Each worker takes five times `phaseMs`. */
  async function examining(phaseMs: number): Promise<World> {
    const world = await started({}, { volume: 'ebs', size: 'xlarge', quotaMiB: 8192, storageGiB: 50 });
    world.members.times.workPhase = () => phaseMs;
    kill(world, 3);
    return world;
  }
  const isAsked = (world: World) => async () => (await record(world)).question !== undefined;

  test('while workers take the time that disks of their size need', async () => {
    const world = await examining(90_000);
    await world.until(async () => serves(world, 2)() || (await isAsked(world)()), 3_600);
    expect([
      serves(world, 2)(),
      (await told(world)).filter((line) => /not been examined/.test(line)),
    ]).toEqual([true, []]);
  });

  test('unless the workers take much longer', async () => {
    const world = await examining(480_000);
    expect(await world.until(isAsked(world), 3_600)).toBe(true);
  });
});

test('a stop that uses the whole stopTimeout, and as long again as a recorded stop, raises no question', async () => {
  const world = await started({ ecs: { stopMs: 120_000 + 73_000 } }, { volume: 'ebs' });
  for (const task of world.ecs.alive('acme').slice(0, 2)) world.cut(task);
  await world.look('acme', 'sweep');
  await world.until(async () => (await record(world)).remediation?.recovery !== undefined, 300);
  await approve(world);
  expect(await world.until(serves(world, 2), 600)).toBe(true);
  expect((await told(world)).filter((line) => /does not confirm/.test(line))).toEqual([]);
});

describe('if ECS does not confirm that old members have stopped', () => {
  async function isolate(count: number): Promise<World> {
    const world = await started({}, { volume: 'ebs' });
    for (const task of world.ecs.alive('acme').slice(0, count)) {
      world.cut(task);
      world.unstoppable.add(task);
    }
    return world;
  }

  test('the recovery continues automatically if they are too few for a quorum', async () => {
    const world = await isolate(1);
    world.ecs.end(world.ecs.alive('acme')[1]!, 'Host is gone');
    expect(await world.until(serves(world, 2), 300)).toBe(true);
    expect(world.ecs.alive('acme')[0]).toMatchObject({ desiredStatus: 'STOPPED', stopUnconfirmed: true });
  });

  test('an operator is asked if they are enough for a quorum, although the recovery itself was approved', async () => {
    const world = await isolate(2);
    await world.look('acme', 'sweep');
    await world.until(async () => (await record(world)).remediation?.recovery !== undefined, 300);
    await approve(world);
    expect(await question(world)).toMatch(/ECS does not confirm that .* enough for a quorum/);
    await approve(world);
    expect(await world.until(serves(world, 2), 30)).toBe(true);
  });
});
