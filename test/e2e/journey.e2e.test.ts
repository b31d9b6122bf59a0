/** Every CI run takes one tenant through the main jobs, while the same clients write and read. */
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import type { Discarded } from '../../contracts/api/restore/discarded.ts';
import type { TestCloud } from './support/cloud/cloud.ts';
import { etcdWitness, isWhole } from './support/cloud/etcd-truth.ts';
import { everythingGone } from './support/cloud/gone.ts';
import { offered } from './support/cloud/offered.ts';
import { askAws } from './support/cloud/truth.ts';
import { until } from './support/cloud/until.ts';
import { checkHistory } from './support/history/linearizability.ts';
import { historyWithout, writesIn } from './support/load/discarded.ts';
import type { Load } from './support/load/load.ts';
import { isStall } from './support/load/stalls.ts';
import { calm } from './support/recovery-times/times.ts';
import { backingUp } from './support/scenarios/backing-up.ts';
import { changingVersions, patientSpec } from './support/scenarios/changing-versions.ts';
import { namesOf, operating } from './support/scenarios/operating.ts';
import { makeUsers, wrongWithUsers } from './support/scenarios/tenant-users.ts';
import { Stage } from './support/stage.ts';

const stage = new Stage();
const { tenantId } = stage;
let cloud: TestCloud;
let load: Load;
const { change, lose } = operating(() => cloud, tenantId);
const backups = backingUp(() => cloud, tenantId);
const { versions } = changingVersions(() => cloud, tenantId);

/** The time of the restore, and the revisions that it says it has discarded. */
let restored: { at: number; discarded: Discarded };

beforeAll(async () => {
  cloud = await stage.enter({ recovery: 'auto', ...patientSpec });
  await makeUsers(cloud, tenantId);
  load = await stage.load();
});

/** Waits until etcd itself shows the wanted number of serving voters, and the clients write again. */
async function whole(isDone = (_truth) => true) {
  const { spec } = await cloud.tenant(tenantId);
  const witness = await etcdWitness(cloud, tenantId);
  const isServing = async () => {
    const truth = await witness.look();
    return isWhole(truth, spec.members) && isDone(truth);
  };
  await until('all members to serve', isServing, { deadlineMs: 240_000 }).finally(() => witness.close());
  const tenant = await calm(cloud, tenantId);
  await load.goesOn();
  await load.settles();
  return tenant;
}

async function withoutFailedWrites(act) {
  await load.lap();
  const result = await act();
  expect((await load.lap()).failures.filter((message) => !isStall(message))).toEqual([]);
  return result;
}

const changed = (spec) =>
  withoutFailedWrites(async () => {
    await cloud.ended(await change(spec), 240_000);
    return whole();
  });

test('a new tenant serves from three zones', async () => {
  const { members } = await whole();
  expect(new Set(members.map(({ zone }) => zone)).size).toBe(3);
});

test('a lost leader is replaced, and no write fails', async () => {
  const before = await cloud.tenant(tenantId);
  const leader = before.members.find(({ isLeader }) => isLeader);
  const after = await withoutFailedWrites(async () => {
    await lose(leader.name);
    return whole(({ members }) => members.every(({ etcdId }) => etcdId !== leader.etcdId));
  });
  expect(namesOf(after)).not.toContain(leader.name);
  expect(after.clusterId).toBe(before.clusterId);
});

test('a lost quorum is recovered automatically', async () => {
  const before = await cloud.tenant(tenantId);
  const survivor = before.members.find(({ isLeader }) => !isLeader);
  await Promise.all(before.members.filter((member) => member !== survivor).map(({ name }) => lose(name)));
  const after = await whole(({ clusterId }) => clusterId !== before.clusterId);
  expect(after.clusterId).not.toBe(before.clusterId);
});

test('a restore to a time starts a new cluster', async () => {
  await backups.full();
  await load.goesOn();
  // No write is in flight at that time, so each is either before or after it.
  await load.hold(true);
  await sleep(1_500);
  const at = Date.now();
  await sleep(500);
  await load.hold(false);
  await load.goesOn();
  const before = await cloud.tenant(tenantId);
  const { discarded } = await backups.restore({ to: new Date(at).toISOString() });
  restored = { at, discarded };
  expect((await whole()).clusterId).not.toBe(before.clusterId);
});

test('the tenant grows to five members and shrinks to three, and no write fails', async () => {
  expect((await changed({ members: 5 })).members).toHaveLength(5);
  expect((await changed({ members: 3 })).members).toHaveLength(3);
});

test('every member gets a newer etcd, and no write fails', async () => {
  const [version] = await offered(cloud, '3.7');
  expect(await versions()).not.toContain(version);
  await changed({ version });
  expect(await versions()).toEqual([version, version, version]);
});

test('only the writes after the time of the restore are lost, and all other answers are linearizable', async () => {
  const { at, discarded } = restored;
  await load.goesOn(Math.max(0, 1_001 - load.figures().acknowledged));
  const report = await load.stop();
  const lost = writesIn(report, discarded);
  console.log(`${report.acknowledged} writes acknowledged, ${lost.length} of them discarded by the restore`);
  expect([new Set(report.lost), report.invented]).toEqual([new Set(lost), []]);
  const late = [...report.revisions]
    .filter(([number, revision]) => revision <= discarded.lastRevision && report.answeredAt.get(number) > at)
    .map(([number]) => number);
  expect(late.length).toBeGreaterThan(0);
  expect(lost).toEqual(late);
  expect(lost.length).toBeLessThanOrEqual(discarded.revisions);
  expect(checkHistory(historyWithout(report, discarded))).toEqual({ linearizable: true });
});

test('the users still have their passwords and permissions', async () => {
  expect(await wrongWithUsers(cloud, tenantId)).toEqual([]);
});

test('a deletion leaves no task, DNS record or volume', async () => {
  const aws = askAws(cloud);
  onTestFinished(() => aws.close());
  expect(await cloud.cli('delete', tenantId, '--yes', '--wait')).toMatchObject({ code: 0 });
  await everythingGone(cloud, aws);
});
