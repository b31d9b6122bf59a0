import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { losingWrites, losses, withoutDisks } from './support/scenarios/lost-writes.ts';
import { type PatroniCluster, startPatroni } from './support/scenarios/patroni.ts';
import { writeToAll } from './support/scenarios/single-writer.ts';

/** Three real Patroni nodes, set up as in docs/guides/applications.md, keep running while their tenant loses writes. */
const tenantId = 'ha';
const prefix = '/service/ha/';
const folder = mkdtempSync(join(tmpdir(), 'nanny-patroni-etcd-'));
let cloud: TestCloud;
let patroni: PatroniCluster;
let writes: ReturnType<typeof writeToAll>;
let lastRow = 0;
const committed: string[] = [];
const { lose, withEtcd } = losingWrites(() => cloud, tenantId);
const nodeOf = (name: string) => patroni.nodes.find((node) => node.name === name)!;
const configure = (setting: string) => patroni.patronictl('edit-config', '--force', '--set', setting);
const stored = (key: string) => withEtcd((ctl) => ctl.run('get', `${prefix}${key}`, '--print-value-only'));

beforeAll(async () => {
  cloud = await testCloud();
  await cloud.create(tenantId, withoutDisks, 300_000);
  const connect = ['connect', tenantId, '--format', 'patroni', '--user', 'patroni'];
  expect(await cloud.cli(...connect, '--out', folder)).toMatchObject({ code: 0 });
  patroni = await startPatroni(cloud, folder);
  await configure('failsafe_mode=true');
  await until('the failsafe topology', async () => (await stored('failsafe')).includes('n3'));
  patroni.sql('create table kept (n int)');
}, 900_000);
beforeEach(() => {
  const names = patroni.nodes.map(({ name }) => name);
  writes = writeToAll(names, async (name) => {
    const row = ++lastRow;
    await patroni.sqlLater(`insert into kept values (${row})`, nodeOf(name));
    committed.push(`${row}`);
  });
});
afterEach(async ({ task }) => {
  await writes.stop();
  if (task.result?.state !== 'fail') return;
  console.log(patroni.roles.join('\n'));
  for (const { log } of patroni.nodes) console.log(readFileSync(log, 'utf8').slice(-6_000));
  await printTimelines(cloud, [tenantId]);
});
afterAll(async () => {
  await patroni?.stop();
  await cloud?.dispose();
  rmSync(folder, { recursive: true, force: true });
});

/** In failsafe mode the primary also accepts writes without etcd, so it has to be seen to hold the leader key. */
async function resumes(): Promise<void> {
  await patroni.reachEtcd();
  await until('the leader to accept writes', async () => (await stored('leader')) === (await writes.next()));
}

async function expectOnlyPrimary(name: string): Promise<void> {
  const replicas = async () => {
    const streaming = "select count(*) from pg_stat_replication where state = 'streaming'";
    return (await patroni.sqlLater(streaming, nodeOf(name))) === '2';
  };
  await until('two streaming replicas', replicas);
  expect([await patroni.primary(), await stored('leader'), await writes.next()]).toEqual([name, name, name]);
  expect(writes.interleaved()).toEqual([]);
  await writes.stop();
  const rows = new Set(patroni.sql('select n from kept', nodeOf(name)).split('\n'));
  expect(committed.filter((row) => !rows.has(row))).toEqual([]);
  console.log(`No write for ${writes.longestGapMs()} ms`);
}

test.each(losses)(
  'after %s, the primary is still the only one, and has all its rows',
  async (loss) => {
    const primary = await patroni.primary();
    await lose(loss, {
      prefix,
      async write() {
        await configure('postgresql.parameters.work_mem=5MB');
        expect(await stored('config')).toContain('work_mem');
      },
      resumes,
    });
    expect(await stored('config')).not.toContain('work_mem');
    await expectOnlyPrimary(primary);
  },
  900_000,
);

// Otherwise the restored leader key names the former primary, which then promotes itself: `process_healthy_cluster` in
// patroni/ha.py.
test('a restore with --end-leases to a point before a switchover keeps the new primary', async () => {
  const former = await patroni.primary();
  const { name: next } = patroni.nodes.find(({ name }) => name !== former)!;
  await lose('a restore in place', {
    prefix,
    restoreFlags: ['--end-leases'],
    async write() {
      await patroni.patronictl('switchover', '--force', '--leader', former, '--candidate', next);
      await until(`${next} to accept writes`, async () => (await writes.next()) === next);
    },
    resumes,
  });
  await expectOnlyPrimary(next);
}, 900_000);
