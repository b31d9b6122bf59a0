import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Operation } from '../../lambdas/model/operation.ts';
import type { EtcdClient } from '../../node-image/src/etcd/client.ts';
import { etcdVersionsAtHand } from '../node-image/src/support/versions.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { askAws } from './support/cloud/truth.ts';
import { until } from './support/cloud/until.ts';
import { outlivesTest, RecordedHistory } from './support/history/recorded-history.ts';
import { startLoad } from './support/load/load.ts';
import { backingUp } from './support/scenarios/backing-up.ts';
import { namesOf } from './support/scenarios/operating.ts';
import { keysIn } from './support/scenarios/tenant-keys.ts';
import { makeUsers, rootClient, wrongWithUsers } from './support/scenarios/tenant-users.ts';

/** A restored state may be this much older than the requested time, because a watch reports changes with that delay. */
const lateMs = 1_000;

let cloud: TestCloud;
beforeAll(async () => {
  cloud = await testCloud();
});
afterAll(async () => {
  if (cloud) await printTimelines(cloud, ['acme', 'copy', 'older', 'again', 'then']);
  await cloud?.dispose();
});

async function remove(tenantId: string): Promise<void> {
  const path = `/v1/tenants/${tenantId}?finalBackup=false`;
  await cloud.api.call<{ operation: Operation }>({ method: 'DELETE', path });
  await until(`${tenantId} to be gone`, async () => (await cloud.cli('get', tenantId)).code === 1);
}

