import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { BoltWriter } from '../../../../contracts/bolt/writer.ts';
import { entryOf } from '../../../../contracts/rebuild/records.ts';
import { LeaseSizes } from '../../../../node-image/src/observe/lease-size.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'nanny-lease-size-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

/** @param puts the key and the lease of each, oldest first @param counts etcd's answers; it gives none for other leases */
function watching(puts: readonly (readonly [string, bigint])[], counts: Record<string, number>) {
  const database = join(folder, 'db');
  const writer = new BoltWriter(database);
  for (const [n, [key, lease]] of puts.entries()) {
    const record = {
      revision: n + 2,
      sub: 0,
      isDeletion: false,
      key: Buffer.from(key),
      value: Buffer.from('v'),
      lease,
    };
    const entry = entryOf(record, 2, 1);
    writer.add(entry.key, entry.value);
  }
  writer.endBucket('key');
  writer.finish();
  writer.close();
  const asked: string[] = [];
  const leaseKeyCount = async (id: string) => {
    asked.push(id);
    return counts[id] ?? Promise.reject(new Error('timed out'));
  };
  const sizes = new LeaseSizes(() => ({ leaseKeyCount }), database);
  const check = async (second: number, changes: number, keys = 100_000) => {
    await sizes.check({ keys, changes }, second * 1_000);
    return sizes.large;
  };
  return { asked, check };
}

test('finds a large lease behind a small one that is used more, and forgets it when it has ended', async () => {
  const counts = { 1: 2, 255: 23_456 };
  const { asked, check } = watching(
    [
      ['a', 255n],
      ['b', 1n],
      ['c', 1n],
      ['d', 0n],
    ],
    counts,
  );
  expect(await check(0, 10)).toBeUndefined();
  expect(await check(1, 11)).toEqual({ id: '00000000000000ff', keys: 20_000 });
  counts[255] = 0;
  expect(await check(20, 12)).toBeDefined();
  expect(await check(25, 12)).toBeUndefined();
  expect(asked).toEqual(['1', '255', '255']);
});

test('a small lease is counted again only after enough changes to have become large', async () => {
  const { asked, check } = watching([['a', 1n]], { 1: 1_000 });
  for (let second = 0; second < 40; second += 1) await check(second, 1 + second * 100);
  expect(asked).toHaveLength(1);
  await check(40, 4_001);
  expect(asked).toHaveLength(2);
});

test('etcd is not asked while the database has few keys, or nothing is written', async () => {
  const { asked, check } = watching([['a', 1n]], { 1: 9_000 });
  await check(0, 10, 4_999);
  expect(asked).toEqual([]);
  for (const second of [1, 100, 200]) await check(second, 10);
  expect(asked).toEqual(['1']);
});

test.each([
  [7_000, { id: '0000000000000001', keys: 7_000 }],
  [64, undefined],
])('if etcd is too busy to answer, its file shows %i keys', async (keys, expected) => {
  const { check } = watching(
    Array.from({ length: 9_000 }, (_, n) => [`k${n % keys}`, 1n]),
    {},
  );
  expect(await check(0, 9_000)).toEqual(expected);
});
