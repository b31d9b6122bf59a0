import { describe, expect, test } from 'vitest';
import { mayBackUp } from '../../../../lambdas/features/2-records/backup/plan/turn.ts';
import { cancel } from '../../../../lambdas/features/5-oversight/cancellation/cancel.ts';
import { membersIn } from '../../../../lambdas/model/members.ts';
import { handoverOf, type Stage } from '../../../../lambdas/model/record/handover.ts';
import type { World } from '../../../fakes/sim/world.ts';
import { apiOver } from '../../api/over-world.ts';
import { agree, failing, kill, openQuestion, serves } from '../repair/world.ts';
import { ask, asleep, backedUp, change, problems, record, restore, started, told } from '../restore/world.ts';

const inStage = (world: World, name: Stage['name']) => async () =>
  handoverOf(await record(world))?.stage.name === name;
const isWell = (world: World) => async () => (await problems(world)).length === 0;
const hibernatedAt = async (world: World) => {
  expect(await world.until(asleep(world), 900)).toBe(true);
  const { status } = await record(world);
  return status.phase === 'hibernated' ? status.source : undefined;
};

/** Runs until the members are sealed and the last snapshot is being uploaded. */
async function sealedForHibernation(world: World): Promise<string> {
  const operationId = await ask(world, 'hibernate');
  await world.until(inStage(world, 'prepare'), 60);
  world.members.bucket.stall();
  expect(await world.until(async () => handoverOf(await record(world))?.saving !== undefined, 60)).toBe(true);
  await world.settle(2);
  expect(serves(world, 1)()).toBe(false);
  return operationId;
}

describe('a hibernation', () => {
  test('saves the writes of a new leader if the old one is cut off after it was chosen', async () => {
    const world = await started();
    const endOutage = failing(world.names, 'deregister');
    await ask(world, 'hibernate');
    await world.until(inStage(world, 'prepare'), 60);
    const [raft] = world.members.rafts;
    const { task } = world.members.ofDisk(raft!.leader!)!;
    world.cut(task);
    await world.settle(10);
    world.members.reach(500);
    endOutage();
    expect(await hibernatedAt(world)).toMatchObject({ revision: 500 });
  });

  test('reads a disk if all members are lost after the seal', async () => {
    const world = await started({}, { volume: 'ebs' });
    await sealedForHibernation(world);
    for (const name of kill(world, 3)) world.members.holds(name, 1_200);
    world.members.bucket.stall(false);
    expect(await hibernatedAt(world)).toMatchObject({ kind: 'disk', revision: 1_200 });
    expect((await world.store.listBackups('acme'))[0]).toMatchObject({
      reason: 'hibernate',
      revision: 1_200,
    });
  });

  test('can be cancelled after the seal, and the same cluster serves again', async () => {
    const world = await started();
    const tasks = world.ecs.alive('acme');
    const operationId = await sealedForHibernation(world);
    expect((await (await apiOver(world)).send('POST', `/operations/${operationId}/cancel`)).status).toBe(202);
    expect(await world.until(serves(world, 1), 15)).toBe(true);
    world.members.bucket.stall(false);
    expect(await world.until(isWell(world), 300)).toBe(true);
    expect(world.ecs.alive('acme')).toEqual(tasks);
  });

  test('is given up if the last snapshot keeps failing, and the same cluster serves again', async () => {
    const world = await started();
    const tasks = world.ecs.alive('acme');
    const operationId = await ask(world, 'hibernate');
    await world.until(inStage(world, 'prepare'), 60);
    world.members.bucket.down = true;
    await world.until(inStage(world, 'verify'), 60);
    expect(await world.until(serves(world, 1), 90)).toBe(true);
    world.members.bucket.down = false;
    expect(await world.until(isWell(world), 300)).toBe(true);
    expect(world.ecs.alive('acme')).toEqual(tasks);
    expect(await world.store.getOperation('acme', operationId)).toMatchObject({
      state: 'failed',
      message: expect.stringMatching(/The snapshot of \w+ failed.*; the cluster is unchanged/),
    });
  });

  test('that a rewound record has forgotten leaves no member sealed', async () => {
    const world = await started();
    const tasks = world.ecs.alive('acme');
    const { status } = await record(world);
    await sealedForHibernation(world);
    await change(world, ({ operation: _o, handover: _h, ...tenant }) => ({ ...tenant, status }));
    world.members.bucket.stall(false);
    expect(await world.until(serves(world, 1), 180)).toBe(true);
    expect(world.ecs.alive('acme')).toEqual(tasks);
  });
});

