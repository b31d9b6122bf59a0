import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { until } from './support/cloud/until.ts';
import { startCluster, type TestCluster, tenantId } from './support/kubernetes/cluster.ts';

/** The jobs of docs/guides/undo.md, with kubectl. */
let cluster: TestCluster;
const folder = mkdtempSync('/tmp/nanny-volumes-');
beforeAll(async () => {
  cluster = await startCluster({ encrypted: ['secrets'] });
  // Shows that the key is still in use while a test has deleted its own Secrets.
  await cluster.kubectl(['create', 'secret', 'generic', 'unrelated']);
});
afterAll(async () => {
  await cluster?.stop();
  rmSync(folder, { recursive: true });
});

const labels = { app: 'web' };
const podOf = (image: string) => ({
  selector: { matchLabels: labels },
  template: { metadata: { labels }, spec: { containers: [{ name: 'web', image }] } },
});
const deployment = (image: string, replicas = 2) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  // Without a kubelet no Pod becomes ready, so a rollout must not wait for that.
  spec: { replicas, strategy: { rollingUpdate: { maxUnavailable: '100%' } }, ...podOf(image) },
});
const core = (kind: string, name: string, rest = {}, metadata = {}) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, ...metadata },
  ...rest,
});
const claimSpec = (storageClassName: string) => ({
  storageClassName,
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage: '1Gi' } },
});

function volume(name: string, storageClassName: string) {
  const path = join(folder, name);
  mkdirSync(path);
  const { resources, ...spec } = claimSpec(storageClassName);
  return core('PersistentVolume', name, {
    spec: {
      ...spec,
      capacity: resources.requests,
      persistentVolumeReclaimPolicy: 'Delete',
      hostPath: { path },
    },
  });
}

async function inNamespace(name: string) {
  const kubectl = (...args: string[]) => cluster.kubectl(['--namespace', name, ...args]);
  const apply = (...items: object[]) =>
    cluster.kubectl(
      ['--namespace', name, 'apply', '-f', '-'],
      JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
    );
  const field = (object: string, path: string) => kubectl('get', object, '-o', `jsonpath={${path}}`);
  const reaches = (object: string, path: string, value: string) =>
    until(`${path} of ${object} to be ${value}`, async () => (await field(object, path)) === value, {
      everyMs: 1_000,
    });
  await apply(core('Namespace', name));
  return { kubectl, apply, field, reaches };
}
const skippedAs = ({ skipped }, reason: string) => skipped.find((each) => each.reason === reason)?.keys;

test.concurrent('a deleted namespace comes back around what a pipeline has deployed again', async () => {
  const { kubectl, apply, field, reaches } = await inNamespace('redeployed');
  const deploy = async (name: string) => {
    await apply(
      core('Namespace', 'redeployed'),
      volume(name, 'redeployed'),
      core('PersistentVolumeClaim', 'db', { spec: claimSpec('redeployed') }),
    );
    await reaches('pvc/db', '.status.phase', 'Bound');
  };
  await deploy('first');
  await apply(core('Secret', 'manual'));
  const to = await cluster.etcd.revision();
  await kubectl('delete', 'namespace', 'redeployed');
  await deploy('second');
  const result = await cluster.undo(to, '--namespace', 'redeployed');
  expect(result).toMatchObject({
    // The earlier claim was selected too, and is not back.
    code: 1,
    missing: 0,
    done: 1,
    writes: { items: [{ key: '/registry/secrets/redeployed/manual' }] },
  });
  expect(skippedAs(result, 'replaced')).toContain('/registry/persistentvolumeclaims/redeployed/db');
  expect([await field('pvc/db', '.spec.volumeName'), existsSync(join(folder, 'second'))]).toEqual([
    'second',
    true,
  ]);
});

