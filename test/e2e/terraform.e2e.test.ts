import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ports, withPort } from '../../contracts/etcd/addresses.ts';
import { createPki } from '../../lambdas/adapters/pki/x509-pki.ts';
import { systemClock } from '../../lambdas/adapters/system-clock.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { isThorough } from './support/cloud/runtime.ts';
import { until } from './support/cloud/until.ts';
import { type Installed, installOpenTofu, type Workspace, workspace } from './support/scenarios/opentofu.ts';

/** Real OpenTofu with the provider in terraform/. CI runs the first group. */
const folder = mkdtempSync(join(tmpdir(), 'nanny-terraform-'));
let cloud: TestCloud;
let installed: Installed;
let client: { key: string; csr: string };

async function changeKey() {
  client = await createPki({ clock: systemClock }).createClientKey('app');
}

beforeAll(async () => {
  installed = await installOpenTofu(folder);
  cloud = await testCloud();
  await changeKey();
}, 900_000);
afterAll(async () => {
  await cloud?.dispose();
  rmSync(folder, { recursive: true, force: true });
});

const tenant = (name: string, body: string) => `
resource "etcdnanny_tenant" "it" {
  name                   = "${name}"
  client_refresh_seconds = 0
  ${body}
}
`;
const certificate = (body = '') => `
resource "etcdnanny_client_certificate" "it" {
  tenant    = etcdnanny_tenant.it.name
  tenant_id = etcdnanny_tenant.it.id
  user      = "app"
  csr_pem   = ${JSON.stringify(client.csr)}
  ${body}
}
`;
const connection = `
data "etcdnanny_connection" "it" {
  tenant    = etcdnanny_tenant.it.name
  tenant_id = etcdnanny_tenant.it.id
}
`;
const [tenantAt, certificateAt] = ['etcdnanny_tenant.it', 'etcdnanny_client_certificate.it'];

const call = (method, path: string, body?: object) =>
  cloud.api.call({ method, path: `/v1/tenants/${path}`, ...(body && { body }) });
const exists = async (name: string) =>
  (await cloud.api.call({ method: 'GET', path: '/v1/tenants' })).items.some(
    ({ tenantId }) => tenantId === name,
  );

/** The HTTP status of a request to etcd over a new connection, or the code of the TLS error. */
const askEtcd = (endpoint: string, { certificate_pem: cert, ca_bundle_pem: ca }) =>
  new Promise((resolve) => {
    request(
      `${withPort(endpoint, ports.http)}/version`,
      { ca, cert, key: client.key, agent: false },
      (response) => resolve(response.resume().statusCode),
    )
      .on('error', (error) => resolve(error.code))
      .end();
  });