describe('a wake from a snapshot that is lost', () => {
  /** Its last writes are in no delta. */
  async function waking(volume: 'ebs' | 'ephemeral', unshipped: boolean) {
    const world = await started({}, { members: 1, volume });
    world.members.reach(700);
    await ask(world, 'hibernate');
    await world.until(inStage(world, 'prepare'), 60);
    if (unshipped) {
      world.members.shipping.orders.clear();
      world.members.reach(800);
    }
    const { key } = (await hibernatedAt(world))!;
    world.members.bucket.damage(key);
    await ask(world, 'wake');
    return world;
  }
  const beginsFrom = async (world: World) => {
    expect(await world.until(isWell(world), 900)).toBe(true);
    return (await told(world)).findLast((line) => /ource is /.test(line));
  };

  test('uses an earlier backup that reaches the same revision, and says why', async () => {
    const world = await waking('ephemeral', false);
    expect(await beginsFrom(world)).toMatch(/The source is backup .*revision 700/);
    expect((await told(world)).filter((line) => /^Incarnation \d+ was abandoned/.test(line))).toHaveLength(2);
  });

  test('uses the kept disk if no backup reaches that far', async () => {
    expect(await beginsFrom(await waking('ebs', true))).toMatch(/The source is the disk of .*revision 800/);
  });

  test('asks if nothing reaches that far', async () => {
    const world = await waking('ephemeral', true);
    await world.settle(600);
    expect(await openQuestion(world)).toMatchObject({
      revision: 700,
      text: expect.stringContaining('No usable source reaches revision 800'),
    });
    await agree(world);
    expect(await beginsFrom(world)).toMatch(/after revision 700 is lost/);
  });

  test('can be replaced by a restore', async () => {
    const world = await waking('ephemeral', true);
    const { operation: wake } = await record(world);
    await world.settle(600);
    const api = await apiOver(world);
    const operationId = await api.ask('POST', '/restore', { to: 'newest' });
    expect(await api.ended(operationId)).toMatchObject({ state: 'succeeded', report: { revision: 700 } });
    expect(await api.operation(wake!.operationId)).toMatchObject({ state: 'failed' });
    expect(await world.until(isWell(world), 300)).toBe(true);
  });
});

describe('while a restore is being prepared', () => {
  async function preparing() {
    const world = await started();
    await backedUp(world, 1_000);
    world.members.times.workPhase = () => 120_000;
    const operationId = await restore(world);
    await world.settle(10);
    return { world, operationId };
  }

  test.each([1, 2])('the loss of %i members is repaired, and the restore still finishes', async (count) => {
    const { world, operationId } = await preparing();
    const lost = kill(world, count);
    const isWhole = async () =>
      membersIn(await record(world), 'voting').filter(({ name }) => !lost.includes(name)).length === 3;
    expect(await world.until(isWhole, 900)).toBe(true);
    expect(await world.until(isWell(world), 900)).toBe(true);
    expect(await world.store.getOperation('acme', operationId)).toMatchObject({
      state: 'succeeded',
      report: { revision: 1_000 },
    });
  });

  test('a lost member is replaced without waiting for it', async () => {
    const { world } = await preparing();
    const [lost] = kill(world, 1);
    await world.settle(120);
    const tenant = await record(world);
    expect([tenant.restore?.prepared, membersIn(tenant, 'voting').length, lost! in tenant.members]).toEqual([
      undefined,
      3,
      false,
    ]);
  });

  test('a paused tenant that loses its quorum is reported as down', async () => {
    const world = await started();
    await backedUp(world, 1_000);
    await change(world, (tenant) => ({
      ...tenant,
      paused: { since: world.clock.now().toISOString(), by: 'me', reason: '' },
    }));
    await restore(world);
    kill(world, 2);
    await world.settle(60);
    expect((await record(world)).status.conditions).toContainEqual(
      expect.objectContaining({ type: 'Ready', status: 'False' }),
    );
  });
});

test('a cancel that arrives while a stage of a restore is being saved leaves the cluster as it was', async () => {
  for (const stage of ['prepare', 'seal', 'verify', 'start']) {
    const world = await started();
    await backedUp(world, 1_000);
    const save = world.store.save.bind(world.store);
    let answer: string | undefined;
    world.store.save = async (next, version) => {
      if (answer === undefined && next.handover?.stage.name === stage) {
        answer = 'sent';
        await change(world, (stored) => {
          const ending = cancel(stored, stored.operation!.operationId, 'Cancelled by an operator');
          answer = ending.kind;
          return 'tenant' in ending ? ending.tenant : stored;
        });
      }
      return save(next, version);
    };
    await restore(world);
    await world.settle(600);
    const tenant = await record(world);
    expect([stage, answer, await problems(world), tenant.incarnation.number, mayBackUp(tenant)]).toEqual([
      stage,
      'turned',
      [],
      1,
      true,
    ]);
  }
});

test('a recovery starts with the settings that have run, and the unfinished change follows', async () => {
  const world = await started({}, { members: 1, volume: 'ebs' });
  const { maxTxnOps } = (await record(world)).spec;
  world.ecs.isFull = true;
  const api = await apiOver(world);
  const operationId = await api.ask('PATCH', '', { spec: { maxTxnOps: 500 } });
  await world.settle(30);
  kill(world, 1);
  await world.settle(30);
  world.ecs.isFull = false;
  expect(await world.until(serves(world, 2), 600)).toBe(true);
  expect(Object.values((await record(world)).members).map(({ made }) => made?.maxTxnOps)).toEqual([
    maxTxnOps,
  ]);
  expect(await api.ended(operationId, 3_600)).toMatchObject({ state: 'succeeded' });
  expect(membersIn(await record(world), 'voting').map(({ made }) => made?.maxTxnOps)).toEqual([500]);
});
