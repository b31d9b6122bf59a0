import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { copyData } from '../../../node-image/src/work/copy-data.ts';

test('a worker copies the database and the log of a disk without leftovers, and reports its progress', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'nanny-copy-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const needed = ['snap/db', 'snap/02-07.snap', 'snap/09.snap.db', 'wal/00-00.wal'];
  const leftovers = ['snap/db.tmp.123', 'snap/tmp456', 'wal/0.tmp', 'wal/00-00.wal.broken'];
  for (const name of [...needed, ...leftovers]) {
    const file = join(folder, 'disk/member', name);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, name);
  }
  const reports: number[][] = [];
  const { signal } = new AbortController();
  await copyData(join(folder, 'disk'), join(folder, 'copy'), (...report) => reports.push(report), signal);
  const copy = join(folder, 'copy/member');
  expect(readdirSync(copy, { recursive: true }).sort()).toEqual(['snap', 'wal', ...needed].sort());
  expect(needed.map((name) => readFileSync(join(copy, name), 'utf8'))).toEqual(needed);
  expect(reports.at(-1)).toEqual([needed.join('').length, needed.join('').length]);
});
