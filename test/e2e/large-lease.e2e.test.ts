import { afterAll, beforeAll, expect, test } from 'vitest';
import { etcd3Client } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { until } from './support/cloud/until.ts';
import { setUser } from './support/scenarios/tenant-users.ts';

let cloud: TestCloud;
beforeAll(async () => {
  cloud = await testCloud();
  await cloud.create('acme', { members: 3 });
  await setUser(cloud, 'acme', 'registry', '--prefix', '/svc/');
});
afterAll(() => cloud?.dispose());

const keys = 50_000;
const ready = async () => (await cloud.tenant('acme')).conditions.find(({ type }) => type === 'Ready')!;

test('a lease that stalls all members is named as the cause, and the members stay', async () => {
  const before = (await cloud.tenant('acme')).members.map(({ name }) => name);
  const [root, client] = await Promise.all([
    etcd3Client(cloud, 'acme'),
    etcd3Client(cloud, 'acme', 'registry'),
  ]);
  try {
    const { ID: lease } = await root.leaseClient.leaseGrant({ TTL: 3_600 });
    const put = (n: number) => ({ key: Buffer.from(`/svc/${n}`), value: Buffer.from('v'), lease });
    for (let n = 0; n < keys; n += 100)
      await root.kv.txn({ success: Array.from({ length: 100 }, (_, i) => ({ request_put: put(n + i) })) });

    // The backlog is kept just long enough to stall the members, however fast this machine is.
    let isWriting = true;
    const writing = (async () => {
      for (let writers = 64; isWriting; ) {
        const startedAt = performance.now();
        await Promise.allSettled(Array.from({ length: writers }, (_, n) => client.kv.put(put(n))));
        if (performance.now() - startedAt < 6_000) writers *= 2;
      }
    })();
    try {
      await until('the stall', async () => (await ready()).reason === 'Stalled', { everyMs: 500 });
      const named = async () =>
        /A lease has at least [\d,]+ keys.*several leases/s.test((await cloud.cli('get', 'acme')).stdout);
      await until('the lease in nanny get', named, { deadlineMs: 15_000 });
    } finally {
      isWriting = false;
      await writing;
    }

    await until('the end of the stall', async () => (await ready()).status === 'True', {
      deadlineMs: 180_000,
    });
    const { largeLease, members } = await cloud.tenant('acme');
    expect(largeLease!.id).toBe(BigInt(lease).toString(16).padStart(16, '0'));
    expect(members.map(({ name }) => name)).toEqual(before);
    const { stdout: timeline } = await cloud.cli('timeline', 'acme', '--limit', '100');
    expect(timeline).toContain('Stalled');
    expect(timeline).not.toMatch(
      /QuorumLost|No quorum|replacement begins|is replaced|restarted|out of service/,
    );

    await root.leaseClient.leaseRevoke({ ID: lease });
    await until('the end of the advice', async () => (await cloud.tenant('acme')).largeLease === undefined, {
      deadlineMs: 90_000,
    });
  } finally {
    for (const each of [root, client]) each.close();
  }
});
