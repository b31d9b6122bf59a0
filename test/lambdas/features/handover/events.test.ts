import { describe, expect, test } from 'vitest';
import { tenantDocument } from '../../../../lambdas/api-kit/tenant-document.ts';
import { withConditionList } from '../../../../lambdas/engine/phase.ts';
import { readyOf } from '../../../../lambdas/features/1-cluster/health/outage.ts';
import { testCell } from '../../../contracts/cell.ts';
import type { World } from '../../../fakes/sim/world.ts';
import { failing, healed, kill, openQuestion, record, started } from '../repair/world.ts';
import { ask, asleep, backedUp, change, restore } from '../restore/world.ts';

const events = async (world: World) =>
  (await world.store.listEvents('acme', { limit: 500 })).items.toReversed();
const discards = async (world: World) => (await events(world)).filter(({ discarded }) => discarded);
const readiness = async (world: World) =>
  (await events(world)).flatMap(({ ready }) => (ready ? `${ready.status} ${ready.reason}` : []));

async function replaced(world: World) {
  await world.until(async () => (await record(world)).incarnation.number > 1, 600);
  await world.until(healed(world), 600);
}

describe('the discarded writes', () => {
  test('of a restore include those that arrived while it prepared', async () => {
    const world = await started();
    const { contentAt } = await backedUp(world, 1_000);
    const operationId = await restore(world, { kind: 'revision', revision: 1_000 });
    world.rules.working = () => world.members.reach(1_962);
    await replaced(world);
    const discarded = {
      extent: 'known',
      afterRevision: 1_000,
      lastRevision: 1_962,
      revisions: 962,
      since: contentAt,
    };
    expect(await discards(world)).toMatchObject([
      {
        operationId,
        discarded,
        message: expect.stringContaining('Discarded 962 revisions after revision 1000'),
      },
    ]);
    expect(await world.store.getOperation('acme', operationId)).toMatchObject({ report: { discarded } });
  });

  test('of a restore are unknown if a quorum was lost unread', async () => {
    const world = await started({}, { volume: 'ephemeral', recovery: 'approve' });
    await backedUp(world, 1_000);
    kill(world, 2);
    await world.until(async () => (await openQuestion(world)) !== undefined);
    await restore(world);
    await replaced(world);
    expect(await discards(world)).toMatchObject([{ discarded: { extent: 'unknown' } }]);
  });

  test.each([2, 3])('of a recovery are none if %i members leave their disks', async (count) => {
    const world = await started({}, { volume: 'ebs' });
    kill(world, count);
    await replaced(world);
    expect(await discards(world)).toMatchObject([{ discarded: { extent: 'nothing', revisions: 0 } }]);
  });

  test('of a recovery from a backup are unknown, from the time that the backup covers', async () => {
    const world = await started({}, { volume: 'ephemeral' });
    const { contentAt } = await backedUp(world, 1_000);
    kill(world, 3);
    await replaced(world);
    expect(await discards(world)).toMatchObject([
      { discarded: { extent: 'unknown', afterRevision: 1_000, since: contentAt } },
    ]);
  });
});

describe('every change of Ready is one event', () => {
  test.each<[string, (world: World) => unknown]>([
    ['a recovery from a survivor', (world) => kill(world, 2)],
    ['a recovery from disks', (world) => kill(world, 3)],
    ['a restore', (world) => backedUp(world, 1_000).then(() => restore(world))],
    [
      'a hibernation and a wake',
      async (world) => {
        await ask(world, 'hibernate');
        await world.until(asleep(world), 600);
        await ask(world, 'wake');
      },
    ],
  ])('in %s', async (_what, begin) => {
    const world = await started();
    const stored = await readiness(world);
    const save = world.store.save.bind(world.store);
    world.store.save = async (tenant, version) => {
      await save(tenant, version);
      const { status, reason } = readyOf(tenant)!;
      if (stored.at(-1) !== `${status} ${reason}`) stored.push(`${status} ${reason}`);
    };
    await begin(world);
    await replaced(world);
    expect(await readiness(world)).toEqual(stored);
    expect(stored.join()).toMatch(/True.*False.*True QuorumServes$/);
  });

  test('also if the timeline cannot be written at that moment', async () => {
    const world = await started();
    const before = await readiness(world);
    const end = failing(world.store, 'appendEvent');
    await change(world, (tenant) =>
      withConditionList(tenant, [{ ...readyOf(tenant)!, status: 'False', reason: 'QuorumLost' }]),
    );
    await change(world, (tenant) => tenant);
    end();
    await change(world, (tenant) => tenant);
    expect(await readiness(world)).toEqual([...before, 'False QuorumLost']);
    expect((await record(world)).outbox).toBeUndefined();
  });
});

test('Ready counts the members that join after a recovery', async () => {
  const world = await started();
  kill(world, 2);
  const messages = new Set<string>();
  const save = world.store.save.bind(world.store);
  world.store.save = (tenant, version) => {
    if (tenant.incarnation.number === 2 && tenant.remediation) messages.add(readyOf(tenant)!.message);
    return save(tenant, version);
  };
  await replaced(world);
  expect([...messages].at(-1)).toBe('3 of 3 members are serving.');
});

test('members that stop during a repair are not shown as healthy or as the leader in the recovery', async () => {
  const world = await started({}, { recovery: 'approve' });
  const { members: before } = await record(world);
  kill(world, 3);
  await world.until(async () => (await openQuestion(world)) !== undefined);
  // No sweep has seen them stop.
  const tenant = { ...(await record(world)), members: before };
  const { members } = tenantDocument(tenant, testCell() as never, [], world.clock.now());
  expect(members).toMatchObject(Array(3).fill({ healthy: false, isLeader: false }));
});
