import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { TopDocument } from '../../client/text/data/documents.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { until } from './support/cloud/until.ts';
import { printedFlags } from './support/kubernetes/api-server.ts';
import { type KubeApiserver, launchKubeApiserver } from './support/kubernetes/kube-apiserver.ts';
import { defineWidgets, widget, widgetsIn } from './support/kubernetes/widgets.ts';
import { type DirectClient, directClient, documentOf } from './support/scenarios/data-commands.ts';

const tenantId = 'k8s';
const largeKey = '/registry/configmaps/state/large';
const widgetPrefix = '/registry/example.com/widgets/reports/';
let cloud: TestCloud;
let server: KubeApiserver;
let etcd: DirectClient;
let loops: Promise<unknown>;
let isRunning = true;
let startedAt: number;
let top: TopDocument;

async function loop(pauseMs: number, write: (n: number) => Promise<unknown>): Promise<void> {
  for (let n = 0; isRunning; n += 1) await Promise.all([write(n), sleep(pauseMs)]);
}

beforeAll(async () => {
  cloud = await testCloud();
  await cloud.create(tenantId, { autoCompaction: { mode: 'off' } });
  server = await launchKubeApiserver(cloud, async (folder) => [
    ...(await printedFlags(cloud, tenantId, join(folder, 'etcd'))),
    '--etcd-compaction-interval=30s',
  ]);
  etcd = await directClient(cloud, tenantId);
  const { api } = server;
  await defineWidgets(api);
  for (const name of ['reports', 'state'])
    await api.call('POST', '/api/v1/namespaces', { metadata: { name } });
  const large = (n: number) => ({
    metadata: { name: 'large' },
    data: { state: `${n}`.padEnd(200_000, 'x') },
  });
  await api.call('POST', '/api/v1/namespaces/state/configmaps', large(-1));
  startedAt = Date.now();
  loops = Promise.all([
    loop(50, (n) =>
      api.call(
        'POST',
        `${widgetsIn('reports')}?fieldManager=reporter`,
        widget(`r${n}`, { text: 'x'.repeat(2_000) }),
      ),
    ),
    loop(250, (n) =>
      api.call('PUT', '/api/v1/namespaces/state/configmaps/large?fieldManager=rewriter', large(n)),
    ),
  ]);
});

afterAll(async () => {
  isRunning = false;
  await loops?.catch(() => undefined);
  etcd?.close();
  await server?.stop();
  await cloud?.dispose();
});

test('nanny top names both loops and their writers while they run', async () => {
  const namesOf = ({ items }: { items: readonly { name: string }[] }) =>
    items.slice(0, 2).map(({ name }) => name);
  top = await until(
    'nanny top to rank both namespaces first',
    async () => {
      const found = await documentOf<TopDocument>(cloud, 'top', tenantId);
      return namesOf(found.kubernetes!.namespaces).join() === 'state,reports' && found;
    },
    { deadlineMs: 300_000, everyMs: 1_000 },
  );
  console.log(
    `nanny top named both loops ${Math.round((Date.now() - startedAt) / 1_000)} s after they began.`,
  );
  await until('the custom resources to be the second largest resource', async () => {
    top = await documentOf<TopDocument>(cloud, 'top', tenantId);
    return namesOf(top.kubernetes!.resources).join() === 'configmaps,widgets.example.com';
  });
  expect(top.kubernetes!.namespaces.items.slice(0, 2)).toMatchObject([
    { writer: 'rewriter' },
    { writer: 'reporter' },
  ]);
  expect([top.largestKeys[0]!.name, top.mostWrittenKeys[0]!.name]).toEqual([largeKey, largeKey]);
});

test('at least 99 % of the writes of an API server have an author', () => {
  const unknown = top.authors.items.find(({ author }) => author.kind === 'unknown')?.writes ?? 0;
  console.log(`${unknown} of ${top.total.writes} writes have no author.`);
  expect(top.authors.items[0]!.author.kind).toBe('user');
  expect(unknown / top.total.writes).toBeLessThanOrEqual(0.01);
});

const sizeOf = (kvs: readonly { key: Buffer; value: Buffer }[]) =>
  kvs.reduce((sum, { key, value }) => sum + key.length + value.length, 0);

/** Asks etcd for the keys at a revision, and for every earlier version of the large object that it still has. */
async function scan(revision: number) {
  const versions = await etcd.get(largeKey, revision);
  for (let older = versions; older.length > 0; versions.push(...older)) {
    older = await etcd.get(largeKey, Number(older[0]!.modRevision) - 1).catch((error) => {
      if (error.code !== 'compacted') throw error;
      return [];
    });
  }
  return {
    large: sizeOf(versions.slice(0, 1)),
    largeHistory: sizeOf(versions.slice(1)),
    widgets: sizeOf(await etcd.get(widgetPrefix, revision)),
    all: sizeOf(await etcd.get('', revision)),
  };
}

test('after the API server has compacted, its sizes are within 5 % of a scan of the cluster', async () => {
  const created = Number((await etcd.get(largeKey))[0]!.createRevision);
  const lastCompaction = async () => (await etcd.get('compact_rev_key'))[0];
  await until(
    'the API server to compact the history of the large object',
    async () => Number((await lastCompaction())?.value) > created + 100,
    { deadlineMs: 120_000 },
  );
  const scanned = await until(
    'an answer of nanny top and a scan without a compaction in between',
    async () => {
      top = await documentOf<TopDocument>(cloud, 'top', tenantId);
      const sizes = await scan(top.revision);
      return Number((await lastCompaction())!.modRevision) <= top.revision && sizes;
    },
    { deadlineMs: 120_000 },
  );
  const reported: typeof scanned = {
    large: top.largestKeys[0]!.liveBytes,
    largeHistory: top.largestKeys[0]!.historyBytes,
    widgets: top.kubernetes!.namespaces.items.find(({ name }) => name === 'reports')!.liveBytes,
    all: top.total.liveBytes,
  };
  console.log('Bytes:', { reported, scanned });
  for (const name of Object.keys(scanned) as (keyof typeof scanned)[]) {
    expect(Math.abs(reported[name] - scanned[name]) / scanned[name], name).toBeLessThan(0.05);
  }
  console.log((await cloud.cli('top', tenantId, '--limit', '3')).stdout);
});