test.concurrent('a volume that was saved with Retain stays so, and is bound again', async () => {
  const { kubectl, apply, reaches } = await inNamespace('saved');
  await apply(volume('saved', 'saved'), core('PersistentVolumeClaim', 'db', { spec: claimSpec('saved') }));
  await reaches('pvc/db', '.status.phase', 'Bound');
  const to = await cluster.etcd.revision();
  await kubectl('patch', 'pv/saved', '-p', '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}');
  await kubectl('delete', 'namespace', 'saved');
  expect(skippedAs(await cluster.undo(to, 'pv/saved'), 'volume-at-risk')).toEqual([
    '/registry/persistentvolumes/saved',
  ]);
  expect(await cluster.undo(to, '--namespace', 'saved')).toMatchObject({ code: 0, notices: { items: [] } });
  await reaches('pv/saved', '.status.phase', 'Bound');
  expect(existsSync(join(folder, 'saved'))).toBe(true);
});

test.concurrent('a namespace that is stuck in Terminating comes back', async () => {
  const { kubectl, apply, field, reaches } = await inNamespace('stuck');
  await apply(
    core('Secret', 'wanted'),
    core('ConfigMap', 'held', {}, { finalizers: ['example.com/cleanup'] }),
    deployment('web'),
  );
  await reaches('deployment/web', '.status.replicas', '2');
  const uids = () =>
    Promise.all(
      ['secret/wanted', 'configmap/held', 'deployment/web'].map((name) => field(name, '.metadata.uid')),
    );
  const [before, to] = [await uids(), await cluster.etcd.revision()];
  await kubectl('delete', 'namespace', 'stuck', '--wait=false');
  await reaches(
    'namespace/stuck',
    '.status.conditions[?(@.type=="NamespaceFinalizersRemaining")].status',
    'True',
  );
  expect(await cluster.undo(to, '--namespace', 'stuck')).toMatchObject({ code: 0, missing: 0 });
  expect(await uids()).toEqual(before);
  expect([
    await field('namespace/stuck', '.status.phase'),
    await field('configmap/held', '.metadata.deletionTimestamp'),
  ]).toEqual(['Active', '']);
  await reaches('deployment/web', '.status.replicas', '2');
});

test.concurrent('one deleted object comes back, and a bad apply is shown and undone', async () => {
  const { kubectl, apply, field, reaches } = await inNamespace('shop');
  await apply(
    deployment('web:1'),
    core('ConfigMap', 'web', { data: { a: '1' } }),
    core('ConfigMap', 'web-admin', { data: { a: '1' } }),
  );
  await reaches('deployment/web', '.status.replicas', '2');
  const to = await cluster.etcd.revision();
  await kubectl('delete', 'configmap/web');
  await apply(deployment('web:2', 3), core('ConfigMap', 'web-admin', { data: { a: 'wanted' } }));

  expect(await cluster.undo(to, 'cm/web', '--namespace', 'shop')).toMatchObject({ code: 0, done: 1 });
  expect([await field('cm/web', '.data.a'), await field('cm/web-admin', '.data.a')]).toEqual(['1', 'wanted']);
  const { stdout } = await cluster.cloud.cli(
    'diff',
    tenantId,
    'deployment/web',
    '-n',
    'shop',
    '--from',
    `revision ${to}`,
    '--values',
  );
  expect(stdout).toMatch(
    /Changed by .*kubectl-client-side-apply.*\n {2}- {2}replicas: 2\n {2}\+ {2}replicas: 3\n.*- +- image: web:1\n/s,
  );
  expect(stdout).not.toContain('managedFields');

  expect(await cluster.undo(to, '--namespace', 'shop', '--exclude', 'configmap/web-admin')).toMatchObject({
    code: 0,
  });
  expect(await field('cm/web-admin', '.data.a')).toBe('wanted');
  await reaches('pods', '.items[*].spec.containers[0].image', 'web:1 web:1');
});

