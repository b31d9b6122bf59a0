import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import type { MemberDocument, TenantDocument } from '../../lambdas/api-kit/tenant-document.ts';
import { taskIdOf } from '../../lambdas/model/members.ts';
import type { Operation } from '../../lambdas/model/operation.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { etcdWitness } from './support/cloud/etcd-truth.ts';
import { type KeyObserver, observeKeys } from './support/cloud/observer.ts';
import { isThorough } from './support/cloud/runtime.ts';
import { printTimelines, timelineOf } from './support/cloud/timeline.ts';
import { askAws } from './support/cloud/truth.ts';
import { until } from './support/cloud/until.ts';
import { checkHistory } from './support/history/linearizability.ts';
import { historyWithout, writesIn } from './support/load/discarded.ts';
import { type Load, startLoad, usualLoad } from './support/load/load.ts';
import { expectNothingLost } from './support/load/nothing-lost.ts';
import { calm, recoveryTimes } from './support/recovery-times/times.ts';
import {
  type KeptMember,
  keepMember,
  runTaskAgain,
  startEtcdAgain,
  startNannyAgain,
} from './support/scenarios/by-hand.ts';
import { expectReissued, grantWithKey, type HeldLease } from './support/scenarios/leases.ts';

let cloud: TestCloud;
beforeAll(async () => {
  cloud = await testCloud();
});
afterAll(async () => {
  if (cloud) await printTimelines(cloud, ['alone', ...(isThorough ? ['compared'] : []), 'asked']);
  await cloud?.dispose();
});

/** Stops tasks at once, as if their hosts were lost: nothing is handed over. Only EBS volumes remain. */
const lose = (members: readonly MemberDocument[]): Promise<unknown> =>
  Promise.all(members.map(({ name }) => cloud.cloud.hurt.act({ do: 'stop-task', member: name, hard: true })));

/** Loses the leader and one follower. @returns the survivor */
const loseTwo = async ({ members }: TenantDocument): Promise<MemberDocument> => {
  const survivor = members.find(({ isLeader }) => !isLeader)!;
  await lose(members.filter((member) => member !== survivor));
  return survivor;
};

const namesOf = ({ members }: TenantDocument): string[] => members.map(({ name }) => name).sort();

const said = async (tenantId: string): Promise<string[]> =>
  (await timelineOf(cloud, tenantId)).map(({ message }) => message);

const revisionIn = (lines: readonly string[], pattern: RegExp): number => {
  const found = lines.map((line) => pattern.exec(line)?.[1]).find((revision) => revision !== undefined);
  if (found === undefined) throw new Error(`No line of the timeline matches ${pattern}.`);
  return Number(found);
};

function expectInOrder(lines: readonly string[], patterns: readonly RegExp[]): void {
  const order = patterns.map((pattern) => lines.findIndex((line) => pattern.test(line)));
  expect(order).not.toContain(-1);
  expect(order).toEqual(order.toSorted((a, b) => a - b));
}

