import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { anyPort } from './support/cloud/any-port.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { until } from './support/cloud/until.ts';
import { condaProgram } from './support/scenarios/conda-program.ts';
import { newClusters } from './support/scenarios/new-clusters.ts';
import { namesOf, operating } from './support/scenarios/operating.ts';

/** The real Vault, with the storage block of `nanny connect`. It is started and unsealed once. */
const tenantId = 'vault';
const folder = mkdtempSync(join(tmpdir(), 'nanny-vault-'));
const log = join(folder, 'log');
let cloud: TestCloud;
let vault: ChildProcess;
let address: string;
let token = '';
const { ways, whole } = newClusters(() => cloud, tenantId);

async function call(path: string, body?: object) {
  const answer = await fetch(`http://${address}/v1/${path}`, {
    headers: { 'x-vault-token': token },
    signal: AbortSignal.timeout(20_000),
    ...(body && { method: 'PUT', body: JSON.stringify(body) }),
  });
  const text = await answer.text();
  if (!answer.ok) throw new Error(`${answer.status} ${text}`);
  return JSON.parse(text || '{}');
}

const written: string[] = [];
let attempts = 0;
async function write(): Promise<true> {
  const name = `secret/s${++attempts}`;
  await call(name, { name });
  written.push(name);
  return true;
}

async function expectNoneLost(): Promise<void> {
  // Vault steps down for a few seconds when it notices that it could not renew its lock.
  for (const name of written)
    expect((await until(`a read of ${name}`, () => call(name))).data).toEqual({ name });
}

beforeAll(async () => {
  const program = await condaProgram('vault', 'vault', '2.0.1');
  cloud = await testCloud();
  const spec = { grpc: 'native', recovery: 'auto', quorumLossConfirmSeconds: 10, clientRefreshSeconds: 35 };
  await cloud.create(tenantId, spec);
  const connected = await cloud.cli(
    'connect',
    tenantId,
    '--format',
    'vault',
    '--user',
    'vault',
    '--out',
    folder,
  );
  expect(connected).toMatchObject({ code: 0 });
  address = `127.0.0.1:${await anyPort()}`;
  const server = {
    listener: { tcp: { address, cluster_address: `127.0.0.1:${await anyPort()}`, tls_disable: true } },
    api_addr: `http://${address}`,
    disable_mlock: true,
    // Otherwise reads would not show what etcd holds.
    disable_cache: true,
  };
  writeFileSync(join(folder, 'server.json'), JSON.stringify(server));
  const configs = ['storage.hcl', 'server.json'].map((name) => `-config=${join(folder, name)}`);
  const launch = cloud.withNames(program, 'server', ...configs);
  const out = openSync(log, 'a');
  const env = { PATH: process.env.PATH, HOME: folder, AWS_EC2_METADATA_DISABLED: 'true', ...launch.env };
  vault = spawn(launch.program, launch.args, { env, stdio: ['ignore', out, out] });
  await until('Vault to listen', () => call('sys/seal-status'));
  const { keys, root_token } = await call('sys/init', { secret_shares: 1, secret_threshold: 1 });
  token = root_token;
  await call('sys/unseal', { key: keys[0] });
  await until('Vault to be active', () => call('sys/mounts/secret', { type: 'kv' }));
  await write();
  await whole();
}, 900_000);
afterEach(({ task }) => {
  if (task.result?.state === 'fail') console.log(readFileSync(log, 'utf8').slice(-8_000));
});
afterAll(async () => {
  if (vault?.kill('SIGKILL')) await once(vault, 'exit');
  await cloud?.dispose();
  rmSync(folder, { recursive: true, force: true });
});

test('Vault keeps writing while a resize replaces every member', async () => {
  const before = namesOf(await cloud.tenant(tenantId));
  let isResized = false;
  const { change } = operating(() => cloud, tenantId);
  const resizing = cloud.ended(await change({ size: 'medium' }), 600_000).finally(() => {
    isResized = true;
  });
  const failures: string[] = [];
  const goOn = async () => {
    await write().catch((error) => failures.push(String(error)));
    return isResized;
  };
  await until('the resize', goOn, { deadlineMs: 600_000, everyMs: 500 });
  await resizing;
  await write();
  console.log(`${written.length} writes succeeded and ${failures.length} failed`, failures);
  expect(namesOf(await cloud.tenant(tenantId)).filter((name) => before.includes(name))).toEqual([]);
  // A request that is in flight when its member or the leader leaves may fail.
  expect(failures.length).toBeLessThanOrEqual(before.length);
  await expectNoneLost();
}, 900_000);

test.each(['a recovery from the surviving member', 'a recovery after the loss of all members', 'a wake'])(
  'Vault writes again by itself after %s',
  async (way) => {
    await whole();
    await ways[way]();
    const since = Date.now();
    await until('a write', write, { deadlineMs: 120_000 });
    console.log(`Vault writes ${((Date.now() - since) / 1_000).toFixed(1)} s after ${way}`);
    await expectNoneLost();
  },
  900_000,
);