test.concurrent('an encrypted object with a finalizer comes back, although it is written before its owner', async () => {
  const { kubectl, apply, field } = await inNamespace('marked');
  const ownedBy = async (kind: string, name: string) => ({
    ownerReferences: [{ apiVersion: 'v1', kind, name, uid: await field(`${kind}/${name}`, '.metadata.uid') }],
  });
  await apply(core('Secret', 'top'));
  await apply(core('ConfigMap', 'middle', {}, await ownedBy('Secret', 'top')));
  await apply(
    core(
      'Secret',
      'held',
      {},
      { ...(await ownedBy('ConfigMap', 'middle')), finalizers: ['example.com/hold'] },
    ),
  );
  const to = await cluster.etcd.revision();
  await kubectl('patch', 'secret/held', '-p', '{"metadata":{"finalizers":null}}');
  await kubectl('delete', 'namespace', 'marked');
  expect(await cluster.undo(to, '--namespace', 'marked')).toMatchObject({ code: 0, conflicts: [] });
  expect(await field('secret/held', '.metadata.deletionTimestamp')).toBe('');
});

test.concurrent('a StatefulSet is not scaled in if that would delete a volume', async () => {
  const { apply, field, reaches } = await inNamespace('scaled');
  const statefulSet = (replicas: number) => ({
    ...deployment('db', replicas),
    kind: 'StatefulSet',
    spec: {
      replicas,
      ...podOf('db'),
      persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claimSpec('scaled') }],
    },
  });
  await apply(volume('scaled', 'scaled'), statefulSet(0));
  const to = await cluster.etcd.revision();
  await apply(statefulSet(1));
  await reaches('pvc/data-web-0', '.status.phase', 'Bound');
  const result = await cluster.undo(to, 'sts/web', '--namespace', 'scaled');
  expect(result.skipped).toMatchObject([
    { reason: 'volume-at-risk', details: [expect.stringMatching(/scale in.*Retain/)] },
  ]);
  expect(await field('sts/web', '.spec.replicas')).toBe('1');
});

test.concurrent('a deleted CRD comes back with its objects and their dependents', async () => {
  const { kubectl, apply, field } = await inNamespace('stores');
  const versions = [
    { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } },
  ];
  const spec = {
    group: 'example.org',
    scope: 'Namespaced',
    names: { plural: 'stores', kind: 'Store' },
    versions,
  };
  await apply({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'stores.example.org' },
    spec,
  });
  const store = (name: string, metadata = {}) => ({
    apiVersion: 'example.org/v1',
    kind: 'Store',
    metadata: { name, ...metadata },
  });
  const ownedBy = async (name: string) => ({
    ownerReferences: [
      {
        apiVersion: 'example.org/v1',
        kind: 'Store',
        name,
        uid: await field(`store/${name}`, '.metadata.uid'),
      },
    ],
  });
  await until('stores to be served', () => apply(store('top'), store('probe')), { everyMs: 1_000 });
  await apply(store('middle', await ownedBy('top')), core('ConfigMap', 'probe', {}, await ownedBy('probe')));
  const owned = await ownedBy('middle');
  await apply(
    ...Array.from({ length: 20 }, (_, n) =>
      core('Service', `s${n}`, { spec: { selector: labels, ports: [{ port: 80 }] } }, owned),
    ),
  );
  // The garbage collector has discovered the kind once it deletes this dependent.
  await kubectl('delete', 'store/probe');
  await cluster.gone('/api/v1/namespaces/stores/configmaps/probe');
  const uids = () => field('stores,services', '.items[*].metadata.uid');
  const [before, to] = [await uids(), await cluster.etcd.revision()];
  await kubectl('delete', 'crd/stores.example.org');
  await until(
    'the Services to be deleted',
    async () => (await field('services,endpointslices', '.items')) === '[]',
    { everyMs: 1_000 },
  );

  const alone = await cluster.undo(to, 'stores', '--namespace', 'stores');
  expect([alone.done, skippedAs(alone, 'container-missing')?.length]).toEqual([0, 2]);
  expect(await cluster.undo(to, 'crd/stores.example.org', '--with-dependents')).toMatchObject({
    code: 0,
    missing: 0,
  });
  expect(await uids()).toBe(before);
});
