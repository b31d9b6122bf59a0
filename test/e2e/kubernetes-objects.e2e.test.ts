import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { decode } from '../../cli/data/kubernetes/decode.ts';
import { edited, parseExactJson, without } from '../../cli/data/kubernetes/json.ts';
import { objectAt } from '../../cli/data/kubernetes/keys.ts';
import { inWrittenVersion, manifestOf } from '../../cli/data/kubernetes/manifest.ts';
import { yamlOf } from '../../cli/data/kubernetes/yaml.ts';
import { resolveTypes } from '../../cli/data/resolve-types.ts';
import { until } from './support/cloud/until.ts';
import { printedFlags } from './support/kubernetes/api-server.ts';
import { createCertificateKinds } from './support/kubernetes/certificate-kinds.ts';
import { startCluster, type TestCluster, tenantId } from './support/kubernetes/cluster.ts';
import { launchKubeApiserver } from './support/kubernetes/kube-apiserver.ts';
import { defineWidgets, widget, widgetsIn } from './support/kubernetes/widgets.ts';

let cluster: TestCluster;
/** As `kubectl api-resources` lists them. A resource that can be watched is stored. */
let resources: string[];

beforeAll(async () => {
  const gates = 'AllAlpha=true,AllBeta=true,CBORServingAndStorage=false';
  cluster = await startCluster({
    hasControllers: false,
    flags: ['--runtime-config=api/all=true', `--feature-gates=${gates}`],
  });
  const samples = readFileSync(new URL('support/kubernetes/every-kind.yaml', import.meta.url), 'utf8');
  await cluster.kubectl(['create', '-f', '-'], samples);
  await createCertificateKinds(cluster.api);
  await until('gateways to be served', () =>
    cluster.api.call('POST', '/apis/example.com/v1/gateways', {
      apiVersion: 'example.com/v1',
      kind: 'Gateway',
      metadata: { name: 'one' },
      size: 2,
    }),
  );
  const listed = await cluster.kubectl(['api-resources', '--verbs=watch', '--output=name']);
  // The same objects as `events`, under another API.
  resources = listed.split('\n').filter((name) => name !== '' && name !== 'events.events.k8s.io');
});
afterAll(() => cluster?.stop());

async function storedObjects() {
  return (await cluster.etcd.get('/registry/')).flatMap(({ key, value }) => {
    const place = objectAt(key, '/registry/');
    // Internal to the API server.
    if (place === undefined || ['ranges', 'masterleases', 'peerserverleases'].includes(place.resource))
      return [];
    const decoded = decode(value, true);
    expect(decoded?.format, `${key}`).toBe('kubernetes');
    return { key, place, object: decoded.object };
  });
}

/** Protobuf stores no empty list, which Go's JSON encoder shows as null where the field is required. */
const withoutNulls = (value) =>
  value === null ? undefined : typeof value === 'object' ? edited(value, ['*'], withoutNulls) : value;

/** The differences between a stored object and the API's answer. */
function comparable(object) {
  // The resourceVersion is the key's revision in etcd.
  const paths = [['metadata', 'resourceVersion']];
  // Protobuf has no field for the type of an embedded object. The API server fills it in when it reads one.
  if (object.kind === 'StatefulSet')
    paths.push(...['apiVersion', 'kind'].map((name) => ['spec', 'volumeClaimTemplates', '*', name]));
  // When it reads a Job without labels, the API server gives it those of its Pods.
  if (object.kind === 'Job') paths.push(['metadata', 'labels']);
  // The API server reads a claim without a phase as Pending.
  if (object.kind === 'PersistentVolumeClaim') paths.push(['status', 'phase']);
  // Some kinds are stored in an earlier version of their API.
  return without(withoutNulls(inWrittenVersion(object)), paths);
}

