import { describe, expect, test } from 'vitest';
import { callerOf } from '../../../fakes/sim/control-plane.ts';
import { asked } from '../../../fakes/sim/sim-member.ts';
import { problemsOf, type World } from '../../../fakes/sim/world.ts';
import { agree, healed, record, started, told } from '../repair/world.ts';
import { backedUp } from '../restore/world.ts';

const killTwo = (world: World): void => {
  for (const task of world.ecs.alive('acme').slice(0, 2)) world.ecs.end(task, 'Host is gone');
};

/** A tenant whose nannies cannot recover in their own tasks. */
async function withOldNannies(): Promise<World> {
  const world = await started({}, { volume: 'ephemeral' });
  world.members.lackLogs = true;
  return world;
}

describe('quorum lost', () => {
  test('with one survivor whose log cannot be read: it is saved and stopped, and a new incarnation begins from its data', async () => {
    const world = await withOldNannies();
    const old = world.ecs.alive('acme');
    const { incarnation } = await record(world);
    killTwo(world);
    await world.settle(1);
    await world.until(healed(world), 60);
    expect(await problemsOf(world, 'acme')).toEqual([]);
    const tenant = await record(world);
    expect(tenant.incarnation).toMatchObject({ state: 'formed', number: 2 });
    expect(tenant.incarnation.token).not.toBe(incarnation.token);
    for (const task of old) {
      expect(Object.keys(tenant.members)).not.toContain(task.memberName);
      expect(task.lastStatus).toBe('STOPPED');
    }
    const story = (await told(world)).join('\n');
    const order = [
      /The old cluster is sealed/,
      /Saved the snapshot of \w+: revision 9/,
      /The old cluster is fenced/,
      /incarnation 2\./,
    ];
    const places = order.map((what) => story.search(what));
    expect(places).toEqual([...places].sort((a, b) => a - b));
    expect(places[0]).toBeGreaterThan(0);
    const { items } = await world.store.listOperations('acme', { limit: 1 });
    expect(items[0]).toMatchObject({ kind: 'recover', state: 'succeeded' });
    expect([...world.rules.restored.values()].map((sources) => sources.size)).toEqual([1]);
  });

  test('with one survivor whose log cannot be read: new tasks start while it is saved, and start etcd only after it has stopped', async () => {
    const world = await withOldNannies();
    const old = world.ecs.alive('acme').map(({ memberName }) => memberName);
    const booted: { member: string; running: (string | undefined)[] }[] = [];
    world.rules.onBoot = (task) => {
      booted.push({
        member: task.memberName!,
        running: world.ecs.alive('acme').map(({ memberName }) => memberName),
      });
    };
    killTwo(world);
    await world.settle(1);
    await world.until(healed(world), 60);
    const story = (await told(world)).join('\n');
    const order = [
      'The old cluster is sealed',
      'Requested tasks for a new incarnation',
      'Saved the snapshot of',
      'The old cluster is fenced',
    ];
    const places = order.map((what) => story.indexOf(what));
    expect(places).toEqual([...places].sort((a, b) => a - b));
    expect(places[0]).toBeGreaterThan(0);
    // No second launch: those that came up early are the cluster.
    expect(story.match(/Members requested/g)).toHaveLength(1);
    // The seventh task is the worker that reissues the leases.
    expect(world.ecs.tasks.size).toBe(7);
    expect(booted).toHaveLength(3);
    for (const { running } of booted) expect(running.filter((name) => old.includes(name!))).toEqual([]);
  });

  test('with one survivor whose log cannot be read: the recovery continues even if ECS refuses a first task', async () => {
    const world = await withOldNannies();
    killTwo(world);
    world.ecs.launchFaults.push(...[1, 2, 3].map(() => new Error('Capacity is unavailable at this time')));
    await world.settle(1);
    await world.until(healed(world), 120);
    expect(await problemsOf(world, 'acme')).toEqual([]);
    expect((await told(world)).join('\n')).toContain('Not yet: Capacity is unavailable');
    expect((await record(world)).incarnation.number).toBe(2);
  });

  test('with one survivor whose log cannot be read: it keeps running for as long as no new task can start', async () => {
    const world = await withOldNannies();
    const survivor = world.ecs.alive('acme')[2]!;
    world.ecs.isFull = true;
    killTwo(world);
    await world.settle(600);
    expect(survivor.desiredStatus).toBe('RUNNING');
    world.ecs.isFull = false;
    await world.until(healed(world), 600);
    expect(await problemsOf(world, 'acme')).toEqual([]);
  });

  test.each([
    ['ebs', 'It holds every acknowledged write'],
    ['ephemeral', 'Anything written after revision 9 is lost'],
  ] as const)(
    'with one survivor: the timeline first says whether writes are lost (%s)',
    async (volume, what) => {
      const world = await started({}, { volume });
      killTwo(world);
      await world.settle(1);
      await world.until(healed(world), 120);
      expect(await problemsOf(world, 'acme')).toEqual([]);
      const story = await told(world);
      const said = story.findIndex((line) => line.includes(what));
      expect(said).toBeGreaterThan(0);
      expect(story.findIndex((line) => line.includes('The old cluster is fenced'))).toBeGreaterThan(said);
    },
  );

  test('with recovery "approve": the timeline says what would be lost, and the recovery waits for a user', async () => {
    const world = await started({}, { recovery: 'approve' });
    killTwo(world);
    await world.settle(900);
    const waiting = await record(world);
    expect(waiting.status).toMatchObject({ phase: 'recovering' });
    expect(world.ecs.alive('acme')).toHaveLength(1);
    expect((await told(world)).join('\n')).toMatch(/Best source is .* after revision 9 is lost/);
    await agree(world);
    await world.until(healed(world), 120);
    expect(await problemsOf(world, 'acme')).toEqual([]);
  });

  test('without a survivor and without a backup: nothing is started, and the operation says why', async () => {
    const world = await started();
    for (const { backupId } of await world.store.listBackups('acme')) {
      await world.store.removeBackup('acme', backupId);
    }
    for (const task of world.ecs.alive('acme')) world.ecs.end(task, 'Region on fire');
    await world.settle(300);
    expect(world.ecs.tasks.size).toBe(3);
    const { items } = await world.store.listOperations('acme', { limit: 1 });
    expect(items[0]?.message).toContain('No member is left, no disk is left, and there is no backup');
  });

  test('with lost members that still run according to ECS: the recovery waits for a user', async () => {
    const world = await started();
    const [a, b] = world.ecs.alive('acme');
    for (const task of [a!, b!]) world.cut(task);
    await world.settle(900);
    expect(world.ecs.tasks.size).toBe(3);
    expect((await told(world)).join('\n')).toMatch(/An operator has to decide .* may be serving clients/);
    for (const task of [a!, b!]) world.connect(task);
    await world.until(healed(world), 300);
    expect(await problemsOf(world, 'acme')).toEqual([]);
    expect((await record(world)).incarnation.number).toBe(1);
  });

  test('an old member that is started by hand is not booted, and is told to leave when it reports its incarnation', async () => {
    const world = await started();
    const [old] = world.ecs.alive('acme');
    const status = await world.members.status({ tenant: await record(world), ip: old!.ip });
    killTwo(world);
    await world.settle(1);
    await world.until(healed(world), 60);
    const who = { tenantId: 'acme', memberName: old!.memberName };
    const call = async (route: string, body: object) =>
      (await world.callJoin(route, { ...who, ...body }, callerOf(old!))).body;
    expect(await call('join', { ...asked, hasData: false })).toMatchObject({ answer: 'leave' });
    expect(await call('join', { ...asked, hasData: true })).toMatchObject({ answer: 'wait' });
    expect(await call('report', { status })).toMatchObject({ leave: true });
  });

  test('with two members lost while the new incarnation boots: the recovery restarts from the same snapshot', async () => {
    const world = await withOldNannies();
    killTwo(world);
    let killed = 0;
    world.rules.onBoot = (task) => {
      if (killed++ < 2) world.ecs.end(task, 'OutOfMemoryError');
    };
    await world.settle(1);
    await world.until(healed(world), 300);
    expect(await problemsOf(world, 'acme')).toEqual([]);
    expect((await record(world)).incarnation.number).toBe(3);
  });

  describe('quorum lost, and no member left', () => {
    const killAll = (world: World): void => {
      for (const task of world.ecs.alive('acme')) world.ecs.end(task, 'Region on fire');
    };

    test('with a backup: the timeline reports the loss, a worker prepares the backup, and a new incarnation begins', async () => {
      const world = await started();
      await backedUp(world, 1_000, 1_500);
      killAll(world);
      await world.settle(1);
      await world.until(healed(world), 120);
      expect(await problemsOf(world, 'acme')).toEqual([]);
      const tenant = await record(world);
      expect(tenant.incarnation).toMatchObject({ state: 'formed', number: 2 });
      expect(tenant.work).toBeUndefined();
      const story = (await told(world)).join('\n');
      const order = [
        'reaches revision 1500',
        'Worker',
        'Prepared: revision 1500',
        'after revision 1500 is lost.',
        'incarnation 2.',
      ];
      const places = order.map((what) => story.indexOf(what));
      expect(places).toEqual([...places].sort((a, b) => a - b));
      expect(places[0]).toBeGreaterThan(0);
    });

    test('while S3 does not answer, workers are restarted with a growing delay', async () => {
      const world = await started();
      await backedUp(world, 1_000);
      const problem = 'S3 does not answer';
      for (let tries = 0; tries < 6; tries += 1) {
        world.members.bucket.failures.push({ state: 'failed', code: 'passing', problem });
      }
      killAll(world);
      await world.settle(1);
      await world.until(healed(world), 600);
      expect(await problemsOf(world, 'acme')).toEqual([]);
      const again = (await told(world)).filter((line) => line.includes('tries again'));
      expect(again).toHaveLength(6);
      expect((await told(world)).join('\n')).toContain('Prepared: revision 1000');
    });

    test('a cluster of one member comes back the same way', async () => {
      const world = await started({}, { members: 1 });
      await backedUp(world, 1_000);
      killAll(world);
      await world.settle(1);
      await world.until(healed(world), 120);
      expect(await problemsOf(world, 'acme')).toEqual([]);
    });

    test('under policy approve: nothing is started before an operator approves', async () => {
      const world = await started({}, { recovery: 'approve' });
      await backedUp(world, 1_000);
      killAll(world);
      await world.settle(600);
      expect(world.ecs.tasks.size).toBe(3);
      const waiting = await record(world);
      expect(waiting.remediation?.reason).toContain('Best source is backup');
      await agree(world);
      await world.until(healed(world), 120);
      expect(await problemsOf(world, 'acme')).toEqual([]);
    });

    test('a suspect backup is restored only after an approval', async () => {
      const world = await started();
      await backedUp(world, 1_000);
      const doubted = { at: world.clock.now().toISOString(), problem: 'its member had other data' };
      for (const backup of await world.store.listBackups('acme'))
        await world.store.putBackup({ ...backup, doubted });
      killAll(world);
      await world.settle(600);
      const waiting = await record(world);
      expect(waiting.incarnation.number).toBe(1);
      expect(waiting.handover.question.text).toContain('is suspect');
      await agree(world);
      expect(await world.until(healed(world), 300)).toBe(true);
    });

    test('a damaged backup is marked, and an older one is restored', async () => {
      const world = await started();
      await backedUp(world, 900);
      await world.settle(60);
      const damaged = await backedUp(world, 1_000);
      const problem = 'its sha256 is another';
      world.members.bucket.failures.push({ state: 'failed', code: 'damaged', problem, key: damaged.key });
      killAll(world);
      await world.settle(1);
      await world.until(healed(world), 300);
      expect(await problemsOf(world, 'acme')).toEqual([]);
      const backups = await world.store.listBackups('acme');
      expect(backups.find(({ backupId }) => backupId === damaged.backupId)?.damaged).toBeDefined();
      expect((await told(world)).join('\n')).toContain('Prepared: revision 900');
    });

    test('a backup that cannot be opened is marked as suspect, and an older one is restored', async () => {
      const world = await started();
      await backedUp(world, 900);
      await world.settle(60);
      const unusable = await backedUp(world, 1_000);
      // One failure may be the worker's own, so three workers try.
      const failure = { state: 'failed', code: 'unusable', problem: 'bbolt panics' } as const;
      world.members.bucket.failures.push(failure, failure, failure);
      killAll(world);
      await world.settle(1);
      await world.until(healed(world), 300);
      expect(await problemsOf(world, 'acme')).toEqual([]);
      const story = (await told(world)).join('\n');
      expect(story).toContain(`Backup ${unusable.backupId} is suspect`);
      expect(story).toContain('Incarnation 2 begins from revision 900');
    });

    test('a backup that is missing from the bucket is skipped', async () => {
      const world = await started();
      await backedUp(world, 900);
      await world.settle(60);
      const gone = await backedUp(world, 1_000);
      await world.members.bucket.remove([gone.key]);
      killAll(world);
      await world.settle(1);
      await world.until(healed(world), 300);
      expect(await problemsOf(world, 'acme')).toEqual([]);
      const story = (await told(world)).join('\n');
      expect(story).not.toContain(`Backup ${gone.backupId} with`);
      expect(story).toContain('Prepared: revision 900');
    });

    test('a damaged delta is marked, and the data up to it is restored, after the timeline has said so', async () => {
      const world = await started();
      const full = await backedUp(world, 1_000, 1_500);
      const { bucket } = world.members;
      const key = bucket.deltaBelow('cell-1/acme/1/delta/');
      bucket.failures.push({ state: 'failed', code: 'damaged', problem: 'it is no frame', key });
      killAll(world);
      await world.settle(1);
      await world.until(healed(world), 300);
      expect(await problemsOf(world, 'acme')).toEqual([]);
      const [marked] = (await world.store.listBackups('acme')).filter(
        ({ backupId }) => backupId === full.backupId,
      );
      expect(marked!.damagedSegments).toMatchObject([{ key }]);
      expect(marked!.damaged).toBeUndefined();
      const story = (await told(world)).join('\n');
      expect(story.indexOf('reaches revision 1000')).toBeGreaterThan(story.indexOf('is damaged'));
      expect(story.indexOf('Prepared: revision 1000')).toBeGreaterThan(
        story.indexOf('reaches revision 1000'),
      );
    });
  });
});
