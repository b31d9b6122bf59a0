import { beforeEach, describe, expect, test } from 'vitest';
import { sweepDue } from '../../../lambdas/functions/sweep/due.ts';
import { FakeDispatcher } from '../../fakes/fake-dispatcher.ts';
import { simCell } from '../../fakes/sim/cell.ts';
import { problemsOf, untilHealthy, World } from '../../fakes/sim/world.ts';

let world: World;

beforeEach(async () => {
  world = new World();
  await world.createTenant('acme');
  await untilHealthy(world, 'acme');
  await world.settle(90);
});

const record = async () => (await world.store.get('acme'))!;
const condition = async (type: string) =>
  (await record()).status.conditions.find((entry) => entry.type === type);
const events = async () => (await world.store.listEvents('acme', { limit: 100 })).items;
const member = (index: number) => world.ecs.alive('acme')[index]!;

describe('sweep', () => {
  test('of a healthy tenant changes only the times of this reconcile and the next one', async () => {
    await world.settle(120);
    const before = await record();
    const told = (await events()).length;
    await world.look('acme', 'sweep');
    const {
      recordVersion: _a,
      schedule: _b,
      health: { seenAt: seenBefore },
      ...was
    } = before;
    const {
      recordVersion: _c,
      schedule: { nextCheckAt },
      health: { seenAt },
      ...is
    } = await record();
    // The change stream continues, so its progress differs.
    const { upToDateAt, askedAt } = is.backups!.holder!;
    expect(is).toEqual({
      ...was,
      space: {
        ...was.space,
        usage: { ...was.space.usage, at: is.space.usage.at, baselines: is.space.usage.baselines },
      },
      backups: { ...was.backups, holder: { ...was.backups!.holder, upToDateAt, askedAt } },
    });
    expect(Date.parse(seenAt!)).toBeGreaterThan(Date.parse(seenBefore!));
    expect(Date.parse(nextCheckAt)).toBeGreaterThan(world.clock.now().getTime());
    expect((await events()).length).toBe(told);
  });

  test('considers a member lost when its task has stopped, and reports that once', async () => {
    const lost = member(0);
    world.ecs.end(lost, 'Host EC2 terminated');
    await world.settle(0.01);
    await world.look('acme', 'sweep');
    const tenant = await record();
    expect(tenant.status).toMatchObject({ phase: 'degraded' });
    expect(tenant.remediation).toMatchObject({ kind: 'remediate' });
    expect((await condition('AllMembersHealthy'))?.message).toContain('Host EC2 terminated');
    expect(await condition('Ready')).toMatchObject({ status: 'True' });
    expect(await condition('QuorumSafe')).toMatchObject({ status: 'False' });
    const told = (await events()).filter((event) => event.message.startsWith('AllMembersHealthy is False'));
    expect(told).toHaveLength(1);
    // The sweep repairs nothing itself: every member stays on record.
    expect(Object.keys(tenant.members)).toContain(lost.memberName);
  });

  test('begins a repair even if reports change the record during the reconcile', async () => {
    world.ecs.end(member(0), 'Host EC2 terminated');
    await world.settle(0.01);
    const describeTasks = world.ecs.describe.bind(world.ecs);
    let reports = 0;
    world.ecs.describe = async (...asked) => {
      const tasks = await describeTasks(...asked);
      const before = await record();
      const highestRevision = before.highestRevision + 1;
      reports += 1;
      await world.store.save(
        { ...before, highestRevision, recordVersion: before.recordVersion + 1 },
        before.recordVersion,
      );
      return tasks;
    };
    await world.look('acme', 'sweep');
    expect(reports).toBeGreaterThan(0);
    expect((await record()).remediation).toMatchObject({ kind: 'remediate' });
  });

  test('never says that all members are healthy while one of them is missing', async () => {
    const { [member(0).memberName]: _gone, ...members } = (await record()).members;
    const before = await record();
    const recordVersion = before.recordVersion + 1;
    await world.store.save({ ...before, members, recordVersion }, before.recordVersion);
    await world.look('acme', 'sweep');
    expect(await condition('AllMembersHealthy')).toMatchObject({
      status: 'False',
      reason: 'MembersMissing',
      message: '2 of 3 members are present and healthy; 1 more to be added.',
    });
  });

  test('counts a tenant as unhealthy for S8, even if a report came before the first reconcile', async () => {
    const lost = member(0);
    const sick = async () => (await world.store.unhealthyTenants('cell-1')).map(({ tenantId }) => tenantId);
    const before = await record();
    const known = before.members[lost.memberName];
    if (known?.state !== 'voting') throw new Error(`${lost.memberName} does not vote`);
    const at = world.clock.now().toISOString();
    const seen = {
      at,
      healthy: false,
      isLeader: false,
      problem: 'etcd is running but fails its readiness check',
      unhealthySince: at,
    };
    const members = { ...before.members, [known.name]: { ...known, seen } };
    await world.store.save(
      { ...before, members, recordVersion: before.recordVersion + 1 },
      before.recordVersion,
    );
    world.ecs.end(lost, 'Host EC2 terminated');
    await world.settle(0.01);
    await world.look('acme', 'sweep');
    expect(await sick()).toEqual(['acme']);
    await untilHealthy(world, 'acme');
    await world.settle(90);
    expect(await sick()).toEqual([]);
    expect((await record()).health?.unhealthySince).toBeUndefined();
  });

  test('that runs at the same time as others for the same tenant sends one message for all of them', async () => {
    const before = world.messagesSent;
    const looks = Array.from({ length: 6 }, () => world.look('acme', 'sweep'));
    await world.settle(0.5);
    await Promise.all(looks);
    expect(world.messagesSent - before).toBe(1);
  });

  test('considers a member unhealthy only if two sources agree', async () => {
    const [a, b, c] = [member(0), member(1), member(2)];
    const status = world.members.status.bind(world.members);
    world.members.status = async (target) => {
      if (target.ip === a.ip) throw new Error('timeout');
      return status(target);
    };
    await world.look('acme', 'sweep');
    expect(await condition('AllMembersHealthy')).toMatchObject({
      status: 'Unknown',
      reason: 'MembersUnconfirmed',
    });
    expect((await record()).status.phase).toBe('available');
    world.cut(a);
    await world.look('acme', 'sweep');
    expect((await record()).status.phase).toBe('degraded');
    expect((await condition('AllMembersHealthy'))?.message).toContain(a.memberName);
    expect([b, c].every((task) => task.lastStatus === 'RUNNING')).toBe(true);
  });

  test('reports within seconds that a briefly unavailable member is healthy again', async () => {
    const status = world.members.status.bind(world.members);
    const blinking = member(0);
    // The status lacks `self`, as when etcd hangs for less time than its nanny takes to notice.
    world.members.status = async (target) => {
      const { self, ...seen } = await status(target);
      return target.ip === blinking.ip ? seen : { ...seen, ...(self && { self }) };
    };
    await world.look('acme', 'sweep');
    expect((await record()).status.phase).toBe('degraded');
    world.members.status = status;
    await world.settle(6);
    expect((await record()).status.phase).toBe('available');
    expect((await record()).remediation).toBeUndefined();
  });

  test('records a member that does not answer, even if several slow reconciles run at the same time', async () => {
    const silent = member(0);
    const status = world.members.status.bind(world.members);
    world.members.status = async (target) => {
      if (target.ip !== silent.ip) return status(target);
      await world.clock.sleep(2_000);
      throw new Error('timeout');
    };
    world.cut(silent);
    const looks: Promise<unknown>[] = [];
    for (let count = 0; count < 4; count++) {
      looks.push(world.look('acme', 'sweep'));
      await world.settle(0.9);
      // Another member's report changes the record in between, so the first reconciles have to start again.
      if (count === 0) {
        const tenant = await record();
        const news = { highestRevision: tenant.highestRevision + 1, recordVersion: tenant.recordVersion + 1 };
        await world.store.save({ ...tenant, ...news }, tenant.recordVersion);
      }
    }
    await world.settle(12);
    await Promise.all(looks);
    expect((await record()).status.phase).not.toBe('available');
  });

  test('reports the loss of quorum, and then that the tenant is healthy again', async () => {
    world.members.setState(member(0).memberName, 'backing-off');
    world.members.setState(member(1).memberName, 'not-ready');
    await world.look('acme', 'sweep');
    expect(await condition('Ready')).toMatchObject({ status: 'False', reason: 'QuorumLost' });
    for (const index of [0, 1]) world.members.setState(member(index).memberName, 'ready');
    await world.look('acme', 'sweep');
    expect((await record()).status.phase).toBe('available');
    expect(await condition('Ready')).toMatchObject({ status: 'True' });
  });

  test('writes split brain to the timeline, with its rule S9', async () => {
    const status = world.members.status.bind(world.members);
    const liar = member(0).ip;
    world.members.status = async (target) => {
      const seen = await status(target);
      return target.ip === liar ? { ...seen, self: { ...seen.self!, clusterId: 'bad' } } : seen;
    };
    await world.look('acme', 'sweep');
    expect(await condition('ClusterIdConsistent')).toMatchObject({ status: 'False', reason: 'SplitBrain' });
    expect((await events()).find((event) => event.rule === 'S9')).toBeDefined();
    expect((await record()).status.phase).toBe('degraded');
  });

  test('sends a tenant to the function that works on it', async () => {
    await world.createTenant('other');
    expect(await world.look('other', 'sweep')).toBe('forwarded');
    expect(await world.look('nobody', 'sweep')).toBe('gone');
  });

  test('reconciles only the due tenants of its own cell', async () => {
    const dispatcher = new FakeDispatcher();
    const due = (cell: string) =>
      sweepDue({ cell: { ...simCell, id: cell }, store: world.store, clock: world.clock, dispatcher });
    const tenant = await record();
    const next = { ...tenant, recordVersion: tenant.recordVersion + 1 };
    await world.store.save(
      { ...next, schedule: { ...next.schedule, nextCheckAt: world.clock.now().toISOString() } },
      tenant.recordVersion,
    );
    expect(await due('cell-2')).toBe(0);
    expect(await due('cell-1')).toBe(1);
    expect(dispatcher.sent).toEqual([{ tenantId: 'acme', controller: 'sweep', delaySeconds: 0 }]);
    await world.look('acme', 'sweep');
    expect(await due('cell-1')).toBe(0);
  });

  test('continues a create whose messages were lost', async () => {
    const lonely = new World({ messages: { lost: (n) => n <= 6 } });
    await lonely.createTenant('acme');
    await untilHealthy(lonely, 'acme', 900);
    expect(await problemsOf(lonely, 'acme')).toEqual([]);
  });
});
