import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import pMap from 'p-map';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { UndoResult } from '../../client/text/data/documents.ts';
import type { TestCloud } from './support/cloud/cloud.ts';
import { until } from './support/cloud/until.ts';
import { startCluster, type TestCluster, tenantId } from './support/kubernetes/cluster.ts';
import type { KubeApiserver } from './support/kubernetes/kube-apiserver.ts';
import { widget, widgetsIn } from './support/kubernetes/widgets.ts';
import { directClient, documentOf } from './support/scenarios/data-commands.ts';

/** Deletes a namespace under a real kube-apiserver and kube-controller-manager, and undoes that. */
const objects = 1_000;
/** How long the controllers get to delete or replace the objects again. */
const survivalMs = 120_000;

const core = (resource: string, namespace = 'shop') => `/api/v1/namespaces/${namespace}/${resource}`;
const apps = (resource: string) => `/apis/apps/v1/namespaces/shop/${resource}`;
/** What the test creates, and what the controllers add to it. */
const collections = [
  ...['configmaps', 'secrets', 'services', 'serviceaccounts', 'pods', 'endpoints'].map((name) => core(name)),
  ...['deployments', 'replicasets'].map(apps),
  '/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices',
  widgetsIn('shop'),
];
const password = randomBytes(12).toString('base64');

interface Listed {
  readonly metadata: { readonly resourceVersion: string };
  readonly items: readonly Stored[];
}
interface Stored {
  readonly metadata: { readonly name: string; readonly uid: string };
}

let cloud: TestCloud;
let server: KubeApiserver;
let cluster: TestCluster;
const stop = new AbortController();
const [watching, watched]: [Promise<void>[], Set<string>] = [[], new Set()];
const written: string[] = [];
let writing: Promise<void>;
let before: Record<string, string>;
let beforeDeletion: string;

/** The UID of every object in the namespace, by path. */
async function uids(): Promise<Record<string, string>> {
  const lists = await Promise.all(collections.map((path) => server.api.call<Listed>('GET', path)));
  return Object.fromEntries(
    lists.flatMap(({ items }, n) =>
      items.map(({ metadata }) => [`${collections[n]}/${metadata.name}`, metadata.uid]),
    ),
  );
}
const namespaceUid = async () =>
  (await server.api.call<Stored>('GET', '/api/v1/namespaces/shop')).metadata.uid;
let uidOfNamespace: string;

async function fill(): Promise<void> {
  const { api } = server;
  const [metadata, labels] = [{ name: 'web' }, { app: 'web' }];
  await api.call('POST', apps('deployments'), {
    metadata,
    spec: {
      replicas: 3,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'web' }] } },
    },
  });
  await api.call('POST', core('services'), { metadata, spec: { selector: labels, ports: [{ port: 80 }] } });
  await api.call('POST', core('secrets'), { metadata, data: { password } });
  const owner = await api.call<Stored>('POST', widgetsIn('shop'), widget('owner', {}));
  const ownerReferences = [
    { apiVersion: 'example.com/v1', kind: 'Widget', name: 'owner', uid: owner.metadata.uid },
  ];
  await pMap(
    [...Array(objects - 4).keys()],
    (n) =>
      n % 2 === 0
        ? api.call('POST', widgetsIn('shop'), widget(`w${n}`, { n }))
        : api.call('POST', core('configmaps'), {
            metadata: { name: `c${n}`, ownerReferences },
            data: { n: `${n}` },
          }),
    { concurrency: 8 },
  );
  await until('the controllers to create the Pods and the endpoints', async () => {
    const paths = Object.keys(await uids());
    const count = (part: string) => paths.filter((path) => path.includes(part)).length;
    return count('/pods/') === 3 && count('/endpoints/') === 1 && count('/endpointslices/') === 1;
  });
}

async function writeElsewhere(): Promise<void> {
  while (!stop.signal.aborted) {
    const name = `n${written.length}`;
    await server.api.call('POST', core('configmaps', 'other'), { metadata: { name } });
    written.push(name);
    await sleep(100);
  }
}

