import { X509Certificate } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { certificatesIn } from '../../contracts/api/pki/bundle.ts';
import { type CliWorld, createCliWorld } from './world.ts';

let world: CliWorld;
beforeEach(async () => {
  world = await createCliWorld();
  // A tenant is available as soon as the command has asked for its operation.
  world.hooks.before = async (method, url) => {
    const [, tenantId] = /\/v1\/tenants\/([^/]+)\/operations\//.exec(url) ?? [];
    if (method !== 'GET' || tenantId === undefined) return undefined;
    if ((await world.api.store.get(tenantId))?.status.phase === 'creating') {
      await world.api.finishCreation(tenantId);
    }
    return undefined;
  };
});
afterEach(() => world.close());

const sent = (method: string) =>
  world.requests
    .filter((request) => request.method === method)
    .map(({ url, body }) => ({ url, body: JSON.parse(body) }));
const written = (name: string): string => readFileSync(join(world.dir, 'k8s-etcd', name), 'utf8');

describe('nanny kubernetes', () => {
  test('makes a tenant that leaves compaction to Kubernetes, and prints all flags of its API server', async () => {
    const { code, out, err } = await world.run(['kubernetes', 'k8s']);
    expect(code).toBe(0);
    const folder = join(world.dir, 'k8s-etcd');
    expect(out.split('\n')).toEqual([
      '--etcd-servers=https://k8s.etcd-nanny.internal:2379',
      `--etcd-cafile=${folder}/ca.pem`,
      `--etcd-certfile=${folder}/client.pem`,
      `--etcd-keyfile=${folder}/client-key.pem`,
      '--etcd-readycheck-timeout=5s',
      '--lease-reuse-duration-seconds=10',
    ]);
    expect(written('kube-apiserver.flags')).toBe(`${out}\n`);
    expect(statSync(join(folder, 'client-key.pem')).mode & 0o777).toBe(0o600);
    expect(err).toMatch(/^Creating "k8s"$/m);
    expect(sent('PUT')[0]!.body.spec).toEqual({
      size: 'small',
      quotaMiB: 2048,
      storageGiB: 10,
      autoCompaction: { mode: 'off' },
    });
  });

  test('--events keeps them in a tenant of their own, which accepts the same certificate', async () => {
    const { code, json } = await world.run([
      'kubernetes',
      'k8s',
      '--events',
      '--server-dir',
      '/etc/kubernetes/pki/etcd/',
      '--json',
    ]);
    expect(code).toBe(0);
    expect(json.tenants).toMatchObject([
      { tenantId: 'k8s', created: true },
      { tenantId: 'k8s-events', created: true },
    ]);
    expect(json.flags.slice(0, 3)).toEqual([
      '--etcd-servers=https://k8s.etcd-nanny.internal:2379',
      '--etcd-servers-overrides=/events#https://k8s-events.etcd-nanny.internal:2379',
      '--etcd-cafile=/etc/kubernetes/pki/etcd/ca.pem',
    ]);
    const authorities = certificatesIn(written('ca.pem')).map((pem) => new X509Certificate(pem));
    expect(authorities.map(({ subject }) => subject)).toEqual([
      'O=etcd-nanny\nCN=k8s etcd CA',
      'O=etcd-nanny\nCN=k8s-events etcd CA',
    ]);
    const [leaf, ...issuers] = certificatesIn(written('client.pem')).map((pem) => new X509Certificate(pem));
    expect(leaf!.subject).toContain('CN=root');
    for (const authority of authorities) {
      expect(issuers.filter((issuer) => issuer.verify(authority.publicKey))).toHaveLength(1);
    }
  });

  test('writes a configuration for kubeadm', async () => {
    await world.run(['kubernetes', 'k8s', '--events', '--server-dir', '/pki']);
    expect(written('kubeadm.yaml')).toBe(`apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
etcd:
  external:
    endpoints:
      - "https://k8s.etcd-nanny.internal:2379"
    # Before kubeadm 1.35, pass --ignore-preflight-errors=ExternalEtcdVersion instead.
    httpEndpoints:
      - "https://k8s.etcd-nanny.internal:2377"
    caFile: "/pki/ca.pem"
    certFile: "/pki/client.pem"
    keyFile: "/pki/client-key.pem"
apiServer:
  extraArgs:
    - name: etcd-servers-overrides
      value: "/events#https://k8s-events.etcd-nanny.internal:2379"
    - name: etcd-readycheck-timeout
      value: "5s"
    - name: lease-reuse-duration-seconds
      value: "10"
`);
  });

  test('leaves an existing tenant unchanged and lists the recommended settings', async () => {
    await world.run(['create', 'k8s']);
    await world.api.finishCreation('k8s');
    const { code, err, json } = await world.run(['kubernetes', 'k8s', '--nodes', '200', '--json']);
    expect(code).toBe(0);
    expect(sent('PATCH')).toEqual([]);
    expect(json.tenants).toEqual([
      {
        tenantId: 'k8s',
        created: false,
        applied: false,
        differences: [
          {
            field: 'autoCompaction',
            from: { mode: 'periodic', retentionMinutes: 60 },
            to: { mode: 'off' },
          },
          { field: 'size', from: 'small', to: 'xlarge' },
        ],
      },
    ]);
    expect(err).toMatch(/already exists and was not changed.*size: xlarge \(now small\).*--apply/s);
    expect(json.flags).toContain('--etcd-servers=https://k8s.etcd-nanny.internal:2379');
  });

  test('--apply changes it, in one operation', async () => {
    await world.run(['create', 'k8s']);
    await world.api.finishCreation('k8s');
    const { err } = await world.run(['kubernetes', 'k8s', '--apply', '--timeout', '1s']);
    expect(err).toMatch(/^Changing "k8s"$/m);
    expect(sent('PATCH')[0]!.body).toEqual({ spec: { autoCompaction: { mode: 'off' } } });
  });

  test('a second run renews the credentials and changes nothing else', async () => {
    await world.run(['kubernetes', 'k8s']);
    const before = written('client.pem');
    const { code, err } = await world.run(['kubernetes', 'k8s']);
    expect(code).toBe(0);
    expect(sent('PUT')).toHaveLength(1);
    expect(err).not.toMatch(/already exists/);
    expect(written('client.pem')).not.toBe(before);
  });

  test('reports when Kubernetes is larger than the largest tenant', async () => {
    const { err } = await world.run(['kubernetes', 'k8s', '--nodes', '3001', '--objects', '1000000']);
    expect(err).toMatch(/Warning: 3001 nodes may need more than the largest size class/);
    expect(err).toMatch(/Warning: About \d+ MiB of objects leave little room/);
    expect(sent('PUT')[0]!.body.spec).toMatchObject({ size: '4xlarge', quotaMiB: 8192, storageGiB: 30 });
  });
});
