import { mkdtempSync, rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import pMap from 'p-map';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { needsAction } from '../../client/text/data/undo-texts.ts';
import { until } from './support/cloud/until.ts';
import { startCluster, type TestCluster } from './support/kubernetes/cluster.ts';
import { applyRelease, limitedKubeconfig } from './support/kubernetes/pipeline.ts';
import { RandomChanges } from './support/kubernetes/random-changes.ts';
import { finalizer, type Listed, RandomGraph } from './support/kubernetes/random-graph.ts';

/**
 * NANNY_SEED is the first seed, and NANNY_SEEDS their number. Up to eight run at a time, the even ones with a kubeconfig.
 * Every fourth reverts with limited permissions.
 */
const [first, count] = [Number(process.env.NANNY_SEED ?? 7602), Number(process.env.NANNY_SEEDS ?? 4)];
const seeds = Array.from({ length: count }, (_, n) => first + n);

let cluster: TestCluster;
const folder = mkdtempSync('/tmp/nanny-volumes-');
const histories = new Map<number, { changes: RandomChanges; original: Map<string, Listed>; to: number }>();
/** Each object that was updated during an undo: its stored value before that, and the object afterwards. */
const updates: { path: string; key: string; value: Buffer; object: Listed }[] = [];

beforeAll(async () => {
  // Without compaction, the API server can still decrypt the earlier states.
  const flags = ['--etcd-compaction-interval=0'];
  cluster = await startCluster({ encrypted: ['secrets'], hasControllers: false, flags });
  const all = seeds.map((seed) => [seed, new RandomChanges(cluster, seed)] as const);
  for (const [, changes] of all) await changes.createOldObjects();
  // The rotation continues in `change`, which stores the Secrets again, and ends with the restart after the undos.
  await cluster.restart(['two', 'one']);
  await cluster.api.call('POST', '/api/v1/namespaces/default/secrets', { metadata: { name: 'unrelated' } });
  await pMap(
    all,
    async ([seed, changes]) => {
      await changes.create();
      await applyRelease(cluster, changes.namespace, 'good');
      histories.set(seed, { changes, original: await changes.read(), to: await cluster.etcd.revision() });
      await changes.change();
      await applyRelease(cluster, changes.namespace, 'bad');
    },
    { concurrency: 8 },
  );
  await cluster.startControllers();
}, 900_000);
afterAll(async () => {
  await cluster?.stop();
  rmSync(folder, { recursive: true });
});

const isAlive = (object: Listed) => object !== undefined && !object.metadata.deletionTimestamp;
const volumesIn = (objects: Map<string, Listed>) =>
  [...objects].filter(([key]) => key.includes('/persistentvolumes/'));
const setPolicy = (graph: RandomGraph, { metadata }: Listed, persistentVolumeReclaimPolicy: string) =>
  graph.patch(`/api/v1/persistentvolumes/${metadata.name}`, { spec: { persistentVolumeReclaimPolicy } });

const accessOf = async (seed: number) => (seed % 2 === 0 ? [await cluster.kubeconfigOption()] : []);

async function noteUpdate(path: string, key: string, before: Listed, object: Listed): Promise<void> {
  if (!isAlive(before) || !isAlive(object) || before.metadata.uid !== object.metadata.uid) return;
  if (before.metadata.resourceVersion === object.metadata.resourceVersion) return;
  const [{ value }] = await cluster.etcd.get(key, Number(before.metadata.resourceVersion));
  updates.push({ path, key, value, object });
}

/** Deletes the namespace or some of its objects. Some volumes are saved first, and some finalizers are never removed. */
async function makeMistake(graph: RandomGraph, original: Map<string, Listed>): Promise<void> {
  const { api } = cluster;
  for (const [, volume] of volumesIn(original))
    if (graph.chance(0.3)) await setPolicy(graph, volume, 'Retain');
  if (graph.chance(0.45)) await api.call('DELETE', `/api/v1/namespaces/${graph.namespace}`);
  else {
    for (const node of graph.nodes.filter((_, n) => graph.chance(n === 0 ? 0.8 : 0.25))) {
      const propagationPolicy = graph.pick(['Background', 'Background', 'Foreground', 'Orphan']);
      await api.ask('DELETE', `${graph.pathOf(node)}?propagationPolicy=${propagationPolicy}`);
    }
  }
  const isStuck = graph.chance(0.35);
  for (const node of graph.nodes.filter(({ hasFinalizer }) => hasFinalizer)) {
    if (isStuck && graph.chance(0.7)) continue;
    for (let status = 409; status === 409; ) {
      const { metadata } = JSON.parse((await api.ask('GET', graph.pathOf(node))).text);
      const finalizers = metadata.finalizers?.filter((name: string) => name !== finalizer) ?? [];
      ({ status } = await graph.patch(graph.pathOf(node), {
        metadata: { finalizers, resourceVersion: metadata.resourceVersion },
      }));
    }
  }
}

/** Creates some of the deleted objects again, adds new ones, and prepares some saved volumes for another use. */
async function redeploy(graph: RandomGraph): Promise<void> {
  const objects = await graph.settled();
  for (const [, volume] of volumesIn(objects)) {
    if (volume.status.phase !== 'Released' || !graph.chance(0.3)) continue;
    await graph.patch(`/api/v1/persistentvolumes/${volume.metadata.name}`, {
      spec: { claimRef: null },
      status: null,
    });
    await graph.settled();
    await setPolicy(graph, volume, 'Delete');
  }
  const share = graph.pick([0, 0.3, 0.6, 1]);
  if (share === 0 || objects.get(`/registry/namespaces/${graph.namespace}`)?.metadata.deletionTimestamp)
    return;
  const deleted = graph.nodes.filter((node) => !objects.has(graph.keyOf(node)) && graph.chance(share));
  await graph.deploy([...deleted, ...graph.addNodes(3)]);
}

test.concurrent.for(seeds)(
  'an undo destroys nothing, and reports what stayed (seed %i)',
  { timeout: 900_000 },
  async (seed, { expect }) => {
    const graph = new RandomGraph(cluster.api, seed, folder);
    const { namespace } = graph;
    await graph.deploy(graph.nodes);
    const nodes = [...graph.nodes];
    const original = await graph.settled();
    const to = await cluster.etcd.revision();
    await makeMistake(graph, original);
    await redeploy(graph);
    const before = await graph.settled();

    const options = [...(graph.chance(0.25) ? ['--delete-created'] : []), ...(await accessOf(seed))];
    const results = [];
    if (graph.chance(0.5))
      results.push(
        await cluster.undo(to, '--prefix', `/registry/persistentvolumes/${namespace}-`, ...options),
      );
    results.push(await cluster.undo(to, '--namespace', namespace, ...options));
    await sleep(60_000);
    const after = await graph.list();
    for (const node of graph.nodes) {
      const key = graph.keyOf(node);
      await noteUpdate(graph.pathOf(node), key, before.get(key), after.get(key));
    }
    const hasKubeconfig = seed % 2 === 0;

    const uidOf = (objects: Map<string, Listed>, key: string) => objects.get(key)?.metadata.uid;
    const erased = volumesIn(before).filter(
      ([key, volume]) => !isAlive(after.get(key)) || !graph.hasData(volume),
    );
    expect
      .soft(
        erased.map(([key]) => key),
        'volumes that are gone',
      )
      .toEqual([]);
    const writes = results.flatMap((result) => result.writes.items);
    const deleted = new Set(writes.filter(({ action }) => action === 'delete').map(({ key }) => key));
    // Controllers replace their own objects, and --delete-created takes the dependents of what it deletes.
    const existing = graph.nodes.map((node) => graph.keyOf(node)).filter((key) => isAlive(before.get(key)));
    const lost = existing.filter(
      (key) =>
        !isAlive(after.get(key)) && (deleted.size === 0 || uidOf(original, key) === uidOf(before, key)),
    );
    expect.soft(lost, 'objects that are gone').toEqual([]);
    const swapped = [...before.keys()].filter(
      (key) => after.has(key) && !deleted.has(key) && uidOf(after, key) !== uidOf(before, key),
    );
    expect.soft(swapped, 'objects with another UID').toEqual([]);

    const isBack = (key: string) => isAlive(after.get(key)) && uidOf(after, key) === uidOf(original, key);
    for (const { writes, skipped, conflicts, done, missing, code } of results) {
      const reported = new Set(conflicts.flatMap(({ keys }) => keys));
      const claimed = writes.items.filter(({ key }) => !reported.has(key));
      // The API server lets the finalizers of a deleted object run.
      const untrue = claimed.filter(({ key, action }) =>
        action === 'delete'
          ? uidOf(after, key) === uidOf(before, key) && (!hasKubeconfig || isAlive(after.get(key)))
          : !isBack(key),
      );
      expect.soft(untrue, 'writes that were reported as done').toEqual([]);
      expect.soft(done, 'the number of writes that are done').toBe(claimed.length);
      const unverified = conflicts.find(({ reason }) => reason === 'unverified')?.keys ?? [];
      expect
        .soft(
          unverified.filter((key) => uidOf(after, key) !== uidOf(original, key)),
          'reported as written, but unverified',
        )
        .toEqual([]);
      const absent = conflicts
        .filter(({ reason }) => !['superseded', 'unverified'].includes(reason))
        .flatMap(({ keys }) => keys);
      expect
        .soft([missing, code], 'missing keys, and the exit code')
        .toEqual([
          absent.length,
          Math.min(1, absent.length + unverified.length + skipped.filter(needsAction).length),
        ]);
      expect
        .soft(
          absent.filter((key) => isBack(key) && !isAlive(before.get(key))),
          'reported as missing',
        )
        .toEqual([]);
    }

    // An undo that wrote nothing would pass so far.
    const { skipped, conflicts } = results.at(-1)!;
    const reasons = new Map(
      [...skipped, ...conflicts].flatMap(({ reason, keys }) => keys.map((key) => [key, reason])),
    );
    const mustBeBack = (node: (typeof nodes)[number]): boolean => {
      const key = graph.keyOf(node);
      const isReplaced = before.has(key) && uidOf(before, key) !== uidOf(original, key);
      // Only the API server can tell that an encrypted object is terminating.
      const isHidden = !hasKubeconfig && node.kind === 'Secret' && reasons.get(key) === 'unreadable';
      return (
        !isReplaced &&
        !isHidden &&
        node.owners.every((owner) => isBack(graph.keyOf(owner))) &&
        reasons.get(key) !== 'volume-at-risk'
      );
    };
    const away = nodes.filter((node) => !isBack(graph.keyOf(node)));
    const explained = away.map((node) => [graph.keyOf(node), reasons.get(graph.keyOf(node))]);
    expect
      .soft(
        explained.filter(([, reason], n) => reason === undefined || mustBeBack(away[n]!)),
        'not back',
      )
      .toEqual([]);

    const tally = Object.entries(Object.groupBy(reasons.values(), String)).map(
      ([reason, all]) => `${all!.length} ${reason}`,
    );
    const { done, verification } = results.at(-1)!;
    console.log(
      `Seed ${seed}: ${done} put back, ${verification?.rewritten ?? 0} written again, ${volumesIn(before).length} volumes; ${tally.join(', ')}`,
    );
  },
);

test.concurrent.for(seeds)(
  'an undo reverts what Kubernetes allows, and leaves the rest as it is (seed %i)',
  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
  async (seed, { expect }) => {
    const { changes, original, to } = histories.get(seed)!;
    const before = await until('the controllers to see the workloads', async () => {
      const objects = await changes.read();
      const workloads = [...objects.values()].filter(({ apiVersion }) => apiVersion === 'apps/v1');
      return (
        workloads.every(({ metadata, status }) => status.observedGeneration === metadata.generation) &&
        objects
      );
    });
    const access =
      seed % 4 === 0 ? [await limitedKubeconfig(cluster, changes.namespace)] : await accessOf(seed);
    const result = await cluster.undo(
      to,
      `ns/${changes.namespace}`,
      `crd/${changes.crd}`,
      '--with-dependents',
      ...access,
    );
    const after = await changes.read();
    for (const [path, key] of changes.keys) await noteUpdate(path, key, before.get(path), after.get(path));

    expect
      .soft(result)
      .toMatchObject({ code: Number(result.skipped.some(needsAction)), problem: null, conflicts: [] });
    expect.soft(result.writes.items.filter(({ key }) => key.endsWith('/released'))).toHaveLength(2);
    expect.soft(await applyRelease(cluster, changes.namespace, 'next')).toEqual({ release: 'next' });
    const contentOf = (object: Listed) =>
      object && { ...object, metadata: object.metadata.uid, status: undefined };
    const skipped = result.skipped.flatMap(({ keys }) => keys);
    for (const [path, fate] of changes.fates) {
      const [was, is, about] = [before.get(path), after.get(path), `${path} (${fate})`];
      const returns = ['always', 'deleted', access.length > 0 && 'with a kubeconfig'].includes(fate);
      expect.soft(contentOf(is), about).toEqual(contentOf(returns ? original.get(path) : was));
      if (!returns)
        expect
          .soft(
            result.writes.items.map(({ key }) => key),
            about,
          )
          .not.toContain(changes.keys.get(path));
      if (!returns && fate !== 'untouched') expect.soft(skipped, about).toContain(changes.keys.get(path));
      if (!was || !is) continue;
      expect
        .soft([is.metadata.finalizers, is.status?.seen], about)
        .toEqual([was.metadata.finalizers, was.status?.seen]);
      if (returns && was.metadata.generation)
        expect.soft(is.metadata.generation, about).toBeGreaterThan(was.metadata.generation);
    }
    const tally = result.skipped.map(({ reason, count }) => `${count} ${reason}`).join(', ');
    console.log(`Seed ${seed}, CRD upgrade "${changes.upgrade}": ${result.done} put back; ${tally}`);
  },
);

async function unlistable(): Promise<string[]> {
  const { api } = cluster;
  const { groups } = await api.call<Listed>('GET', '/apis');
  const versions = groups.flatMap(({ versions }) =>
    versions.map(({ groupVersion }) => `/apis/${groupVersion}`),
  );
  const failures = await pMap(
    ['/api/v1', ...versions],
    async (version) => {
      const { resources } = await api.call<Listed>('GET', version);
      const stored = resources.filter(({ verbs }) => verbs.includes('watch'));
      return await pMap(
        stored,
        async ({ name }: Listed) => {
          const { status, text } = await api.ask('GET', `${version}/${name}?limit=100000`);
          return status === 200 ? [] : [`${version}/${name}: ${text}`];
        },
        { concurrency: 1 },
      );
    },
    { concurrency: 8 },
  );
  return failures.flat(2);
}

test('afterwards, every kind can be listed', async () => {
  expect(await unlistable()).toEqual([]);
});

test('an API server without the retired key becomes ready, and lists every kind', async () => {
  await cluster.restart(['two']);
  expect(await unlistable()).toEqual([]);
});

test('the API server accepts each update of the undos as a request', async () => {
  // If the server did not become ready, this test can still say which updates were invalid.
  await cluster.api.call('GET', '/readyz').catch(() => cluster.restart(['two', 'one']));
  const refused = [];
  for (const { path, key, value, object } of updates) {
    const { header } = await cluster.etcd.client.call('put', { key: Buffer.from(key), value });
    const metadata = { ...object.metadata, resourceVersion: header!.revision };
    const { status, text } = await cluster.api.ask('PUT', `${path}?dryRun=All`, { ...object, metadata });
    if (status !== 200) refused.push(`${path}: ${JSON.parse(text).message.slice(0, 200)}`);
  }
  expect(updates.length).toBeGreaterThan(0);
  expect(refused).toEqual([]);
  console.log(`The API server accepted ${updates.length} updates.`);
});
