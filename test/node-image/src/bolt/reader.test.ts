import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { BoltReader } from '../../../../contracts/bolt/reader.ts';
import { BoltWriter } from '../../../../contracts/bolt/writer.ts';

test.each([0, 1, 3, 5_000])('the last entry of a bucket with %i keys has the highest key', (keys) => {
  const directory = mkdtempSync(join(tmpdir(), 'bolt-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const writer = new BoltWriter(join(directory, 'db'));
  for (let n = 1; n <= keys; n += 1) writer.add(Buffer.from(`k${10_000 + n}`), Buffer.alloc(500));
  writer.endBucket('key');
  writer.finish();
  writer.close();
  const reader = new BoltReader(join(directory, 'db'));
  onTestFinished(() => reader.close());
  expect(reader.lastEntry('key')?.key.toString()).toBe(keys === 0 ? undefined : `k${10_000 + keys}`);
  expect(reader.lastEntry('absent')).toBeUndefined();
});
