import { createPrivateKey, X509Certificate } from 'node:crypto';
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { createClientCa } from '../../cli/credentials/create-client-ca.ts';
import { formats } from '../../contracts/api/connection/formats.ts';
import { type CliWorld, createWorldWithTenant } from './world.ts';

const url = 'https://acme.etcd-nanny.internal:2379';
const ca = await createClientCa({ clock: { now: () => new Date() } }, 'mine');
let world: CliWorld;
beforeEach(async () => {
  world = await createWorldWithTenant();
  writeFileSync(join(world.dir, 'ca.pem'), ca.certificate);
  writeFileSync(join(world.dir, 'key.pem'), ca.key);
});
afterEach(() => world.close());

const run = (line: string, overrides?: Partial<World>) => world.run(line.split(' '), overrides);
const read = (file: string): string => readFileSync(join(world.dir, file), 'utf8');
const objectsIn = (yaml: string) => parseAllDocuments(yaml).map((document) => document.toJS());
const secretsIn = (yaml: string): string[] =>
  objectsIn(yaml).map(({ metadata, data }) => `${metadata.namespace}/${metadata.name}: ${Object.keys(data)}`);

describe('nanny connect', () => {
  const clientKeys = 'etcd-client-ca.crt,etcd-client.crt,etcd-client.key';
  test.each([
    [
      'cluster-api',
      ['default/prod-apiserver-etcd-client: tls.crt,tls.key', 'default/prod-etcd: tls.crt'],
      { spec: { kubeadmConfigSpec: { clusterConfiguration: { etcd: { external: { endpoints: [url] } } } } } },
    ],
    [
      'hypershift',
      [`clusters/prod-etcd-client: ${clientKeys}`],
      {
        spec: {
          etcd: {
            managementType: 'Unmanaged',
            unmanaged: { endpoint: url, tls: { clientSecret: { name: 'prod-etcd-client' } } },
          },
        },
      },
    ],
    [
      'cilium',
      [`kube-system/cilium-etcd-secrets: ${clientKeys}`],
      { etcd: { enabled: true, ssl: true, endpoints: [url] } },
    ],
  ] as const)('%s has the Secrets and settings that the system reads', async (format, secrets, settings) => {
    const connect = `connect acme --format ${format} --name prod`;
    expect(secretsIn((await run(connect)).out)).toEqual(secrets);
    await run(`${connect} --out out`);
    expect(secretsIn(read('out/secrets.yaml'))).toEqual(secrets);
    expect(statSync(join(world.dir, 'out/secrets.yaml')).mode & 0o777).toBe(0o600);
    expect(parse(read(`out/${formats[format].file}`))).toMatchObject(settings);
  });

  test('coredns names the files of its Secret where that is mounted, with a certificate for a year', async () => {
    const { json } = await run('connect acme --format coredns --namespace dns --server-dir /certs/ --json');
    expect(json.settings).toBe(
      `etcd {\n    path "/skydns"\n    endpoint ${url}\n    tls "/certs/client.pem" "/certs/client-key.pem" "/certs/ca.pem"\n}\n`,
    );
    const [{ metadata, data }] = json.manifests;
    const certificate = new X509Certificate(atob(data['client.pem']));
    expect(metadata.namespace).toBe('dns');
    expect(certificate.checkPrivateKey(createPrivateKey(atob(data['client-key.pem'])))).toBe(true);
    expect(certificate.validToDate.getTime() - world.api.deps.clock.now().getTime()).toBeGreaterThan(
      364 * 86_400_000,
    );
  });

  test('k3s names the files at --server-dir, and warns that both sides compact', async () => {
    const { err } = await run('connect acme --format k3s --out out --server-dir /etc/rancher/k3s/etcd');
    expect(parse(read('out/k3s.yaml'))['datastore-keyfile']).toBe('/etc/rancher/k3s/etcd/client-key.pem');
    expect(err).toContain('--auto-compaction off');
  });

  test.each([
    [
      '--format env --namespace x',
      '--namespace is for the formats cluster-api, hypershift, cilium, coredns and kamaji',
    ],
    ['--format cilium --client-ca-key key.pem', '--client-ca-key is for the format kamaji'],
    ['--format cilium --name Prod_1', 'lower-case letters'],
    ['--format hypershift --endpoints members', 'takes a single URL'],
    ['--format kamaji', 'nanny kamaji acme'],
    ['--format kamaji --client-ca-key ca.pem', 'holds no private key'],
    ['--format kamaji --client-ca-key key.pem', 'belongs to none of the client CAs'],
  ])('%s is refused before a certificate is issued', async (options, message) => {
    world.requests.length = 0;
    expect(await run(`connect acme ${options}`)).toMatchObject({
      code: 2,
      err: expect.stringContaining(message),
    });
    expect(world.requests.filter(({ method }) => method !== 'GET')).toEqual([]);
  });

  test('the documentation names the source of each format for Kubernetes', () => {
    const guide = readFileSync(new URL('../../docs/development/client-tests.md', import.meta.url), 'utf8');
    for (const name of ['cluster-api', 'hypershift', 'cilium', 'k3s', 'coredns', 'kamaji'] as const)
      expect(guide).toContain(formats[name].source);
  });
});

describe('nanny kamaji', () => {
  const own = '--client-ca ca.pem --client-ca-key key.pem';
  const createTrusting = async () => {
    await run('create trusting --client-ca ca.pem --auth off');
    await world.api.finishCreation('trusting');
  };

  test('changes no existing tenant without --apply', async () => {
    expect(await run('kamaji acme')).toMatchObject({
      code: 1,
      err: expect.stringContaining('trust a new CA'),
    });
    expect(existsSync(join(world.dir, 'acme-kamaji'))).toBe(false);
    await createTrusting();
    expect((await run(`kamaji trusting ${own}`)).err).toContain('turn authentication on');
    expect(world.api.etcdOf('trusting').isEnabled).toBe(false);
  });

  test("enables authentication, puts the user's CA first, and never sends its key", async () => {
    await createTrusting();
    const { code, json } = await run(`kamaji trusting ${own} --apply --json`);
    expect([code, world.api.etcdOf('trusting').isEnabled]).toEqual([0, true]);
    const [{ data }, , dataStore] = objectsIn(read('trusting-kamaji/secrets.yaml'));
    expect([atob(data['ca.crt']), atob(data['ca.key'])]).toEqual([ca.certificate + json.caBundle, ca.key]);
    expect(dataStore.spec).toMatchObject({
      driver: 'etcd',
      endpoints: ['trusting.etcd-nanny.internal:2379'],
    });
    expect(world.requests.map(({ body }) => body).join()).not.toContain('PRIVATE');
  });

  test('writes no DataStore if authentication cannot be turned on', async () => {
    await createTrusting();
    await run('cert issue trusting --user ha --no-common-name');
    const { code, err } = await run(`kamaji trusting ${own} --apply`);
    expect([code, err]).toEqual([1, expect.stringContaining('Authentication stays off')]);
    expect(existsSync(join(world.dir, 'trusting-kamaji/secrets.yaml'))).toBe(false);
  });

  test('refuses a key of another CA', async () => {
    writeFileSync(
      join(world.dir, 'key.pem'),
      (await createClientCa({ clock: { now: () => new Date() } }, 'b')).key,
    );
    expect((await run(`kamaji other ${own}`)).err).toContain('does not belong to a certificate in ca.pem');
  });
});
