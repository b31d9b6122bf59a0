import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { GetSecretValueCommand, SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { StackDocument } from '../../cli/commands/development/local/shared.ts';
import { etcd3ByName } from './support/cloud/clients.ts';
import { repoDir, type TestCloud, testCloud } from './support/cloud/cloud.ts';
import type { TenantApp } from './support/scenarios/tenant-app.ts';

let cloud: TestCloud;
beforeAll(async () => {
  cloud = await testCloud();
});
afterAll(async () => {
  await cloud?.dispose();
});

const deadlineMs = 900_000;
let round = 0;

/** `cdk synth` of the app with these settings. @returns its cdk.out */
function synthesize(wanted: TenantApp): string {
  round += 1;
  const out = join(cloud.stateDir, `app-${round}.out`);
  const { status, stderr } = spawnSync(process.execPath, ['test/e2e/support/scenarios/tenant-app.ts'], {
    cwd: repoDir,
    encoding: 'utf8',
    env: { ...process.env, CDK_OUTDIR: out, TENANT_APP: JSON.stringify(wanted) },
  });
  if (status !== 0) throw new Error(stderr);
  return out;
}

const deploy = (wanted: TenantApp) => cloud.cli('local deploy', synthesize(wanted), '--json');

async function deployed(wanted: TenantApp): Promise<Record<string, string>> {
  const { code, stdout, stderr } = await deploy(wanted);
  expect(code, stderr).toBe(0);
  const { stacks } = JSON.parse(stdout) as {
    stacks: (Omit<StackDocument, 'outputs'> & { outputs: Record<string, string> })[];
  };
  return stacks[0]!.outputs;
}

const statusOf = async (): Promise<string> => {
  const { stacks } = JSON.parse((await cloud.cli('local stacks', '--json')).stdout) as {
    stacks: StackDocument[];
  };
  return stacks.find(({ name }) => name === 'shop')!.status;
};

interface Stored {
  readonly certificate: string;
  readonly privateKey: string;
  readonly caBundle: string;
  readonly endpoints: string;
}

/** Reads the secret with the permissions that `grantRead` gave to a role of the app. */
async function readSecret(outputs: Record<string, string>): Promise<Stored> {
  const { url, region } = cloud.cloud;
  const credentials = cloud.cloud.assumeRole(outputs.ReaderRole!, 'reader');
  const client = new SecretsManagerClient({ endpoint: url, region, credentials });
  const { SecretString } = await client.send(new GetSecretValueCommand({ SecretId: outputs.Secret! }));
  return JSON.parse(SecretString!) as Stored;
}

/** Reads the order with nothing but the secret, after writing `value` if there is one. @returns the order */
const order = (stored: Stored, value?: string): Promise<string> =>
  etcd3ByName(cloud, {
    ...stored,
    hosts: stored.endpoints.split(','),
    key: 'order/1',
    ...(value === undefined ? {} : { value }),
  });

/** A part of the app that never comes up, so that CloudFormation rolls back the changes that succeeded before it. */
function brokenPart(): string {
  const folder = join(cloud.stateDir, 'broken');
  mkdirSync(folder, { recursive: true });
  const source = `export const handler = async (event) => {
  const { StackId, RequestId, LogicalResourceId, ResponseURL, RequestType } = event;
  const Status = RequestType === 'Create' ? 'FAILED' : 'SUCCESS';
  await fetch(ResponseURL, { method: 'PUT', body: JSON.stringify({
    Status, Reason: 'this part of the app is broken', PhysicalResourceId: 'part', StackId, RequestId, LogicalResourceId }) });
};`;
  writeFileSync(join(folder, 'index.mjs'), source);
  return folder;
}

const shop = {
  size: 'micro',
  members: 3,
  version: '3.6',
  clientRefreshSeconds: 0,
  removalPolicy: 'destroy',
} as TenantApp['tenant'];
let outputs: Record<string, string>;
let stored: Stored;

describe('a tenant in a user’s own CDK app', () => {
  test(
    'exists once its stack does: a client writes and reads using only the secret',
    async () => {
      outputs = await deployed({ tenant: shop });
      const tenant = await cloud.tenant('shop');
      expect(tenant).toMatchObject({ phase: 'available', clusterId: outputs.ClusterId });
      expect(outputs).toMatchObject({ Endpoints: tenant.dnsEndpoint, DnsEndpoint: tenant.dnsEndpoint });
      stored = await readSecret(outputs);
      expect(await order(stored, 'tea')).toBe('tea');
    },
    deadlineMs,
  );

  test('its private key is only in the secret: in no template, stack, event or log', async () => {
    const line = stored.privateKey.split('\n')[1]!;
    const holders = filesBelow(cloud.stateDir).filter((file) => readFileSync(file).includes(line));
    expect(holders.map((file) => file.slice(cloud.stateDir.length))).toEqual([
      '/secretsmanager/secrets.json',
    ]);
  });

  test(
    'grows from 3 to 5 members with an update; data and credentials stay',
    async () => {
      const after = await deployed({ tenant: { ...shop, members: 5 } });
      expect((await cloud.tenant('shop')).members).toHaveLength(5);
      expect(after.ClusterId).toBe(outputs.ClusterId);
      const now = await readSecret(after);
      expect(now.certificate).toBe(stored.certificate);
      expect(now.endpoints).toBe(stored.endpoints);
      expect(await order(now)).toBe('tea');
    },
    deadlineMs,
  );

  test(
    "an update that the API refuses changes nothing, and the deploy shows the API's reason",
    async () => {
      const { code, stderr } = await deploy({ tenant: { ...shop, members: 5, version: '3.99' } });
      expect(code).toBe(1);
      expect(stderr).toMatch(/no version of etcd 3\.99 is offered here/);
      expect(await statusOf()).toBe('UPDATE_ROLLBACK_COMPLETE');
      expect((await cloud.tenant('shop')).members).toHaveLength(5);
    },
    deadlineMs,
  );

  test(
    'an update that fails elsewhere after the tenant was changed rolls the change back',
    async () => {
      const broken = brokenPart();
      const { code, stderr } = await deploy({ tenant: { ...shop, members: 3 }, broken });
      expect(code).toBe(1);
      expect(stderr).toMatch(/this part of the app is broken/);
      expect(await statusOf()).toBe('UPDATE_ROLLBACK_COMPLETE');
      const tenant = await cloud.tenant('shop');
      expect([tenant.members.length, tenant.spec.members, tenant.operation]).toEqual([5, 5, null]);
      // The change and its rollback were both real operations.
      const { items } = await cloud.api.call<{ items: { kind: string }[] }>({
        method: 'GET',
        path: '/v1/tenants/shop/operations',
      });
      expect(items.map(({ kind }) => kind).slice(0, 3)).toEqual(['scale', 'scale', 'scale']);
      expect(await order(await readSecret(outputs))).toBe('tea');
    },
    deadlineMs,
  );

  test(
    'survives a move of its construct, and the rollback of such a move',
    async () => {
      const moved = {
        id: 'moved',
        tenant: { ...shop, members: 5, tenantName: 'shop', adopt: true },
      } as const;
      expect((await deploy({ ...moved, broken: brokenPart() })).code).toBe(1);
      expect(await order(await readSecret(outputs))).toBe('tea');
      const after = await deployed(moved);
      expect(after.ClusterId).toBe(outputs.ClusterId);
      expect(await order(await readSecret(after))).toBe('tea');
      expect((await cloud.tenant('shop')).stackResources).toMatchObject([{ adopted: true }]);
    },
    deadlineMs,
  );

  test(
    'keeps the control plane from being destroyed, and is named in the error',
    async () => {
      const { code, stderr } = await cloud.cli('local destroy', 'etcd-nanny-control-plane');
      expect(code).toBe(1);
      expect(stderr).toMatch(/Tenant shop exists in this deployment.*nanny --state \S+ delete shop --yes/);
    },
    deadlineMs,
  );

  test(
    'is deleted with its stack, also after a restart of the cloud; then the control plane can be destroyed',
    async () => {
      await cloud.restart();
      const { code, stderr } = await cloud.cli('local destroy', 'shop');
      expect(code, stderr).toBe(0);
      await expect(cloud.tenant('shop')).rejects.toThrow(/shop/);
      expect(await statusOf()).toBe('DELETE_COMPLETE');
      expect(await cloud.cli('local destroy', 'etcd-nanny-control-plane')).toMatchObject({ code: 0 });
    },
    deadlineMs,
  );
});

function filesBelow(folder: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .map((name) => join(folder, name))
    .filter((file) => statSync(file, { throwIfNoEntry: false })?.isFile());
}
