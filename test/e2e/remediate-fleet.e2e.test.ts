import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import type { TenantDocument } from '../../lambdas/api-kit/tenant-document.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import type { EtcdTruth } from './support/cloud/etcd-truth.ts';
import { look } from './support/cloud/look.ts';
import { nannyOf, processes } from './support/cloud/processes.ts';
import { earlier, type Records, recordsOf } from './support/cloud/record.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { type Load, startLoad } from './support/load/load.ts';
import { expectNothingLost } from './support/load/nothing-lost.ts';
import { calm, type RecoveryTimes, recoveryTimes } from './support/recovery-times/times.ts';
import { runTaskAgain } from './support/scenarios/by-hand.ts';
import { namesOf, operating, zonesOf } from './support/scenarios/operating.ts';
import { pagesOf } from './support/scenarios/pages.ts';

/** The tenant for repairs that take a fleet, or ten minutes, to be seen. */
const steady = 'steady';
/** One member each. With `steady` they are ten: three of them are 30 %. */
const small = Array.from({ length: 9 }, (_, index) => `small-${index}`);
/** Three of them, not all in one zone: that would be a zone outage, which is repaired in spite of the storm. */
let lied: string[] = [];
/**
 * Both limits, the grace period of an unowned task and the time limit of a learner, are ten minutes (`joinedAt`,
 * `unowned`).
 */
const limitMinutes = 10;

let cloud: TestCloud;
let load: Load;
let records: Records;
let times: RecoveryTimes<'remediate-fleet'>;
const { lines, lose } = operating(() => cloud, steady);
beforeAll(async () => {
  cloud = await testCloud();
  records = recordsOf(cloud);
  times = recoveryTimes(cloud, 'remediate-fleet');
  // With this volume a task definition is enough to run a task by hand.
  await cloud.create(steady, { volume: 'ephemeral' });
  load = await startLoad(cloud, steady);
  await load.goesOn();
});
afterEach(({ task }) => {
  if (task.result?.state === 'fail') return printTimelines(cloud, [steady, ...lied]);
});
afterAll(async () => {
  await load?.stop().catch(() => {});
  await cloud?.dispose();
});

const pick = async (which: 'leader' | 'follower') => {
  const { members } = await cloud.tenant(steady);
  return members.find(({ isLeader }) => isLeader === (which === 'leader'))!;
};

const without =
  (...names: readonly string[]) =>
  ({ members }: EtcdTruth) =>
    !members.some(({ name }) => names.includes(name));

/** Tasks that really run, whatever ECS may say of them. */
const runningTasks = (): string[] =>
  cloud.cloud.chaos
    .tasks()
    .filter(({ stopping }) => !stopping)
    .map(({ taskArn }) => taskArn)
    .sort();

/** Expects that another member in the same zone has replaced the victim, and that the others have stayed. */
function expectReplaced(before: TenantDocument, victim: string, after: TenantDocument): void {
  expect(after.clusterId).toBe(before.clusterId);
  expect(zonesOf(after)).toEqual(zonesOf(before));
  expect(namesOf(after)).not.toContain(victim);
  const stayed = namesOf(before).filter((name) => name !== victim);
  expect(namesOf(after)).toEqual(expect.arrayContaining(stayed));
}

/** Waits for a new member that has one of these states in the record. */
const newcomer = (before: TenantDocument, ...states: readonly string[]): Promise<string> =>
  until(
    `a newcomer that is ${states.join(' or ')}`,
    async () => {
      const { members } = await records.read(steady);
      const found = Object.values(members).find(
        ({ name, state }) => states.includes(state) && !namesOf(before).includes(name),
      );
      return found?.name;
    },
    { everyMs: 20 },
  );

/**
 * Runs a task that join does not know, and cuts it off so that it hangs.
 * @returns its ARN once the sweep has seen it, or undefined if join was faster and has told it to exit
 */