beforeAll(async () => {
  cluster = await startCluster({
    members: 3,
    encrypted: ['secrets', 'configmaps', 'widgets.example.com'],
  });
  ({ cloud, server } = cluster);
  for (const name of ['shop', 'other'])
    await server.api.call('POST', '/api/v1/namespaces', { metadata: { name } });
  writing = writeElsewhere();
  writing.catch(() => undefined);
  await fill();
  [before, uidOfNamespace] = [await uids(), await namespaceUid()];
  // A time names a state to within a second.
  await sleep(1_000);
  beforeDeletion = new Date().toISOString();
});

afterAll(async () => {
  stop.abort();
  await Promise.allSettled([writing, ...watching]);
  await cluster?.stop();
});

test('the Secret and the custom resources are encrypted in etcd', async () => {
  const etcd = await directClient(cloud, tenantId);
  for (const key of ['/registry/secrets/shop/web', '/registry/example.com/widgets/shop/owner']) {
    expect((await etcd.get(key))[0]!.value.toString('latin1')).toMatch(/^k8s:enc:aesgcm:/);
  }
  etcd.close();
});

test('an undo brings back every object of a deleted namespace with its UID', async () => {
  const { api } = server;
  for (const path of collections) {
    const { resourceVersion } = (await api.call<Listed>('GET', path)).metadata;
    const watch = api.watch(
      `${path}?watch=true&resourceVersion=${resourceVersion}`,
      ({ type, object }) => type === 'ADDED' && watched.add((object as unknown as Stored).metadata.uid),
      stop.signal,
    );
    watching.push(watch.catch(() => undefined));
  }
  await api.call('DELETE', '/api/v1/namespaces/shop');
  await until(
    'the namespace to be gone',
    async () => (await api.ask('GET', '/api/v1/namespaces/shop')).status === 404,
    {
      deadlineMs: 180_000,
    },
  );
  expect(await uids()).toEqual({});

  const startedAt = performance.now();
  const result = await documentOf<UndoResult>(
    cloud,
    'undo',
    tenantId,
    '--namespace',
    'shop',
    '--to',
    beforeDeletion,
    '--yes',
  );
  console.log(
    `The undo of ${result.done} keys took ${((performance.now() - startedAt) / 1_000).toFixed(1)} s.`,
  );
  expect(result).toMatchObject({
    state: 'finished',
    done: Object.keys(before).length + 1,
    conflicts: [],
    missing: 0,
  });
  expect(result.done).toBeGreaterThan(objects);
  expect(await uids()).toEqual(before);
  expect(await namespaceUid()).toBe(uidOfNamespace);
  expect(await api.call('GET', `${core('secrets')}/web`)).toMatchObject({ data: { password } });
});

test('watches that were open before the deletion see the objects return', async () => {
  await until('the watches to report every object', () =>
    Object.values(before).every((uid) => watched.has(uid)),
  );
});

test('the controllers keep the objects, and work in the namespace again', async () => {
  for (const end = Date.now() + survivalMs; Date.now() < end; await sleep(2_000)) {
    expect(await uids()).toEqual(before);
  }
  // The garbage collector was watching: it deletes the dependents of an owner that really is gone.
  await server.api.call('DELETE', `${apps('deployments')}/web`);
  await until(
    'the garbage collector to delete the Pods',
    async () => (await server.api.call<Listed>('GET', core('pods'))).items.length === 0,
  );
});

test('the other namespace was written throughout, and lost nothing', async () => {
  stop.abort();
  await writing;
  const { items } = await server.api.call<Listed>('GET', core('configmaps', 'other'));
  const names = items.map(({ metadata }) => metadata.name).filter((name) => name !== 'kube-root-ca.crt');
  expect(written.length).toBeGreaterThan(20);
  expect(names.sort()).toEqual(written.sort());
});
