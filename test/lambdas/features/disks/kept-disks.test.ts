import { describe, expect, test } from 'vitest';
import { dayMs } from '../../../../contracts/lib/time-units.ts';
import { updateTenant } from '../../../../lambdas/engine/update-tenant.ts';
import { upTo } from '../../../fakes/sim/sim-bucket.ts';
import { problemsOf, type World } from '../../../fakes/sim/world.ts';
import { agree, healed, openQuestion, record, started, told } from '../repair/world.ts';
import { ask, asleep, backedUp, change } from '../restore/world.ts';

const ebs = (spec: Parameters<typeof started>[1] = {}): Promise<World> =>
  started({}, { volume: 'ebs', ...spec });

/**
 * Stops all tasks at once. `revisions` says the last revision on each member's disk, in the order of the members'
 * names.
 */
function killAll(world: World, revisions: readonly number[] = []): string[] {
  const tasks = world.ecs.alive('acme').sort((a, b) => (a.memberName < b.memberName ? -1 : 1));
  for (const [index, task] of tasks.entries()) {
    world.ecs.end(task, 'Region on fire');
    world.members.holds(task.memberName, revisions[index] ?? 50);
  }
  return tasks.map(({ memberName }) => memberName);
}

const recovered = async (world: World, seconds = 300): Promise<string> => {
  await world.settle(1);
  await world.until(healed(world), seconds);
  expect(await problemsOf(world, 'acme')).toEqual([]);
  expect((await record(world)).incarnation).toMatchObject({ state: 'formed', number: 2 });
  return (await told(world)).join('\n');
};

