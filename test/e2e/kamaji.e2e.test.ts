import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { formatsWhere } from '../../contracts/api/connection/formats.ts';
import type { Manifest } from '../../contracts/api/connection/kubernetes-objects.ts';
import { etcdctl, type KeyPair } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { type KubeApiserver, launchKubeApiserver } from './support/kubernetes/kube-apiserver.ts';
import type { KubeApi, KubeObject } from './support/kubernetes/rest.ts';
import { namesOf, operating } from './support/scenarios/operating.ts';
import { signWithOwnCa } from './support/scenarios/own-ca.ts';
import { setUser, whileUsersAreAdded } from './support/scenarios/tenant-users.ts';

/** Two real API servers on one tenant. The suite takes the steps of Kamaji's controller, which does not run here. */
const tenantId = 'shared';
const folder = mkdtempSync(join(tmpdir(), 'nanny-kamaji-'));
const configMaps = '/api/v1/namespaces/default/configmaps';
let cloud: TestCloud;
const { change, command } = operating(() => cloud, tenantId);
const planes: { name: string; pair: KeyPair; server: KubeApiserver }[] = [];

type Reference = { readonly secretReference: { name: string; namespace: string; keyPath: string } };
interface DataStore {
  readonly endpoints: readonly string[];
  readonly tlsConfig: Record<
    'certificateAuthority' | 'clientCertificate',
    Record<'certificate' | 'privateKey', Reference>
  >;
}

const objectsIn = (yaml: string): Manifest[] => parseAllDocuments(yaml).map((document) => document.toJS());

async function withEtcdctl<T>(pair: KeyPair, use: (run: (line: string) => Promise<string>) => Promise<T>) {
  const ctl = await etcdctl(cloud, tenantId, pair);
  return use((line) => ctl.run(...line.split(' '))).finally(ctl.dispose);
}

/** As in Kamaji's internal/datastore/etcd.go and internal/builders/controlplane/deployment.go. */
async function addControlPlane(objects: readonly Manifest[], name: string): Promise<void> {
  const { endpoints, tlsConfig } = objects.find(({ kind }) => kind === 'DataStore')!.spec as DataStore;
  const read = ({ secretReference: at }: Reference): string =>
    atob(
      objects.find(({ metadata }) => metadata.name === at.name && metadata.namespace === at.namespace)!.data![
        at.keyPath
      ]!,
    );
  const { certificateAuthority: authority, clientCertificate: client } = tlsConfig;
  const caBundle = read(authority.certificate);
  const kamaji = { caBundle, certificate: read(client.certificate), privateKey: read(client.privateKey) };
  await withEtcdctl(kamaji, async (run) => {
    await run(`user add ${name} --no-password`);
    await run(`role add ${name}`);
    await run(`role grant-permission ${name} --prefix=true readwrite /${name}/`);
    await run(`user grant-role ${name} ${name}`);
  });
  const signer = { certificate: caBundle, key: read(authority.privateKey) };
  const pair = { caBundle, ...(await signWithOwnCa(signer, `O=system:masters, CN=${name}`)) };
  const server = await launchKubeApiserver(cloud, async (directory) => {
    const file = (fileName: string, pem: string): string => {
      writeFileSync(join(directory, fileName), pem, { mode: 0o600 });
      return join(directory, fileName);
    };
    return [
      '--etcd-compaction-interval=0',
      `--etcd-prefix=/${name}`,
      `--etcd-servers=${endpoints.map((endpoint) => `https://${endpoint}`).join()}`,
      `--etcd-cafile=${file('etcd-ca.crt', caBundle)}`,
      `--etcd-certfile=${file('etcd.crt', pair.certificate)}`,
      `--etcd-keyfile=${file('etcd.key', pair.privateKey)}`,
    ];
  });
  planes.push({ name, pair, server });
}

const namesIn = async (api: KubeApi): Promise<string[]> =>
  (await api.call<{ items: KubeObject[] }>('GET', configMaps)).items.map(({ metadata }) => metadata.name);

beforeAll(async () => {
  cloud = await testCloud();
  await command('kamaji', tenantId, '--out', folder);
  await change({ clientRefreshSeconds: 0 });
  const objects = objectsIn(readFileSync(join(folder, 'secrets.yaml'), 'utf8'));
  // One name is a prefix of the other.
  for (const name of ['team_a', 'team_ab']) await addControlPlane(objects, name);
});
afterAll(async () => {
  await Promise.all(planes.map(({ server }) => server.stop()));
  await cloud?.dispose();
  rmSync(folder, { recursive: true, force: true });
});

async function expectIsolation(): Promise<void> {
  for (const { name, pair } of planes) {
    const other = planes.find((plane) => plane.name !== name)!.name;
    await withEtcdctl(pair, async (run) => {
      expect(await run(`get /${name}/configmaps/ --prefix --keys-only`)).toContain(
        `/default/of-${name.slice(5)}`,
      );
      for (const line of [`get /${other}/ --prefix`, `put /${other}/x 1`, 'get / --prefix', 'user list'])
        await expect(run(line), line).rejects.toThrow(/permission denied/);
    });
  }
}