async function hangingTask({ members }: TenantDocument, name: string): Promise<string | undefined> {
  const taskArn = await runTaskAgain(cloud, { member: members[0]! }, name);
  await until('the task to hang', () => cloud.cloud.hurt.act({ do: 'cut', member: name }), { everyMs: 10 });
  const isRunning = () => runningTasks().includes(taskArn);
  const isSeen = async () => {
    // Within ten minutes the cell's round leaves this note, which makes the tenant's sweep list its tasks.
    if ((await records.read(steady)).membership?.unownedTasks === undefined)
      await records.change(steady, (record) => ({
        ...record,
        membership: { unownedTasks: {}, ...record.membership },
      }));
    await look(cloud, steady);
    return (await records.read(steady)).membership?.unownedTasks?.[taskArn] !== undefined;
  };
  await until('the sweep to have seen the task', () => !isRunning() || isSeen(), { everyMs: 1_000 });
  return isRunning() ? taskArn : undefined;
}

test('a task that no member owns is stopped when its grace period ends, and not before', async () => {
  const before = await cloud.tenant(steady);
  const owned = runningTasks();
  let attempt = 0;
  const taskArn = await until('a task that hangs', () => hangingTask(before, `mstray00${attempt++}`), {
    deadlineMs: 120_000,
  });
  await look(cloud, steady);
  await load.goesOn(400);
  expect(runningTasks()).toEqual([...owned, taskArn].sort());
  expect((await cloud.tenant(steady)).remediation).toBeNull();
  await times.measure({
    load,
    scenario: 'a task that no member owns: stopped',
    settings: 'timed from the end of its 10-minute grace period',
    hurt: async () => {
      await records.change(steady, (record) => {
        const since = record.membership?.unownedTasks?.[taskArn];
        if (since === undefined) return undefined;
        return {
          ...record,
          membership: { ...record.membership, unownedTasks: { [taskArn]: earlier(since, limitMinutes) } },
        };
      });
      await look(cloud, steady);
      await until('the task to be stopped', () => !runningTasks().includes(taskArn));
    },
    detects: ({ message }) => message.startsWith('Repair begins'),
  });
  expect(runningTasks()).toEqual(owned);
  expect(namesOf(await cloud.tenant(steady))).toEqual(namesOf(before));
});

test('a task that AWS is going to retire is replaced by surge, its leadership handed over first', async () => {
  const before = await cloud.tenant(steady);
  const victim = await pick('leader');
  const { tenant, lap } = await times.measure({
    load,
    scenario: 'AWS retires the task of the leader: replaced by surge',
    hurt: () => cloud.cloud.hurt.act({ do: 'retire', member: victim.name }),
    healthy: without(victim.name),
  });
  expect(lap.failures).toEqual([]);
  expectReplaced(before, victim.name, tenant);
  const told = await lines();
  const at = (what: RegExp) => told.findLastIndex((line) => what.test(line));
  expect(at(new RegExp(`Leadership transferred from ${victim.name}`))).toBeGreaterThan(-1);
  // By surge: the replacement votes before the old member leaves.
  expect(at(/ was promoted to voter\.$/)).toBeLessThan(at(new RegExp(`^${victim.name} is leaving`)));
});

test.each([
  ['while it is launched', 'a member lost, and its newcomer lost while it is launched', ['launching']],
  ['as a learner', 'a member lost, and its newcomer lost as a learner', ['learner']],
] as const)(
  'the new member of a replacement is also lost, %s: another one is launched',
  async (_when, scenario, states) => {
    const before = await cloud.tenant(steady);
    const victim = await pick('follower');
    let second = '';
    const { tenant, lap } = await times.measure({
      load,
      scenario,
      hurt: async () => {
        await lose(victim.name);
        second = await newcomer(before, ...states);
        await lose(second);
      },
      healthy: ({ members }) => members.every(({ name }) => ![victim.name, second].includes(name)),
    });
    expect(lap.failures).toEqual([]);
    expectReplaced(before, victim.name, tenant);
    expect(namesOf(tenant)).not.toContain(second);
  },
);

