import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { printedFlags } from './support/kubernetes/api-server.ts';
import { type KubeApiserver, launchKubeApiserver } from './support/kubernetes/kube-apiserver.ts';
import type { Line } from './support/kubernetes/lines.ts';
import { useKubeApi } from './support/kubernetes/use.ts';
import { leasesBelow, losingWrites, losses, withoutDisks } from './support/scenarios/lost-writes.ts';

/** A real kube-apiserver, with its watch caches and its endpoint lease, keeps running while its tenant loses writes. */
const tenantId = 'k8s';
const path = '/api/v1/namespaces/default';
const endpointLeases = '/registry/masterleases/';
/** Kubernetes refuses loopback addresses in endpoints. This one is for documentation (RFC 5737), and is only stored. */
const advertised = '192.0.2.1';
const lines: Line[] = [];
let cloud: TestCloud;
let server: KubeApiserver;
let use: ReturnType<typeof useKubeApi>;
const { lose, withEtcd } = losingWrites(() => cloud, tenantId);

beforeAll(async () => {
  cloud = await testCloud();
  await cloud.create(tenantId, { grpc: 'native', autoCompaction: { mode: 'off' }, ...withoutDisks }, 300_000);
  const flags = (folder: string) => printedFlags(cloud, tenantId, join(folder, 'etcd'));
  server = await launchKubeApiserver(cloud, flags, advertised);
  await server.api.call('POST', `${path}/configmaps`, { metadata: { name: 'leader' } });
  use = useKubeApi(server.api, lines);
}, 900_000);
afterEach(({ task }) => {
  if (task.result?.state === 'fail') return printTimelines(cloud, [tenantId]);
});
afterAll(async () => {
  await use?.stop();
  await server?.stop();
  await cloud?.dispose();
});

/** Waits until an object that is created from now on has reached a watch. */
async function writesAndWatches(resource: string): Promise<void> {
  const since = Date.now();
  const isSeen = ({ did, at, name, error }: Line) =>
    did === 'write' &&
    at >= since &&
    error === undefined &&
    name!.startsWith(resource) &&
    lines.some((line) => line.did === 'see' && line.name === name);
  await until(`a watch to report new ${resource}`, () => lines.some(isSeen), { deadlineMs: 120_000 });
}

/** The server writes its entry every 10 s, each time with a new lease. */
async function renewsEndpointLease(): Promise<void> {
  const current = () => withEtcd((ctl) => leasesBelow(ctl, endpointLeases));
  const before = await until('an answer of etcd', current);
  const isRenewed = async () => (await current()).some((lease) => !before.includes(lease));
  await until('a new endpoint lease', isRenewed, { everyMs: 1_000 });
}

const resumes = () => Promise.all(['configmaps', 'events'].map(writesAndWatches));

test.each(losses.map((loss, index) => [loss, index] as const))(
  'after %s, writes, watches and the endpoint lease work again',
  async (loss, index) => {
    const [kept, lost] = [`kept-${index}`, `lost-${index}`];
    const involvedObject = { kind: 'ConfigMap', namespace: 'default', name: 'leader' };
    await resumes();
    await server.api.call('POST', `${path}/events`, { metadata: { name: kept }, involvedObject });
    const from = Date.now();

    await lose(loss, {
      prefix: '/registry/',
      write: () => server.api.call('POST', `${path}/configmaps`, { metadata: { name: lost } }),
      resumes,
    });

    await renewsEndpointLease();
    expect((await server.api.ask('GET', `${path}/endpoints/kubernetes`)).text).toContain(advertised);
    expect((await server.api.ask('GET', '/readyz')).status).toBe(200);
    expect((await server.api.ask('GET', `${path}/events/${kept}`)).status).toBe(200);
    // Version 0 is answered from the watch cache.
    for (const query of ['', '?resourceVersion=0'])
      expect((await server.api.ask('GET', `${path}/configmaps/${lost}${query}`)).status).toBe(404);
    const relisted = lines.findLast(
      ({ did, name, at, error }) => did === 'relist' && name === 'configmaps' && at > from && !error,
    );
    expect(relisted?.names).toContain('configmaps/leader');
    expect(relisted?.names).not.toContain(`configmaps/${lost}`);
  },
  900_000,
);