test("neither API server can read the other's keys", async () => {
  for (const { name, server } of planes)
    await server.api.call('POST', configMaps, { metadata: { name: `of-${name.slice(5)}` } });
  expect(await Promise.all(planes.map(({ server }) => namesIn(server.api)))).toEqual([['of-a'], ['of-ab']]);
  await expectIsolation();
});

test("both API servers keep writing while ten users are added, and Kamaji's own users stay", async () => {
  const write = (number) =>
    Promise.all(
      planes.map(({ server }) => server.api.call('POST', configMaps, { metadata: { name: `u-${number}` } })),
    );
  expect(await whileUsersAreAdded(cloud, tenantId, 'added', write)).toEqual([]);
  await expectIsolation();
});

const etcdClientKeys = ['etcd-client-ca.crt', 'etcd-client.crt', 'etcd-client.key'];
/** Where each system looks for the CA, the certificate and the key. */
const keysOf: Readonly<Record<string, readonly string[]>> = {
  'cluster-api': [
    'shared-etcd/tls.crt',
    'shared-apiserver-etcd-client/tls.crt',
    'shared-apiserver-etcd-client/tls.key',
  ],
  hypershift: etcdClientKeys.map((key) => `shared-etcd-client/${key}`),
  cilium: etcdClientKeys.map((key) => `cilium-etcd-secrets/${key}`),
  coredns: ['ca.pem', 'client.pem', 'client-key.pem'].map((key) => `shared-etcd-client/${key}`),
  kamaji: ['shared-etcd-ca/ca.crt', 'shared-etcd-client/tls.crt', 'shared-etcd-client/tls.key'],
};

test('kube-apiserver accepts the Secrets of every format, and etcd accepts the credentials in them', async () => {
  const { api } = planes[0]!.server;
  await api.call('POST', '/api/v1/namespaces', { metadata: { name: 'clusters' } });
  await api.call('POST', '/api/v1/namespaces', { metadata: { name: 'kamaji-system' } });
  const withSecrets = formatsWhere(({ kubernetes }) => kubernetes);
  expect(withSecrets).toEqual(['cluster-api', 'hypershift', 'cilium', 'coredns', 'kamaji']);
  // The tenant restricts users by now, so new ones get no default permissions.
  for (const user of ['cilium', 'coredns']) await setUser(cloud, tenantId, user, '--all-keys');
  for (const format of withSecrets) {
    const key = format === 'kamaji' ? ['--client-ca-key', join(folder, 'client-ca-key.pem')] : [];
    const { code, stdout, stderr } = await cloud.cli('connect', tenantId, '--format', format, ...key);
    expect(code, stderr).toBe(0);
    const stored: Record<string, string> = {};
    for (const secret of objectsIn(stdout).filter(({ kind }) => kind === 'Secret')) {
      const path = `/api/v1/namespaces/${secret.metadata.namespace}/secrets`;
      await api.call('POST', `${path}?fieldValidation=Strict`, secret);
      const { data = {} } = await api.call<Manifest>('GET', `${path}/${secret.metadata.name}`);
      for (const [name, value] of Object.entries(data))
        stored[`${secret.metadata.name}/${name}`] = atob(value);
    }
    const [caBundle = '', certificate = '', privateKey = ''] = keysOf[format]!.map((name) => stored[name]);
    expect(await withEtcdctl({ caBundle, certificate, privateKey }, (run) => run(`put /${format} 1`))).toBe(
      'OK',
    );
  }
});

test('both API servers keep writing through a resize, and stay isolated', async () => {
  const before = namesOf(await cloud.tenant(tenantId));
  let isResizing = true;
  const writing = Promise.all(
    planes.map(async ({ server: { api } }) => {
      const [written, failed]: [string[], string[]] = [[], []];
      for (let n = 0; isResizing; n++) {
        const { status, text } = await api.ask('POST', configMaps, { metadata: { name: `n-${n}` } });
        if (status === 201) written.push(`n-${n}`);
        else failed.push(text);
        await sleep(200);
      }
      return { api, written, failed };
    }),
  );
  await cloud.ended(await change({ size: 'medium' }), 280_000).finally(() => {
    isResizing = false;
  });
  expect(namesOf(await cloud.tenant(tenantId)).filter((name) => before.includes(name))).toEqual([]);
  for (const { api, written, failed } of await writing) {
    // etcd drops a proposal while its leader hands over.
    expect(failed.length, failed.join('\n')).toBeLessThanOrEqual(1);
    expect(written.length).toBeGreaterThan(0);
    await api.call('POST', configMaps, { metadata: { name: 'after' } });
    expect(await namesIn(api)).toEqual(expect.arrayContaining([...written, 'after']));
  }
  await expectIsolation();
});

test('running nanny kamaji again renews the certificate and changes nothing else', async () => {
  const read = () => objectsIn(readFileSync(join(folder, 'secrets.yaml'), 'utf8'));
  const [[caBefore, clientBefore], { generation }] = [read(), await cloud.tenant(tenantId)];
  await command('kamaji', tenantId, '--out', folder);
  const [ca, client] = read();
  expect(ca).toEqual(caBefore);
  expect(client).not.toEqual(clientBefore);
  expect(await cloud.tenant(tenantId)).toMatchObject({
    generation,
    spec: { autoCompaction: { mode: 'periodic', retentionMinutes: 5 } },
  });
});
