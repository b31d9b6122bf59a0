import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { newClusters } from './support/scenarios/new-clusters.ts';
import { type PatroniCluster, startPatroni } from './support/scenarios/patroni.ts';

/** The real Patroni logs in with a password, and is never restarted while its etcd cluster is replaced. */
const tenantId = 'ha';
const folder = mkdtempSync(join(tmpdir(), 'nanny-patroni-etcd-'));
let cloud: TestCloud;
let patroni: PatroniCluster;
const { ways, whole } = newClusters(() => cloud, tenantId);

beforeAll(async () => {
  cloud = await testCloud();
  await cloud.create(tenantId, { members: 3, recovery: 'auto', quorumLossConfirmSeconds: 10 });
  const connect = ['connect', tenantId, '--format', 'patroni', '--prefix', '/service/'];
  expect(await cloud.cli(...connect, '--out', folder)).toMatchObject({ code: 0 });
  patroni = await startPatroni(cloud, folder);
  patroni.sql('create table kept (n int)');
  await whole();
}, 900_000);
afterEach(({ task }) => {
  if (task.result?.state !== 'fail') return;
  console.log(patroni?.roles.join('\n'));
  for (const { log } of patroni.nodes) console.log(readFileSync(log, 'utf8').slice(-6_000));
  return printTimelines(cloud, [tenantId]);
});
afterAll(async () => {
  await patroni?.stop();
  await cloud?.dispose();
  rmSync(folder, { recursive: true, force: true });
});

/** Waits until a node has reached etcd since this call, is the primary, and takes a write. @returns the seconds taken */
async function writable(): Promise<number> {
  const since = Date.now();
  const write = async () => {
    const name = await patroni.primary();
    const node = patroni.nodes.find((each) => each.name === name)!;
    if ((await node.ask<{ dcs_last_seen: number }>('/patroni')).dcs_last_seen * 1_000 <= since) return false;
    return patroni.sql('insert into kept values (1)', node) === 'INSERT 0 1';
  };
  await until('a writable primary', write, { deadlineMs: 60_000 });
  const seconds = (Date.now() - since) / 1_000;
  await patroni.reachEtcd(since);
  return seconds;
}

const demoted = async () => {
  await until('no primary', () =>
    patroni.primary().then(
      () => false,
      (error) => error.message === 'primaries: none',
    ),
  );
};

test.each(Object.keys(ways))(
  'PostgreSQL has a writable primary within 60 s after %s',
  async (way) => {
    await ways[way](demoted);
    console.log(`Writable ${(await writable()).toFixed(1)} s after ${way}`);
    await whole();
  },
  900_000,
);

test('a change of users and roles costs no failover', async () => {
  const before = patroni.roles.length;
  for (const command of [
    'user add other:secret',
    'role add other',
    'role grant-permission other --prefix=true read /other/',
    'user grant-role other other',
    'user delete other',
  ]) {
    expect(await cloud.cli('etcdctl', tenantId, '--', ...command.split(' '))).toMatchObject({ code: 0 });
  }
  await writable();
  await writable();
  expect(patroni.roles.slice(before)).toEqual([]);
});