describe('a cluster that has lost all members but not their disks', () => {
  test('restarts from the most up-to-date disk, after workers have read enough disks to identify it', async () => {
    const world = await ebs();
    await backedUp(world, 40, 45);
    const [a, b, c] = killAll(world, [70, 90, 80]);
    const story = await recovered(world);
    const order = [
      `The disks of`,
      'Copied the disks of',
      `The disk of ${b} reaches revision 90`,
      `The source is the disk of ${b} (revision 90`,
      'Incarnation 2 begins from revision 90',
    ];
    const places = order.map((what) => story.indexOf(what));
    expect(places[0]).toBeGreaterThan(0);
    expect(places).toEqual([...places].sort((x, y) => x - y));
    // Every acknowledged write is on two of three disks, so the third is not read.
    expect(story).toContain(`The disk of ${a} reaches revision 70`);
    expect(story).not.toContain(`The disk of ${c}`);
    // The data of a disk that has no later revision is not published.
    const published = world.members.bucket.keys().filter((key) => key.includes('prepared/'));
    expect(published.length).toBeLessThan(3);
    expect((await record(world)).work).toBeUndefined();
  });

  test('restarts from its disk, if it had one member', async () => {
    const world = await ebs({ members: 1 });
    await backedUp(world, 40);
    killAll(world, [77]);
    expect(await recovered(world)).toContain('Incarnation 2 begins from revision 77');
  });

  test('restarts from a disk even without any backup', async () => {
    const world = await ebs();
    for (const { backupId } of await world.store.listBackups('acme')) {
      await world.store.removeBackup('acme', backupId);
    }
    killAll(world, [70, 90, 80]);
    expect(await recovered(world)).toContain('Incarnation 2 begins from revision 90');
  });

  test('also applies the deltas in S3 that its best disk lacks', async () => {
    const world = await ebs();
    await backedUp(world, 40, 95);
    killAll(world, [70, 90, 80]);
    expect(await recovered(world)).toContain('Incarnation 2 begins from revision 95');
  });

  test('restarts from a disk even if the deltas in S3 are unusable', async () => {
    const world = await ebs({ members: 1 });
    await backedUp(world, 40);
    world.members.bucket.failures.push({ state: 'failed', code: 'gap', problem: 'no segment holds 78' });
    killAll(world, [77]);
    const story = await recovered(world);
    expect(story).toContain('the disk is read without them');
    expect(story).toContain('Incarnation 2 begins from revision 77');
  });

  test('restarts from the backup if no disk can be opened, after an operator has given the disks up', async () => {
    const world = await ebs();
    await backedUp(world, 40, 45);
    for (let each = 0; each < 3; each++) {
      world.members.bucket.failures.push({ state: 'failed', code: 'unusable', problem: 'the WAL is torn' });
    }
    const names = killAll(world);
    await world.settle(120);
    expect((await record(world)).incarnation.number).toBe(1);
    const { text } = (await openQuestion(world))!;
    for (const name of names) expect(text).toContain(`The disk of ${name} cannot be used`);
    await agree(world);
    const story = await recovered(world);
    expect(story).toContain('the WAL is torn');
    expect(story).toMatch(/Best source is backup .* after revision 45 is lost/);
    expect(story).toContain('Prepared: revision 45');
  });

  test('does not wait for a disk that is gone too', async () => {
    const world = await ebs();
    const names = killAll(world, [70, 90, 80]);
    await world.settle(0.001);
    world.volumes.lose(`vol-${names[1]}`);
    const story = await recovered(world);
    expect(story).toContain(`The disks of ${names[0]}, ${names[2]} are kept`);
    expect(story).toContain('Incarnation 2 begins from revision 80');
  });

  test('restarts from the backup immediately if all disks are gone', async () => {
    const world = await ebs();
    await backedUp(world, 40, 45);
    world.diskless = true;
    killAll(world);
    expect(await recovered(world, 120)).toContain('Prepared: revision 45');
  });

  test('waits for its disks, and does not take an older backup, while S3 cannot be reached', async () => {
    const world = await ebs();
    await backedUp(world, 40, 45);
    for (let each = 0; each < 6; each++) {
      world.members.bucket.failures.push({ state: 'failed', code: 'passing', problem: 'S3 is down' });
    }
    killAll(world, [70, 90, 80]);
    await world.settle(60);
    expect((await record(world)).incarnation.number).toBe(1);
    expect((await told(world)).join('\n')).toContain('failed (S3 is down)');
    expect(await recovered(world, 900)).toContain('Incarnation 2 begins from revision 90');
  });

  test('with recovery "approve" copies no disk before a user approves, and needs a new approval for a worse source', async () => {
    const world = await ebs({ recovery: 'approve' });
    await backedUp(world, 40, 45);
    for (let each = 0; each < 3; each++) {
      world.members.bucket.failures.push({ state: 'failed', code: 'unusable', problem: 'the WAL is torn' });
    }
    killAll(world);
    await world.settle(300);
    expect(world.ecs.tasks.size).toBe(3);
    expect((await record(world)).remediation?.reason).toContain('The most up-to-date data is used');
    await agree(world);
    await world.settle(300);
    expect((await record(world)).remediation?.reason).toContain('Best source is backup');
    expect((await record(world)).incarnation.number).toBe(1);
    await agree(world);
    await recovered(world);
  });

  test('whose disks are still attached to stopped tasks says so after a minute, and waits five minutes before it continues', async () => {
    const world = await ebs();
    await backedUp(world, 40, 45);
    const list = world.volumes.list.bind(world.volumes);
    world.volumes.list = async (...args) =>
      (await list(...args)).map((disk) => ({ ...disk, state: 'attached' as const }));
    killAll(world, [70, 90, 80]);
    const said = async () => {
      const { items } = await world.store.listOperations('acme', { limit: 1 });
      return items[0]?.message ?? '';
    };
    expect(
      await world.until(
        async () => (await said()).includes('although ECS reports that its task has stopped'),
        90,
      ),
    ).toBe(true);
    await world.settle(150);
    expect((await record(world)).incarnation).toMatchObject({ number: 1 });
    expect(await world.until(async () => (await told(world)).join().includes('are kept'), 180)).toBe(true);
  });

  test('does not use snapshots of its disks from an earlier recovery', async () => {
    const world = await ebs();
    const names = killAll(world, [70, 90, 80]);
    await world.settle(0.001);
    const disks = await world.volumes.list(world.cell, 'acme');
    for (const disk of disks) await world.volumes.copy(world.cell, disk, 'an-earlier-one');
    for (const name of names) world.volumes.write(`vol-${name}`, upTo(99));
    expect(await recovered(world)).toContain('Incarnation 2 begins from revision 99');
  });

  test('does not use disks of members that had left before', async () => {
    const world = await ebs();
    const [gone] = world.ecs.alive('acme');
    world.ecs.end(gone!, 'Host is gone');
    world.members.holds(gone!.memberName, 500);
    await world.settle(1);
    await world.until(healed(world), 120);
    killAll(world, [70, 90, 80]);
    expect(await recovered(world)).toContain('Incarnation 2 begins from revision 90');
  });
});