test('a learner that never gets in sync is retired at its time limit, and another one is tried', async () => {
  const before = await cloud.tenant(steady);
  const victim = await pick('follower');
  await lose(victim.name);
  const stuck = await newcomer(before, 'joined', 'learner');
  await cloud.cloud.hurt.act({ do: 'cut', member: stuck });
  const memberOf = async () => (await records.read(steady)).members[stuck];
  await until(`${stuck} to be a learner`, async () => (await memberOf())?.state === 'learner');
  // Two of three voters serve; no other member joins or leaves, whichever function reconciles.
  await look(cloud, steady);
  await load.goesOn(1_000);
  expect((await memberOf())?.state).toBe('learner');
  const { tenant, lap } = await times.measure({
    load,
    scenario: 'a learner that never gets in sync: retired, another one votes',
    settings: 'timed from the end of its 10 minutes',
    hurt: async () => {
      await records.change(steady, (record) => {
        const member = record.members[stuck];
        if (member?.state !== 'learner') return undefined;
        const aged = { ...member, joinedAt: earlier(member.joinedAt, limitMinutes) };
        return { ...record, members: { ...record.members, [stuck]: aged } };
      });
    },
    healthy: without(victim.name, stuck),
  });
  expect(lap.failures).toEqual([]);
  expectReplaced(before, victim.name, tenant);
  expect(await lines()).toContainEqual(
    expect.stringContaining(`${stuck} is leaving: ${stuck} was not in sync within ${limitMinutes} minutes`),
  );
});

test('the leader on a slow disk: leadership is moved away, and it is replaced by surge', async () => {
  const before = await cloud.tenant(steady);
  const victim = await pick('leader');
  const replaced = times.measure({
    load,
    scenario: 'slow disk under the leader: leadership away, replaced by surge',
    settings: 'out of service for 120 s first',
    hurt: () => cloud.cloud.hurt.act({ do: 'slow-disk', member: victim.name }),
    detects: ({ message }) => message.startsWith('Repair begins'),
    healthy: without(victim.name),
    deadlineMs: 300_000,
  });
  const { tenant, lap } = await replaced.finally(() => cloud.cloud.hurt.act({ do: 'heal' }));
  expect(lap.failures).toEqual([]);
  expectReplaced(before, victim.name, tenant);
  const told = await lines();
  const at = (what: RegExp) => told.findLastIndex((line) => what.test(line));
  // The repair may begin as soon as all members wait for the leader, before the probes single out its disk.
  const begun = at(new RegExp(`Repair begins: ${victim.name}: `));
  const away = at(new RegExp(`Leadership transferred from ${victim.name}`));
  expect(begun).toBeGreaterThan(-1);
  expect(away).toBeGreaterThan(begun);
  const out = at(new RegExp(`${victim.name}: its disk is slow .* It is taken out of service`));
  expect(out).toBeGreaterThan(away);
  expect(at(/ was promoted to voter\.$/)).toBeGreaterThan(out);
});

