import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { BoltReader } from '../../../../contracts/bolt/reader.ts';
import { BoltWriter } from '../../../../contracts/bolt/writer.ts';
import { defragment } from '../../../../node-image/src/member/defragment.ts';

const MiB = 1024 * 1024;
let etcdDirectory: string;
let file: string;

beforeEach(() => {
  etcdDirectory = mkdtempSync(join(tmpdir(), 'defragment-'));
  mkdirSync(join(etcdDirectory, 'member/snap'), { recursive: true });
  file = join(etcdDirectory, 'member/snap/db');
  const writer = new BoltWriter(file);
  for (let n = 100; n < 130; n += 1) writer.add(Buffer.from(`k${n}`), Buffer.alloc(100_000, n));
  writer.endBucket('key');
  writer.endBucket('lease');
  writer.add(Buffer.from('consistent_index'), Buffer.from('42'));
  writer.endBucket('meta');
  writer.finish();
  writer.close();
  truncateSync(file, 20 * MiB);
});
afterEach(() => rmSync(etcdDirectory, { recursive: true }));

function content() {
  const reader = new BoltReader(file);
  const buckets = reader.bucketNames.map((name) => [
    name,
    [...reader.entries(name)].map(({ key, value }) => `${key}=${value.toString('base64')}`),
  ]);
  reader.close();
  return buckets;
}

/** @returns how the database was defragmented */
async function run({
  inUseMiB = 300,
  keys = 2_000,
  wasKilled = false,
  signal = new AbortController().signal,
}) {
  let how = 'not at all';
  const call = async (method: string) => {
    if (method === 'defragment') how = 'by etcd';
    return { count: String(keys) };
  };
  await defragment({
    etcd: () => ({ call, status: async () => ({ dbSizeInUse: inUseMiB * MiB }) }),
    supervisor: { view: wasKilled ? { lastExit: { signal: 'SIGKILL' } } : {} },
    async whileStopped(work) {
      how = 'by the nanny';
      await work().catch(() => {});
    },
    disk: { etcdDirectory },
    etcdEnvironment: { GOMEMLIMIT: '672MiB' },
    signal,
    log: { info() {} },
  });
  return how;
}

test.each([
  ['little data', { inUseMiB: 100, keys: 10 }, 'by etcd'],
  ['much data in small values', { inUseMiB: 1_500, keys: 500_000 }, 'by etcd'],
  ['much data in large values', { inUseMiB: 300, keys: 2_000 }, 'by the nanny'],
  ['a large history without keys', { inUseMiB: 300, keys: 0 }, 'by the nanny'],
  ['an etcd that was killed before', { inUseMiB: 1_500, keys: 500_000, wasKilled: true }, 'by the nanny'],
])('%s', async (_what, state, how) => {
  expect(await run(state)).toBe(how);
});

test('the rewritten database is smaller and has every bucket and entry', async () => {
  const before = content();
  await run({});
  expect(content()).toEqual(before);
  expect(statSync(file).size).toBeLessThan(4 * MiB);
});

test('an interrupted rewrite fails, and leaves the database as it was', async () => {
  const before = readFileSync(file);
  await expect(run({ signal: AbortSignal.abort() })).rejects.toThrow(/aborted/);
  expect(readFileSync(file).equals(before)).toBe(true);
  expect(readdirSync(join(etcdDirectory, 'member/snap'))).toEqual(['db']);
});

test('etcd is asked at the address that it has after the clients were sent away', async () => {
  let gate = 'open';
  const asked: string[] = [];
  const clientAt = (address: string) => ({
    call: async (method: string) => asked.push(`${method} with the gate ${address}`),
    status: async () => ({ dbSizeInUse: MiB }),
  });
  await defragment({
    etcd: () => clientAt(gate),
    async sendClientsAway() {
      gate = 'closed';
    },
    etcdEnvironment: { GOMEMLIMIT: '672MiB' },
  });
  expect(asked).toEqual(['compact with the gate open', 'defragment with the gate closed']);
});

test('a running compaction ends first, so that its pages are freed too', async () => {
  let inUseMiB = 1_500;
  let defragmentedMiB: number | undefined;
  async function call(method: string, request: { physical?: boolean }) {
    if (method === 'defragment') defragmentedMiB = inUseMiB;
    if (method !== 'compact') return { count: '500000' };
    if (request.physical) inUseMiB = await setImmediate(100);
    throw new Error('required revision has been compacted');
  }
  await defragment({
    etcd: () => ({ call, status: async () => ({ dbSizeInUse: inUseMiB * MiB }) }),
    supervisor: { view: {} },
    etcdEnvironment: { GOMEMLIMIT: '672MiB' },
  });
  expect(defragmentedMiB).toBe(100);
});