describe('a clone of a cluster of three', () => {
  const backups = backingUp(() => cloud, 'acme');
  beforeAll(async () => {
    await cloud.create('acme', { recovery: 'auto', members: 3 });
    await makeUsers(cloud, 'acme');
    await backups.full();
  });

  test('has every write that is older than one delta interval, and no write to its source fails meanwhile', async () => {
    const before = await cloud.tenant('acme');
    const load = await startLoad(cloud, 'acme');
    try {
      await load.goesOn(2_000);
      const deltaAgo = Date.now();
      await load.goesOn(2_000);
      const report = await backups.restore({ to: 'newest', into: 'copy' });
      await load.goesOn(200);
      const { failed, lost, invented, acknowledged, answeredAt, longestGapMs } = await load.stop();
      console.log(`acme meanwhile: ${acknowledged} writes, longest gap ${Math.round(longestGapMs)} ms`);
      expect([failed, lost, invented]).toEqual([[], [], []]);
      expect(report.lost).toBeNull();
      const there = new Set((await keysIn(cloud, 'copy')).map((line) => line.split(' ')[0]));
      const old = [...answeredAt].filter(([, at]) => at < deltaAgo).map(([number]) => `load/n/${number}`);
      expect(old.length).toBeGreaterThan(1_000);
      const missing = old.filter((key) => !there.has(key));
      expect(missing).toEqual([]);
    } finally {
      await load.stop();
    }
    const [source, copy] = [await cloud.tenant('acme'), await cloud.tenant('copy')];
    expect([source.clusterId, namesOf(source)]).toEqual([before.clusterId, namesOf(before)]);
    expect(copy.clusterId).not.toBe(source.clusterId);
    expect(copy.dnsName).not.toBe(source.dnsName);
  });

  test('has the users and passwords of its source, and is independent of it', async () => {
    expect(await wrongWithUsers(cloud, 'copy')).toEqual([]);
    const client = await rootClient(cloud, 'copy');
    await client.call('put', { key: Buffer.from('k/only-here'), value: Buffer.from('x') });
    client.close();
    expect((await keysIn(cloud, 'acme')).filter((line) => line.startsWith('k/only-here'))).toEqual([]);
  });

  test('is backed up automatically, under its own name', async () => {
    await backingUp(() => cloud, 'copy').full();
    const { backups: own } = await backingUp(() => cloud, 'copy').list();
    const keys = own.map(({ key }) => key);
    // The snapshot that the clone started from counts as its first full snapshot (decisions/0120).
    expect(keys.filter((key) => !/\/copy\/1\/(full|prepared)\//.test(key))).toEqual([]);
    expect(keys.some((key) => key.includes('/full/'))).toBe(true);
    await remove('copy');
    expect(await askAws(cloud).tasks('RUNNING', 'copy')).toEqual([]);
  });
});

describe('a tenant of one member, one minor of etcd behind', async () => {
  const older = (await etcdVersionsAtHand()).find((version) => version.startsWith('3.5.'));
  const backups = backingUp(() => cloud, 'older');
  let client: EtcdClient;
  let history: RecordedHistory;

  beforeAll(async () => {
    await cloud.create('older', { members: 1, ...(older && { version: older }) });
    await backups.full();
    client = await rootClient(cloud, 'older');
    history = await RecordedHistory.begin(client, outlivesTest);
    await history.go(150);
    await client.call('compact', { revision: String(history.last.revision - 20) });
    await backups.full();
    await history.go(150);
    await backups.shipped(history.last.revision);
  });
  afterAll(() => client?.close());

  const somewhere = () => history.moments[1 + Math.floor(Math.random() * (history.moments.length - 1))]!;

  test('five clones by revision or time, on the next minor, have every key as it was then', async () => {
    const { moments } = history;
    const revisions = [somewhere(), somewhere(), moments.at(-2)!];
    const [from, to] = [moments[2]!.surelyBy, moments.at(-2)!.surelyBy];
    const times = [0, 1].map(() => from + Math.random() * (to - from));
    const targets = [
      ...revisions.map(({ revision }) => ({ to: revision, may: { least: revision, most: revision } })),
      ...times.map((time) => ({ to: new Date(time).toISOString(), may: history.within(time, lateMs) })),
    ];
    for (const [n, { to, may }] of targets.entries()) {
      const into = `then-${n}`;
      const { revision } = await backups.restore({ to, into, version: '3.6' });
      console.log(`${into}: asked for ${to}, got ${revision} (${JSON.stringify(may)})`);
      expect(revision).toBeGreaterThanOrEqual(may.least);
      expect(revision).toBeLessThanOrEqual(may.most);
      expect(await keysIn(cloud, into)).toEqual(history.at(revision).keys);
      expect((await cloud.tenant(into)).version).toMatch(/^3\.6\./);
      await remove(into);
    }
  });
});

test('after a name is reused, the deleted tenant can be restored by id, into a new tenant or over the current one', async () => {
  const write = async (key: string) => {
    const client = await rootClient(cloud, 'again');
    await client.call('put', { key: Buffer.from(`k/${key}`), value: Buffer.from('x') });
    client.close();
  };
  const former = (await cloud.create('again', { members: 1 })).id;
  await write('former');
  const setUser = (name: string) => cloud.cli('user', 'set', 'again', name, '--read-prefix', 'k/');
  const usersIn = async (tenantId: string) => Object.keys((await cloud.tenant(tenantId)).spec.users);
  expect(await setUser('former')).toMatchObject({ code: 0 });
  await backingUp(() => cloud, 'again').full();
  await remove('again');
  const present = (await cloud.create('again', { members: 1 })).id;
  await write('present');
  expect(await setUser('present')).toMatchObject({ code: 0 });
  await backingUp(() => cloud, 'again').full();

  const { stdout } = await cloud.cli('deleted', 'again');
  expect(stdout).toMatch(new RegExp(`${present} .* no \\(current\\) [^]*${former} `));
  const across = ['restore', 'again', '--from-deleted', former, '--to', 'newest'];
  expect(await cloud.cli(...across, '--into', 'then', '--wait')).toMatchObject({ code: 0 });
  const had = (await keysIn(cloud, 'then')).map((line) => line.split(' ')[0]);
  expect([had.includes('k/former'), had.includes('k/present')]).toEqual([true, false]);
  expect((await keysIn(cloud, 'again')).some((line) => line.startsWith('k/present '))).toBe(true);

  expect(await cloud.cli(...across, '--yes', '--wait')).toMatchObject({ code: 0 });
  expect(await keysIn(cloud, 'again')).toEqual(await keysIn(cloud, 'then'));
  expect((await cloud.tenant('again')).id).toBe(present);
  expect([await usersIn('then'), await usersIn('again')]).toEqual([['former'], ['present']]);
  const told = (await cloud.cli('timeline', 'again')).stdout;
  expect(told).toContain(`of the deleted tenant again with the id ${former}`);
  for (const tenantId of ['again', 'then']) await remove(tenantId);
}, 300_000);
