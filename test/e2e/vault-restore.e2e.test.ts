import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from 'vitest';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { leasesBelow, losingWrites, losses, withoutDisks } from './support/scenarios/lost-writes.ts';
import { writeToAll } from './support/scenarios/single-writer.ts';
import { startVault, type Vault } from './support/scenarios/vault.ts';

/** Two real Vault servers, with their caches on, are neither restarted nor unsealed while their tenant loses writes. */
const tenantId = 'vault';
const servers = ['v1', 'v2'];
const lock = '/vault/core/lock';
const folder = mkdtempSync(join(tmpdir(), 'nanny-vault-'));
let cloud: TestCloud;
let vault: Vault;
const { lose, withEtcd } = losingWrites(() => cloud, tenantId);

beforeAll(async () => {
  cloud = await testCloud();
  await cloud.create(tenantId, { grpc: 'native', ...withoutDisks }, 300_000);
  vault = await startVault(cloud, tenantId, folder, servers);
}, 900_000);
afterEach(({ task }) => {
  if (task.result?.state !== 'fail') return;
  console.log(vault.logs().join('\n'));
  return printTimelines(cloud, [tenantId]);
});
afterAll(async () => {
  await vault?.stop();
  await cloud?.dispose();
  rmSync(folder, { recursive: true, force: true });
});

test.each(losses)(
  'after %s, one server is active and serves the earlier secrets',
  async (loss) => {
    const writes = writeToAll(servers, (server) => vault.call(server, 'secret/probe', { server }));
    onTestFinished(writes.stop);
    const read = async (server: string) => (await vault.call(server, 'secret/marked')).data.value;
    const before = await writes.next();
    await vault.call(before, 'secret/marked', { value: 'kept' });

    await lose(loss, {
      prefix: lock,
      async write() {
        await vault.call(before, 'secret/marked', { value: 'lost' });
        expect(await read(before)).toBe('lost');
      },
      // The old active server may go on for a moment, until it notices that its lease has ended.
      resumes: () =>
        until('the earlier secret', async () => (await read(await writes.next())) === 'kept', {
          deadlineMs: 120_000,
        }),
    });

    const leases = () => withEtcd((ctl) => leasesBelow(ctl, lock));
    await until('both servers to queue for the lock', async () => (await leases()).length === servers.length);
    const active = await writes.next();
    for (const server of servers) {
      const health = await vault.call(server, 'sys/health?standbyok=true');
      expect(health).toMatchObject({ sealed: false, standby: server !== active });
    }
    expect(await read(active)).toBe('kept');
    expect(writes.interleaved()).toEqual([]);
    console.log(`Active: ${before}, then ${active}. No write for ${writes.longestGapMs()} ms`);
  },
  900_000,
);