describe('two of three members are lost with their disks, policy auto', () => {
  const tenantId = 'alone';
  let before: TenantDocument;
  let after: TenantDocument;
  let survivor: MemberDocument;
  let lease: HeldLease;
  let load: Load;
  let observer: KeyObserver;
  let times: ReturnType<typeof recoveryTimes<'remediate-quorum'>>;
  beforeAll(async () => {
    before = await cloud.create(tenantId, { recovery: 'auto', volume: 'ephemeral' });
    lease = await grantWithKey(cloud, tenantId, 'lock');
    load = await startLoad(cloud, tenantId, usualLoad);
    observer = observeKeys(cloud, tenantId, 'load/n/');
    times = recoveryTimes(cloud, 'remediate-quorum');
    await load.goesOn(400);
    await until('the observer to see writes', () => observer.observed().events > 200);
    await times.measure({
      load,
      scenario: 'two of three lost with their disks: new incarnation from the survivor',
      hurt: async () => {
        survivor = await loseTwo(await cloud.tenant(tenantId));
      },
      healthy: ({ clusterId }) => clusterId !== before.clusterId,
      deadlineMs: 180_000,
    });
    after = await cloud.tenant(tenantId);
  });
  afterAll(async () => {
    await observer?.stop();
    await load?.stop().catch(() => {});
  });

  test('the tenant is writable again automatically, as a new cluster in which the survivor has kept its task', async () => {
    await load.goesOn();
    expect(after).toMatchObject({ phase: 'available', remediation: null });
    expect(after.clusterId).not.toBe(before.clusterId);
    expect(after.members.filter(({ name }) => namesOf(before).includes(name))).toMatchObject([
      { name: survivor.name, taskArn: survivor.taskArn },
    ]);
    expect(new Set(after.members.map(({ zone }) => zone)).size).toBe(3);
  });

  test('the timeline says what is lost before the new cluster starts', async () => {
    const { name } = survivor;
    expectInOrder(await said(tenantId), [
      /^The old cluster is sealed/,
      new RegExp(`^${name} has built a new cluster from its data`),
      new RegExp(`^Best source is ${name} .* Anything written after revision \\d+ is lost`),
      new RegExp(
        `^The old cluster is fenced\\. Incarnation 2 begins from revision \\d+ on ${name}, which holds the only copy`,
      ),
      new RegExp(`^${name} runs the new cluster`),
    ]);
  });

  test('a watcher never sees a revision decrease; it gets a compaction error and reads all keys again', async () => {
    const { last } = observer.observed();
    await until('the observer to see more', () => observer.observed().last > last);
    const { wentBack, relisted } = observer.observed();
    expect(wentBack).toEqual([]);
    expect(relisted).toHaveLength(1);
    const first = revisionIn(await said(tenantId), /revisions continue from (\d+)/);
    expect(relisted[0]!.from).toBeLessThan(first);
    expect(relisted[0]!.to).toBeGreaterThanOrEqual(first);
    expect(relisted[0]!.why).toContain('required revision has been compacted');
  });

  test('exactly the writes that had not reached the survivor are lost, and all other answers are linearizable', async () => {
    await observer.stop();
    await times.finish();
    const report = await load.stop();
    const lines = await said(tenantId);
    const saved = revisionIn(lines, /Incarnation 2 begins from revision (\d+)/);
    const first = revisionIn(lines, /revisions continue from (\d+)/);
    const discarded = { afterRevision: saved, lastRevision: first - 1 };
    const tail = writesIn(report, discarded);
    console.log(
      `${report.acknowledged} writes acknowledged, ${report.lost.length} of them lost (${tail.length} were acknowledged after revision ${saved}); no write for ${report.longestGapMs} ms`,
    );
    expect([...report.lost].sort()).toEqual(tail.sort());
    expect(checkHistory(historyWithout(report, discarded))).toEqual({ linearizable: true });
  });

  test('the holder of a lease finds out, and its key keeps its TTL', () =>
    expectReissued(cloud, tenantId, lease));
});

describe.runIf(isThorough)('two of three members are lost at once, and their disks remain', () => {
  const tenantId = 'compared';
  let load: Load;
  afterAll(() => load?.stop().catch(() => {}));

  test('a disk is compared with the survivor first, and no acknowledged write is lost', async () => {
    const before = await cloud.create(tenantId, { recovery: 'auto', volume: 'ebs' });
    load = await startLoad(cloud, tenantId);
    const times = recoveryTimes(cloud, 'remediate-quorum');
    await load.goesOn(400);
    await times.measure({
      load,
      scenario: 'two of three lost at once, their disks kept: disks compared with the survivor first',
      hurt: async () => loseTwo(await cloud.tenant(tenantId)),
      healthy: ({ clusterId }) => clusterId !== before.clusterId,
      deadlineMs: 240_000,
    });
    // Whether the survivor or a disk becomes the source depends on the writes that were in flight.
    expectInOrder(await said(tenantId), [
      /are compared\. The disks of .* are kept/,
      /^The disk of \w+ (reaches revision \d+|holds nothing newer)/,
      /^The old cluster is fenced\. Incarnation 2 begins/,
    ]);
    await load.goesOn(1_001);
    await times.finish();
    // Writes fail while there is no quorum.
    await expectNothingLost(load, () => true);
  });
});