describe('disks of former members', () => {
  const kept = async (world: World): Promise<string[]> =>
    (await world.volumes.listKept()).map(({ memberName }) => memberName);

  test('stay for seven days after a recovery, and are then removed with their snapshots', async () => {
    const world = await ebs();
    const names = killAll(world, [70, 90, 80]);
    await world.until(async () => (await record(world)).incarnation.number === 2, 300);
    expect((await kept(world)).sort()).toEqual(names.sort());
    await recovered(world);
    await world.settle(1_200);
    expect((await kept(world)).sort()).toEqual(names);
    const keptDisks = (await record(world)).disks?.kept ?? {};
    const daysLeft = names.map(
      (name) => (Date.parse(keptDisks[name]!) - world.clock.now().getTime()) / dayMs,
    );
    expect(daysLeft.map(Math.round)).toEqual([7, 7, 7]);
    // Simulating a week takes too long, so the period is cut short.
    const now = world.clock.now().toISOString();
    await change(world, (tenant) => ({
      ...tenant,
      disks: { ...tenant.disks, kept: Object.fromEntries(names.map((name) => [name, now])) },
    }));
    expect(await world.until(async () => (await kept(world)).length === 0, 900)).toBe(true);
    await world.settle(300);
    expect((await record(world)).disks?.leftSince).toBeUndefined();
    expect((await told(world)).join('\n')).toContain('3 disks of former members removed');
    // Only the disks of the present members are left.
    expect((await world.volumes.list(world.cell, 'acme')).map(({ state }) => state)).toEqual([
      'attached',
      'attached',
      'attached',
    ]);
  });

  test('are removed as soon as all members are healthy, after a member was replaced', async () => {
    const world = await ebs();
    const [lost] = world.ecs.alive('acme');
    world.ecs.end(lost!, 'Host is gone');
    await world.settle(1);
    await world.until(healed(world), 120);
    expect(await kept(world)).toEqual([lost!.memberName]);
    expect(await world.until(async () => (await kept(world)).length === 0, 300)).toBe(true);
  });

  test('that no record mentions are found by the sweep, kept for 7 days and then deleted', async () => {
    const world = await ebs();
    world.volumes.leave({
      volumeId: 'vol-forgotten',
      tenantId: 'acme',
      memberName: 'mforgot00',
      createdAt: world.clock.now().toISOString(),
    });
    await world.settle(900);
    const stored = (await world.store.get('acme'))!;
    const days = (Date.parse(stored.disks.kept.mforgot00) - world.clock.now().getTime()) / 86_400_000;
    expect([await kept(world), Math.round(days)]).toEqual([['mforgot00'], 7]);
    world.store.overwrite('acme', {
      ...stored,
      disks: { ...stored.disks, kept: { mforgot00: world.clock.now().toISOString() } },
    });
    expect(await world.until(async () => (await kept(world)).length === 0, 900)).toBe(true);
  });

  test('of a tenant without a record stay, unless its deletion is recorded', async () => {
    const world = await ebs();
    const createdAt = world.clock.now().toISOString();
    await world.deleteTenant('acme');
    await world.until(async () => (await world.store.get('acme')) === undefined, 300);
    world.volumes.leave({ volumeId: 'vol-nobodys', tenantId: 'nobody', memberName: 'maaaaaaaa', createdAt });
    world.volumes.leave({ volumeId: 'vol-deleted', tenantId: 'acme', memberName: 'mbbbbbbbb', createdAt });
    await world.settle(2 * 3_600);
    expect(await kept(world)).toEqual(['maaaaaaaa']);
  });

  test('stay for seven days after a hibernation too', async () => {
    const world = await ebs();
    await ask(world, 'hibernate');
    expect(await world.until(asleep(world), 300)).toBe(true);
    await world.settle(2_000);
    const names = await kept(world);
    expect(names).toHaveLength(3);
    const keptDisks = (await record(world)).disks?.kept ?? {};
    const now = world.clock.now();
    expect(names.map((name) => Math.round((Date.parse(keptDisks[name]!) - now.getTime()) / dayMs))).toEqual([
      7, 7, 7,
    ]);
    const expired = Object.fromEntries(names.map((name) => [name, now.toISOString()]));
    await change(world, (tenant) => ({ ...tenant, disks: { ...tenant.disks, kept: expired } }));
    expect(await world.until(() => world.volumes.removed.length === 3, 1_000)).toBe(true);
    expect(await kept(world)).toEqual([]);
    await ask(world, 'wake');
    expect(await world.until(healed(world), 300)).toBe(true);
  });

  test('stay while automation is paused', async () => {
    const world = await ebs();
    const [lost] = world.ecs.alive('acme');
    world.ecs.end(lost!, 'Host is gone');
    await world.settle(1);
    await world.until(healed(world), 120);
    const paused = { since: world.clock.now().toISOString(), by: 'somebody', reason: 'a look' };
    await updateTenant(world, await record(world), (tenant) => ({ ...tenant, paused }));
    await world.settle(900);
    expect(await kept(world)).toEqual([lost!.memberName]);
    await updateTenant(world, await record(world), ({ paused: _paused, ...tenant }) => tenant);
    expect(await world.until(async () => (await kept(world)).length === 0, 300)).toBe(true);
  });

  test('that are still attached to a task delay the deletion of the tenant for a quarter of an hour at most', async () => {
    const world = await ebs();
    const createdAt = world.clock.now().toISOString();
    const stuck = { volumeId: 'vol-stuck', tenantId: 'acme', memberName: 'mstuck000', createdAt };
    world.volumes.leave(stuck, 'attached');
    await world.deleteTenant('acme');
    await world.settle(600);
    expect(await world.store.get('acme')).toBeDefined();
    expect(await world.until(async () => (await world.store.get('acme')) === undefined, 600)).toBe(true);
  });

  test('are removed with their tenant', async () => {
    const world = await ebs();
    await world.deleteTenant('acme');
    expect(await world.until(async () => (await world.store.get('acme')) === undefined, 300)).toBe(true);
    expect(await world.volumes.list(world.cell, 'acme')).toEqual([]);
    expect(world.volumes.removed).toHaveLength(3);
  });
});