describe('the life of a tenant', () => {
  const acme = (body: string) =>
    tenant('acme', `version = "3.6"\n  backup = { interval_minutes = 30 }\n  ${body}`);
  const protectedAcme = acme('members = 3\n  deletion_protection = true');
  let tofu: Workspace;
  beforeAll(async () => {
    tofu = await workspace(installed, cloud);
  });

  test('a bad spec fails with the argument, its line and the allowed values, and creates nothing', async () => {
    tofu.write(tenant('acme', 'members = 2\n  backup = { drill_hours = 0 }'));
    const planned = await tofu.fails('plan');
    expect(planned).toMatch(/members = 2 members: must be 1, 3 or 5/);
    expect(planned).toContain('backup.drill_hours: must be at least 1');
    tofu.write(tenant('acme', 'storage_gib = 5\n  quota_mib = 8192'));
    expect(await tofu.fails('plan')).toMatch(
      /storage_gib = 5 storage_gib: is too small for a quota of 8192 MiB.* or lower quota_mib/,
    );
    expect(await exists('acme')).toBe(false);
  });

  test('apply creates a tenant and a certificate that etcd accepts, and the second plan is empty', async () => {
    tofu.write(acme('members = 1\n  labels = { team = "payments" }') + certificate() + connection);
    await tofu.apply();
    const { id, phase, spec, dnsEndpoint, clusterId } = await cloud.tenant('acme');
    expect(phase).toBe('available');
    expect(spec).toMatchObject({
      backup: { intervalMinutes: 30, drillHours: 24 },
      labels: { team: 'payments' },
      auth: 'on',
      users: { app: { write: [''] } },
    });
    const state = await tofu.state();
    expect(state[tenantAt]).toMatchObject({
      id,
      version: '3.6',
      current_version: spec.version,
      size: 'small',
    });
    const details = state['data.etcdnanny_connection.it'];
    expect(details).toMatchObject({ endpoints: [dnsEndpoint], cluster_id: clusterId });
    expect(await askEtcd(details.member_endpoints[0], state[certificateAt])).toBe(200);
    expect(readFileSync(join(tofu.cwd, 'terraform.tfstate'), 'utf8')).not.toContain('PRIVATE KEY');
    await tofu.plansNothing();
  });

  test('scaling happens in place and keeps the certificate, and a removed argument is reset', async () => {
    tofu.write(protectedAcme + certificate());
    expect(await tofu.apply()).toContain('0 added, 1 changed, 0 destroyed');
    const { members, operation, spec } = await cloud.tenant('acme');
    expect([members.length, operation, spec.labels]).toEqual([3, null, undefined]);
  });

  test('a change by the CLI appears as drift, and apply reverts it', async () => {
    const changed = await cloud.cli('update', 'acme', '--backup-interval', '45m', '--recovery', 'approve');
    expect(changed).toMatchObject({ code: 0 });
    const applied = await tofu.apply();
    expect(applied).toContain('interval_minutes = 45 -> 30');
    expect(applied).toContain('recovery = "approve" -> "auto"');
    expect((await cloud.tenant('acme')).spec).toMatchObject({
      recovery: 'auto',
      backup: { intervalMinutes: 30 },
    });
  });

  test('stated users are adopted or created, and removed with the argument', async () => {
    const users = 'users = { app = { write = ["/b/", "/a/"], read = [] }, scraper = {} }';
    tofu.write(acme(`members = 3\n  deletion_protection = true\n  ${users}`) + certificate());
    await tofu.apply();
    await tofu.plansNothing();
    expect(await call('GET', 'acme/users')).toMatchObject({
      isApplied: true,
      users: [{ name: 'app', write: ['/a/', '/b/'] }, { name: 'scraper' }],
    });
    tofu.write(protectedAcme + certificate());
    expect(await tofu.apply()).toContain('removes-access');
    expect((await cloud.tenant('acme')).spec.users).toEqual({});
    await tofu.plansNothing();
  });

  test('an existing tenant is not taken over, and its import leaves an empty plan', async () => {
    const other = await workspace(installed, cloud);
    other.write(acme('members = 1'));
    expect(await other.fails('apply', '-auto-approve')).toContain('A tenant of this name already exists');
    other.write(protectedAcme);
    await other.succeeds('import', tenantAt, 'acme');
    await other.plansNothing();
  });

  test('deletion protection stops destroy and -replace before a certificate is revoked', async () => {
    expect(await tofu.fails('apply', '-auto-approve', `-replace=${tenantAt}`)).toContain(
      'deletion_protection = false',
    );
    expect(await tofu.fails('destroy', '-auto-approve')).toContain('first set deletion_protection = false');
    expect((await call('GET', 'acme/credentials')).certificates).toMatchObject([{ withdrawn: false }]);
  });

  test('destroy deletes the tenant after a final backup', async () => {
    tofu.write(acme('members = 3') + certificate());
    await tofu.apply();
    expect(await tofu.succeeds('destroy', '-auto-approve')).toContain('2 destroyed');
    expect(await exists('acme')).toBe(false);
    expect(JSON.stringify(await call('GET', 'acme/timeline'))).toContain('a final backup is taken first');
  });
});

