import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { until } from './support/cloud/until.ts';
import { newClusters } from './support/scenarios/new-clusters.ts';
import { namesOf, operating } from './support/scenarios/operating.ts';
import { startVault, type Vault } from './support/scenarios/vault.ts';

/** The real Vault, with the storage block of `nanny connect`. It is started and unsealed once. */
const tenantId = 'vault';
const folder = mkdtempSync(join(tmpdir(), 'nanny-vault-'));
let cloud: TestCloud;
let vault: Vault;
const { ways, whole } = newClusters(() => cloud, tenantId);
const call = (path: string, body?: object) => vault.call('only', path, body);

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
  cloud = await testCloud();
  const spec = { grpc: 'native', recovery: 'auto', quorumLossConfirmSeconds: 10, clientRefreshSeconds: 35 };
  await cloud.create(tenantId, spec);
  // With its cache, reads would not show what etcd holds.
  vault = await startVault(cloud, tenantId, folder, ['only'], { disable_cache: true });
  await write();
  await whole();
}, 900_000);
afterEach(({ task }) => {
  if (task.result?.state === 'fail') console.log(vault.logs().join('\n'));
});
afterAll(async () => {
  await vault?.stop();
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
