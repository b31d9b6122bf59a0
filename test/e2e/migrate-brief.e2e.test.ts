import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import type { EtcdClient } from '../../node-image/src/etcd/client.ts';
import { etcdctl } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { withLostAnswers } from './support/cloud/lost-answers.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { finishMigration, startMigrate, succeeds } from './support/scenarios/migrating.ts';
import { startSource } from './support/scenarios/source-cluster.ts';
import { rootClient } from './support/scenarios/tenant-users.ts';

let cloud: TestCloud;
beforeAll(async () => {
  cloud = await testCloud();
});
afterAll(async () => {
  if (cloud) await printTimelines(cloud, ['moved']);
  await cloud?.dispose();
});

test('under three writers no acknowledged write is lost, all hashes are equal, and a watch resumes', async () => {
  const source = await startSource();
  let isWriting = true;
  onTestFinished(() => {
    isWriting = false;
    return source.dispose();
  });
  const acknowledged = new Map<number, string>();
  let target: EtcdClient | undefined;
  const writers = [0, 1, 2].map(async (index) => {
    const own = source.client(index);
    for (let n = 0; isWriting; n += 1) {
      const key = `w${index}/${n}`;
      const put = await (target ?? own).call('put', { key: Buffer.from(key) }).catch(() => undefined);
      if (put) acknowledged.set(Number(put.header!.revision), key);
      await sleep(25);
    }
  });
  await until('some writes', () => acknowledged.size > 30);
  await source.ctl('compact', '10');
  const lease = (await source.ctl('lease', 'grant', '600')).split(' ')[1]!;

  // Each of its commands has to repeat each request.
  const lossy = await withLostAnswers(cloud);
  const { stdout } = await succeeds(startMigrate(lossy, source, 'moved', '--yes', '--json'));
  const { tenant, pauseSeconds } = JSON.parse(stdout);
  const { revision } = tenant.migration.attempt.expected;
  console.log(`paused for ${pauseSeconds} s, predicted ${tenant.migration.rehearsal.pauseSeconds} s`);
  expect(await source.takesWrites()).toBe(false);
  expect(Math.max(...acknowledged.keys())).toBeLessThanOrEqual(revision);
  const client = await rootClient(cloud, 'moved');
  onTestFinished(() => client.close());
  target = client;
  await until('writes on the tenant', () => Math.max(...acknowledged.keys()) > revision + 30);
  isWriting = false;
  await Promise.all(writers);

  const ctl = await etcdctl(cloud, 'moved');
  onTestFinished(() => ctl.dispose());
  const args = ['endpoint', 'hashkv', `--rev=${revision}`, '-w', 'json'];
  const answers = [...JSON.parse(await source.ctl(...args)), ...JSON.parse(await ctl.run(...args))];
  expect(answers.map(({ HashKV }) => HashKV.hash)).toEqual(Array(6).fill(answers[0].HashKV.hash));
  expect(await ctl.run('lease', 'list')).toContain(lease);
  expect(await ctl.run('auth', 'status')).toContain('Authentication Status: true');

  const watched = new Map<number, string>();
  const last = Math.max(...acknowledged.keys());
  for await (const { events } of client.watch(11, 30_000, new AbortController().signal)) {
    for (const { kv } of events) watched.set(Number(kv!.modRevision), kv!.key.toString());
    if (watched.has(last)) break;
  }
  expect([...watched.keys()].slice(0, last - 10)).toEqual(
    Array.from({ length: last - 10 }, (_, n) => 11 + n),
  );
  expect([...acknowledged].filter(([at, key]) => at > 10 && watched.get(at) !== key)).toEqual([]);

  const finished = await finishMigration(lossy, source, 'moved');
  expect(finished.stdout).toMatch(/taken no write[\s\S]*grace of 1 lease/);
  expect(
    Number(/remaining\((\d+)s\)/.exec(await ctl.run('lease', 'timetolive', lease))![1]),
  ).toBeLessThanOrEqual(600);
});