describe.runIf(isThorough)('changes outside the configuration', () => {
  const globex = (body = '') => tenant('globex', `members = 1\n  final_backup = false\n  ${body}`);
  let tofu: Workspace;
  beforeAll(async () => {
    tofu = await workspace(installed, cloud);
  });

  test('a creation that times out leaves a tainted resource, which can be kept', async () => {
    tofu.write(globex('timeouts { create = "1s" }'));
    expect(await tofu.fails('apply', '-auto-approve')).toMatch(/Timed out.*The resource is tainted/);
    expect((await tofu.state())[tenantAt]).toMatchObject({
      id: (await cloud.tenant('globex')).id,
      tainted: true,
    });
    await until('globex to be created', async () => (await cloud.tenant('globex')).operation === null);
    await tofu.succeeds('untaint', tenantAt);
    await tofu.plansNothing();
  });

  test('values that are unknown in the plan are applied', async () => {
    const later = 'resource "terraform_data" "later" { input = { hours = 12, volume = "ebs" } }';
    const [hours, volume] = ['hours', 'volume'].map((name) => `terraform_data.later.output.${name}`);
    tofu.write(
      `${globex(`backup = { drill_hours = ${hours} }\n  labels = { a = ${hours} }\n  volume = ${volume}`)}${later}`,
    );
    expect(await tofu.apply()).toContain('drill_hours = 24 -> (known after apply)');
    expect((await cloud.tenant('globex')).spec).toMatchObject({
      backup: { drillHours: 12 },
      labels: { a: '12' },
    });
    await tofu.plansNothing();
  });

  test('a certificate is renewed before expiry, and both are valid until destroy revokes them', async () => {
    tofu.write(globex() + certificate('validity = "1h"\n  renew_before = "59m59s"'));
    await tofu.apply();
    const first = (await tofu.state())[certificateAt];
    expect(await until('the renewal to be due', () => tofu.plansChanges())).toContain('"expiring" -> null');
    tofu.write(globex() + certificate('validity = "1h"'));
    await tofu.apply();
    const second = (await tofu.state())[certificateAt];
    expect(second.previous_serial_numbers).toEqual([first.serial_number]);
    const [endpoint] = (await cloud.tenant('globex')).endpoints;
    expect([await askEtcd(endpoint, first), await askEtcd(endpoint, second)]).toEqual([200, 200]);
    await tofu.plansNothing();

    tofu.write(globex());
    await tofu.apply();
    await until('the revocation to end', async () => (await cloud.tenant('globex')).operation === null);
    for (const each of [first, second])
      expect(await askEtcd(endpoint, each)).toMatch(/ALERT|ECONNRESET|EPIPE/);
  });

  test('a certificate that was revoked by other means is issued again only for a new key', async () => {
    await changeKey();
    tofu.write(globex() + certificate());
    await tofu.apply();
    const { serial_number: serialNumber } = (await tofu.state())[certificateAt];
    await cloud.ended((await call('POST', 'globex/credentials/withdraw', { serialNumber })).operation);
    expect(await tofu.fails('apply', '-auto-approve')).toContain('Set csr_pem to a request with a new key');
    await changeKey();
    tofu.write(globex() + certificate());
    await tofu.apply();
    const [endpoint] = (await cloud.tenant('globex')).endpoints;
    expect(await askEtcd(endpoint, (await tofu.state())[certificateAt])).toBe(200);
  });

  test('a replacement that would revoke its own key is refused in the plan', async () => {
    tofu.write(globex() + certificate('common_name = false'));
    expect(await tofu.fails('plan')).toContain('The new certificate needs a new key');
    tofu.write(globex() + certificate());
  });

  test('a raised quota is kept with a warning, also through an unrelated change', async () => {
    await cloud.ended((await call('PATCH', 'globex', { spec: { quotaMiB: 2560 } })).operation);
    expect(await tofu.plansNothing()).toContain('quota_mib is 2560 instead of 2048');
    tofu.write(globex('labels = {}') + certificate());
    await tofu.apply();
    expect((await tofu.state())[tenantAt]).toMatchObject({ quota_mib: 2048, current_quota_mib: 2560 });
    await tofu.plansNothing();
  });

  test('a resize that waits for the maintenance window ends the apply with a warning', async () => {
    const day = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'][(new Date().getUTCDay() + 3) % 7];
    const window = `maintenance_window = { days = ["${day}"], start = "03:00", minutes = 60 }`;
    tofu.write(globex(`max_txn_ops = 256\n  ${window}`) + certificate());
    expect(await tofu.apply()).toContain('waits for the maintenance window');
    await tofu.plansNothing();
  });

  test('a deleted tenant is planned again, and another tenant with its name is left alone', async () => {
    await call('DELETE', 'globex?finalBackup=false');
    await until('globex to be deleted', async () => !(await exists('globex')));
    expect(await tofu.plansChanges()).toMatch(/2 to add.*Tenant "globex" was deleted/);
    const { id } = await cloud.create('globex', { members: 1 });
    expect(await tofu.succeeds('destroy', '-auto-approve', '-refresh=false')).toContain('2 destroyed');
    expect(await cloud.tenant('globex')).toMatchObject({ id, phase: 'available' });
  });

  test('a new name replaces the tenant and its certificate, and nested arguments leave no diff', async () => {
    const key = ['-newkey', 'rsa:2048', '-nodes', '-keyout', join(folder, 'ca-key.pem')];
    const usage = ['-addext', 'keyUsage=critical,keyCertSign', '-subj', '/CN=own-ca'];
    const ca = String(execFileSync('openssl', ['req', '-x509', ...key, ...usage], { stdio: 'pipe' }));
    const body = `members = 1
  final_backup    = false
  autoscale       = { min = "micro", max = "medium" }
  auto_compaction = { mode = "off" }
  dns_names       = ["b.example.com", "a.example.com"]
  client_cas      = [${JSON.stringify(ca)}]`;
    tofu.write(tenant('initech', body) + certificate());
    await tofu.apply();
    await tofu.plansNothing();
    expect(await tofu.succeeds('apply', '-auto-approve', `-replace=${tenantAt}`)).toContain(
      '1 added, 1 changed, 1 destroyed',
    );
    expect((await tofu.state())[certificateAt]).toMatchObject({
      tenant_id: (await cloud.tenant('initech')).id,
      previous_serial_numbers: [],
    });
    tofu.write(tenant('umbrella', body) + certificate());
    expect(await tofu.apply()).toContain('2 added, 0 changed, 2 destroyed');
    expect(await exists('initech')).toBe(false);
    const { endpoints, spec } = await cloud.tenant('umbrella');
    expect(spec).toMatchObject({ autoCompaction: { mode: 'off' }, clientCas: [ca] });
    expect(await askEtcd(endpoints[0], (await tofu.state())[certificateAt])).toBe(200);
  });
});