describe('two of three members are lost with their disks, policy approve', () => {
  const tenantId = 'asked';
  const folder = mkdtempSync(join(tmpdir(), 'nanny-kept-'));
  let before: TenantDocument;
  let waiting: TenantDocument;
  let load: Load;
  let kept: KeptMember[];
  beforeAll(async () => {
    before = await cloud.create(tenantId, { recovery: 'approve', volume: 'ephemeral' });
    load = await startLoad(cloud, tenantId, { perSecond: 50, hotKeys: 0 });
    await load.goesOn();
    const { members } = await cloud.tenant(tenantId);
    const survivor = members.find(({ isLeader }) => !isLeader)!;
    const lost = members.filter((member) => member !== survivor);
    kept = lost.map((member) => keepMember(cloud, member, folder, { stay: true }));
    await lose(lost);
    waiting = await until('the tenant to wait for approval', async () => {
      const tenant = await cloud.tenant(tenantId);
      return tenant.remediation?.waitsForApproval && tenant;
    });
  });
  afterAll(async () => {
    await load?.stop().catch(() => {});
    rmSync(folder, { recursive: true });
  });

  test('the recovery waits, says what would be lost and how to approve it, and touches no member', async () => {
    expect(waiting).toMatchObject({ phase: 'recovering', clusterId: before.clusterId });
    const { id, text, revision } = waiting.question!;
    expect(text).toMatch(new RegExp(`Best source is .* Anything written after revision ${revision} is lost`));
    const { code, stdout } = await cloud.cli('get', tenantId);
    expect(code).toBe(0);
    expect(stdout).toMatch(new RegExp(`nanny --state \\S+ approve ${tenantId} --question ${id}`));
    expect((await said(tenantId)).filter((line) => line.includes('has built a new cluster'))).toEqual([]);
    expect(namesOf(waiting)).toEqual(namesOf(before));
  });

  test('nanny approve: the recovery continues and the tenant is writable again', async () => {
    const { code, stderr } = await cloud.cli('approve', tenantId, '--question', waiting.question!.id);
    expect(stderr).toBe('');
    expect(code).toBe(0);
    const after = await calm(cloud, tenantId, 180_000);
    expect(after.clusterId).not.toBe(before.clusterId);
    await load.goesOn();
    const operations = await cloud.api.all<Operation>(`/v1/tenants/${tenantId}/operations`);
    expect(operations[0]).toMatchObject({ kind: 'recover', state: 'succeeded' });
  });

  test('old members that are started again by hand neither come back nor form a second cluster', async () => {
    const whole = await cloud.tenant(tenantId);
    // A majority of the old cluster, with certificates and data. Outside of their tasks these nannies start no etcd.
    const nannies = kept.map(startNannyAgain);
    onTestFinished(async () => void (await Promise.all(nannies.map((nanny) => nanny.stop()))));
    for (const nanny of nannies) {
      expect(await nanny.exitCode).not.toBe(0);
      expect(nanny.output()).not.toContain('etcd started');
    }
    const oldEtcd = startEtcdAgain(kept[0]!);
    try {
      // These are new tasks with the names of old members. Join does not know them, and they have no data.
      const tasks = await Promise.all(kept.map((member) => runTaskAgain(cloud, member)));
      const aws = askAws(cloud);
      await until('the tasks to have ended', async () => {
        // ECS lists a new task late, so one that is missing from the running tasks may not have begun yet.
        const stopped = await aws.tasks('STOPPED');
        return tasks.every((task) => stopped.includes(task));
      });
      aws.close();
      tasks.forEach((task, index) => {
        const log = readFileSync(join(cloud.stateDir, 'logs', 'tasks', `${taskIdOf(task)}.log`), 'utf8');
        expect(log).toContain(`Leaving: ${kept[index]!.member.name} is not a member of ${tenantId}`);
        expect(log).not.toContain('etcd started');
      });
      // The old etcd finds the survivor at its old address, but as a member of another cluster.
      await until('the old etcd to be refused', () => /cluster ID mismatch/i.test(oldEtcd.output()));
      expect(oldEtcd.output()).not.toContain('ready to serve client requests');
      const witness = await etcdWitness(cloud, tenantId);
      const truth = await witness.look();
      witness.close();
      expect(truth.clusterId).toBe(whole.clusterId);
      expect(truth.members.map(({ name }) => name).sort()).toEqual(namesOf(whole));
      await load.goesOn();
      expect(await calm(cloud, tenantId)).toMatchObject({ clusterId: whole.clusterId, phase: 'available' });
    } finally {
      await oldEtcd.stop();
    }
  });

  test('exactly the writes that had not reached the survivor are lost', async () => {
    const report = await load.stop();
    const lines = await said(tenantId);
    const saved = revisionIn(lines, /Incarnation 2 begins from revision (\d+)/);
    const first = revisionIn(lines, /revisions continue from (\d+)/);
    expect([...report.lost].sort()).toEqual(
      writesIn(report, { afterRevision: saved, lastRevision: first - 1 }).sort(),
    );
  });
});
