import { afterAll, beforeAll, expect, test } from 'vitest';
import type { MemberMetricsPage } from '../../lambdas/features/5-oversight/insights/routes/member-metrics.ts';
import { etcdVersionsAtHand } from '../node-image/src/support/versions.ts';
import { etcd3Client } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { look } from './support/cloud/look.ts';
import { until } from './support/cloud/until.ts';

const timeout = 5 * 60_000;
const versions = await etcdVersionsAtHand();
const nameOf = (version: string) => `v${version.replaceAll('.', '-')}`;

let cloud: TestCloud;
beforeAll(async () => {
  cloud = await testCloud();
  await Promise.all(versions.map((version) => cloud.create(nameOf(version), { members: 1, version })));
}, timeout);
afterAll(() => cloud?.dispose());

const samplesOf = async (tenantId: string) =>
  (await cloud.api.call<MemberMetricsPage>({ method: 'GET', path: `/v1/tenants/${tenantId}/metrics` })).items;
const slowly = { everyMs: 2_000, deadlineMs: 120_000 };

test.each(versions)(
  'etcd %s: the metrics show a burst of requests, and watchers',
  { timeout },
  async (version) => {
    const tenantId = nameOf(version);
    const idle = await until('a sample', async () => (await samplesOf(tenantId)).at(-1), slowly);
    expect(idle).toMatchObject({ writes: 0, leaderChanges: 0 });
    expect(idle.reads).toBeLessThan(4);
    const client = await etcd3Client(cloud, tenantId);
    const watchers = await Promise.all(
      [1, 2, 3, 4, 5].map((n) => client.watch().key(`watched/${n}`).create()),
    );
    for (let round = 0; round < 20; round += 1) {
      const keys = Array.from({ length: 100 }, (_, n) => `burst/${round}/${n}`);
      await Promise.all(keys.map((key) => client.put(key).value('x').exec()));
      await Promise.all(keys.slice(0, 25).map((key) => client.get(key).exec()));
    }
    const endedAt = Date.now();
    const samples = await until(
      'an idle sample after the burst',
      async () => {
        const all = await samplesOf(tenantId);
        return Date.parse(all.at(-1)!.at) > endedAt + 10_000 && all;
      },
      slowly,
    );
    // A period is 10 s long, give or take the second between two samples of the nanny.
    const total = (metric: 'reads' | 'writes') =>
      samples.reduce((sum, each) => sum + (each[metric] - idle[metric]) * 10, 0);
    expect(Math.abs(total('writes') / 2_000 - 1)).toBeLessThan(0.2);
    expect(Math.abs(total('reads') / 500 - 1)).toBeLessThan(0.2);
    const peak = samples.reduce((a, b) => (b.writes > a.writes ? b : a));
    expect(peak.requestP99Ms).toBeGreaterThanOrEqual(peak.requestP50Ms!);
    expect(peak.syncP99Ms).toBeGreaterThan(0);
    expect(samples.at(-1)).toMatchObject({ writes: 0 });
    expect([5, 6]).toContain(samples.at(-1)!.watchers);
    expect((await cloud.cli('logs', tenantId)).stdout).not.toContain('member metrics');

    await client.kv.compact({ revision: 1_500 });
    await until('the tenant to show its revisions', async () => {
      await look(cloud, tenantId);
      return (await cloud.cli('get', tenantId)).stdout.includes('Revision    2001, compacted up to 1500');
    });
    await Promise.all(watchers.map((watcher) => watcher.cancel()));
    client.close();
  },
);

test('a loop that fills the database causes a warning with the remaining time', { timeout }, async () => {
  await cloud.create('filling', { members: 1, quotaMiB: 64 });
  const client = await etcd3Client(cloud, 'filling');
  let key = 0;
  const warning = await until(
    'the warning on the timeline',
    async () => {
      // Stays below the 85 % at which a repair would begin.
      for (const end = Math.min(key + 4, 190); key < end; key += 1)
        await client.put(`reports/${key}`).value(Buffer.alloc(256 * 1024));
      const { items } = await cloud.api.call<{ items: { message: string }[] }>({
        method: 'GET',
        path: '/v1/tenants/filling/timeline',
      });
      return items.find(({ message }) => message.includes('GrowingFast'));
    },
    { everyMs: 500, deadlineMs: 90_000 },
  );
  client.close();
  expect(warning.message).toMatch(
    /will reach the quota in about \d+ (second|minute)s?\. Run "nanny top filling"/,
  );
});