test('every kind that the API server stores is decoded to what kubectl shows', async () => {
  const flags = ['--all-namespaces', '--show-managed-fields', '--output=json'];
  const { items } = parseExactJson(await cluster.kubectl(['get', resources.join(), ...flags]));
  const stored = await storedObjects();
  expect(items.map(({ metadata }) => metadata.uid).sort()).toEqual(
    stored.map(({ object }) => object.metadata.uid).sort(),
  );
  for (const shown of items) {
    const { key } = stored.find(({ object }) => object.metadata.uid === shown.metadata.uid);
    // The API server keeps renewing some objects.
    const [{ value }] = await cluster.etcd.get(`${key}`, Number(shown.metadata.resourceVersion));
    expect.soft(comparable(decode(value, true).object), `${key}`).toEqual(comparable(shown));
  }

  // Each resource had an object, and its name in kubectl selects that object's key.
  const found = new Set(stored.map(({ place }) => place.resource));
  const builtIn = resources.filter((name) => !name.endsWith('.example.com'));
  const named = [...(await resolveTypes(builtIn, undefined, '/registry/')).values()].flat();
  expect([...found].sort()).toEqual([...named, 'gateways.example.com', 'widgets.example.com'].sort());
  console.log(`Compared ${stored.length} objects of ${found.size} resources.`);
});

test('kubectl applies the manifest of every object, and that changes nothing', async () => {
  const applicable = async () =>
    (await storedObjects()).filter(({ object }) =>
      ['one', 'headless', 'all', 'gateways.example.com'].includes(object.metadata.name),
    );
  const objects = await applicable();
  await cluster.kubectl(
    ['apply', '-f', '-'],
    objects.map(({ object }) => yamlOf(manifestOf(object))).join('---\n'),
  );
  // kubectl apply leaves an annotation behind.
  const contents = (all) =>
    all.map(({ object }) =>
      without(comparable(object), [
        ['metadata', 'managedFields'],
        ['metadata', 'annotations'],
        ['metadata', 'generation'],
      ]),
    );
  expect(contents(await applicable())).toEqual(contents(objects));
});

test.each([
  'job/one',
  'svc/one',
  'Deployment.v1.apps/one',
  'secret/one',
  'widget/one',
  'gw/one',
  'crd/gateways.example.com',
])('history prints a manifest that brings back %s after its deletion', async (name) => {
  const { cloud, kubectl } = cluster;
  const inAll = ['--namespace', 'all'];
  const contentOf = async () =>
    without(manifestOf(parseExactJson(await kubectl(['get', name, ...inAll, '-o', 'json']))), [
      ['metadata', 'annotations'],
    ]);
  const before = await contentOf();
  const { stdout } = await until('the object to be in the backups', async () => {
    const printed = await cloud.cli(
      'history',
      tenantId,
      name,
      ...inAll,
      '--print',
      'manifest',
      '--show-secrets',
    );
    if (printed.code !== 0) throw new Error(printed.stderr);
    return printed;
  });
  await kubectl(['delete', name, ...inAll]);
  await kubectl(['apply', '-f', '-'], stdout);
  expect(await contentOf()).toEqual(before);
});

test('objects that are stored as YAML and CBOR are decoded too', async () => {
  const { cloud, etcd } = cluster;
  const { api, stop } = await launchKubeApiserver(cloud, async (folder) => [
    ...(await printedFlags(cloud, tenantId, join(folder, 'etcd'))),
    ...[
      '--etcd-prefix=/other',
      '--storage-media-type=application/yaml',
      '--feature-gates=CBORServingAndStorage=true',
    ],
  ]);
  try {
    await defineWidgets(api);
    const created = {
      '/other/example.com/widgets/default/one': await api.call(
        'POST',
        widgetsIn('default'),
        widget('one', { list: [1.5, 'é', -3, { a: false }] }),
      ),
      '/other/configmaps/default/one': await api.call('POST', '/api/v1/namespaces/default/configmaps', {
        metadata: { name: 'one' },
        data: { a: 'no', b: '1\n2' },
      }),
    };
    for (const [key, shown] of Object.entries(created)) {
      const [{ value }] = await etcd.get(key);
      expect(value.toString('latin1')).toMatch(/^(\xd9\xd9\xf7|apiVersion: )/);
      expect(comparable(decode(value, true).object)).toEqual(comparable(shown));
    }
  } finally {
    await stop();
  }
});