describe('ECS and failed calls wrongly report all members of 30 % of the tenants as dead', () => {
  let liedLoad: Load;
  let before: Record<string, TenantDocument>;
  let tasks: string[];
  let claimed: string[];
  let lost: { name: string; taskArn: string };
  const tenants = async () =>
    Object.fromEntries(
      await Promise.all([steady, ...small].map(async (id) => [id, await cloud.tenant(id)] as const)),
    );
  const nannies = (signal: NodeJS.Signals) => {
    for (const id of lied)
      for (const { name } of before[id]!.members) {
        // The keeper's watchdog is frozen too, or it would restart the nanny.
        const { pid, parent: keeper } = nannyOf(cloud.stateDir, name)!;
        const watchdogs = processes().filter((seen) => seen.parent === keeper && seen.pid !== pid);
        for (const frozen of [pid, ...watchdogs.map((seen) => seen.pid)]) process.kill(frozen, signal);
      }
  };
  beforeAll(async () => {
    // The local cloud shares its process with the clients, and cannot answer for nine creates beside them.
    for (const id of small) await cloud.create(id, { members: 1 });
    before = await tenants();
    const zoneOf = (id: string) => before[id]!.members[0]!.zone;
    lied = [...small.slice(0, 2), small.slice(2).find((id) => zoneOf(id) !== zoneOf(small[0]!))!];
    liedLoad = await startLoad(cloud, lied[0]!, { perSecond: 20 });
    await Promise.all([liedLoad.goesOn(), load.goesOn()]);
    tasks = runningTasks();
    claimed = lied.flatMap((id) => before[id]!.members.map(({ taskArn }) => taskArn!));
    cloud.cloud.chaos.claimStopped(claimed, true);
    nannies('SIGSTOP');
    for (const id of lied) await look(cloud, id);
  });
  afterAll(async () => {
    if (claimed) cloud.cloud.chaos.claimStopped(claimed, false);
    if (before) nannies('SIGCONT');
    await liedLoad?.stop().catch(() => {});
  });

  test('an operator is paged for each, and no member is stopped, launched or removed', async () => {
    // The members' disks are in use, although ECS says that the tasks have stopped. This contradiction is reported only
    // when it has lasted for a minute (handover/plan/disks.ts).
    const deadlineMs = 2 * 60_000;
    for (const id of lied)
      await until(
        `a person to be paged for ${id}`,
        () => pagesOf(cloud, id).some((text) => text.includes('is in use, although ECS reports')),
        { deadlineMs, everyMs: 2_000 },
      );
    for (const id of lied) await look(cloud, id);
    await Promise.all([liedLoad.goesOn(100), load.goesOn(1_000)]);
    expect(runningTasks()).toEqual(tasks);
    const now = await tenants();
    for (const id of [steady, ...small]) {
      const members = (tenant: TenantDocument) => tenant.members.map(({ name, etcdId }) => [name, etcdId]);
      expect(members(now[id]!), id).toEqual(members(before[id]!));
      expect(now[id]!.clusterId).toBe(before[id]!.clusterId);
    }
  });

  test('in a storm not even a member that is truly lost is removed, and an operator is paged (S8)', async () => {
    const victim = await pick('follower');
    lost = { name: victim.name, taskArn: victim.taskArn! };
    await lose(victim.name);
    await until(
      'a person to be paged for the storm',
      () => pagesOf(cloud, steady).some((text) => text.includes('"rule":"S8"')),
      { everyMs: 2_000 },
    );
    await Promise.all([liedLoad.goesOn(100), load.goesOn(1_000)]);
    expect(runningTasks()).toEqual(tasks.filter((taskArn) => taskArn !== lost.taskArn));
    expect(namesOf(await cloud.tenant(steady))).toEqual(namesOf(before[steady]!));
  });

  test('when the reports are true again the storm ends, and only the member that is truly lost is replaced', async () => {
    const { tenant } = await times.measure({
      load,
      scenario: 'a member lost in a storm: replaced when the storm is over',
      settings: 'timed from the first correct detection',
      hurt: async () => {
        cloud.cloud.chaos.claimStopped(claimed, false);
        nannies('SIGCONT');
      },
      detects: ({ message }) => message.startsWith(`${lost.name} is leaving`),
      healthy: without(lost.name),
      deadlineMs: 180_000,
    });
    expectReplaced(before[steady]!, lost.name, tenant);
    for (const id of lied) {
      const { members, clusterId } = await calm(cloud, id);
      expect(members.map(({ taskArn }) => taskArn)).toEqual(
        before[id]!.members.map(({ taskArn }) => taskArn),
      );
      expect(clusterId).toBe(before[id]!.clusterId);
    }
  });

  test('a tenant that was wrongly reported as dead lost no acknowledged write', () =>
    expectNothingLost(liedLoad));
});

test('no acknowledged write was lost, and every read was linearizable', async () => {
  await times.finish();
  await expectNothingLost(load);
});
