import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { useDataWorld } from './support/data-world.ts';
import { put, SyntheticBackups } from './support/synthetic-backups.ts';
import type { CliWorld } from './world.ts';

let world: CliWorld;
const { s3, run, json } = useDataWorld('127.75.5.109', (_backups, started) => {
  world = started;
});

/** Opens a dispute in which each member has saved a snapshot of its own history. */
async function dispute(histories: Record<string, Parameters<SyntheticBackups['ship']>[0]>): Promise<void> {
  const members = Object.entries(histories).map(([name, history]) => ({
    name,
    history,
    backups: new SyntheticBackups(world, s3),
  }));
  const copies = {};
  for (const { name, history, backups } of members) {
    await backups.ship(history);
    const { key, sha256, bytes, revision, contentAt: at } = await backups.snapshot(0);
    copies[name] = { key, at, saved: { sha256, bytes, revision } };
    backups.close();
  }
  const since = world.api.deps.clock.now().toISOString();
  await world.api.write('acme', (tenant) => ({
    ...tenant,
    consistency: { dispute: { since, reason: 'hashes differ', incarnation: 1, copies } },
  }));
}

const intact = [put('same', '1'), put('price', '10'), put('stock', '3')];
const damaged = [put('same', '1'), put('price', '99'), put('other', '3')];

test('groups the members by their data, and lists the keys that differ', async () => {
  await dispute({ maaaaaaaa: intact, mbbbbbbbb: damaged, mcccccccc: [...damaged, put('same', 'later')] });
  const { revision, copies, differences } = await json('compare');
  expect(revision).toBe(4);
  expect(copies.map(({ members }) => members)).toEqual([['maaaaaaaa'], ['mbbbbbbbb', 'mcccccccc']]);
  expect(differences.map(({ key, variants }) => [key, variants.map((each) => each.revision)])).toEqual([
    ['other', [null, 4]],
    ['price', [3, 3]],
    ['stock', [4, null]],
  ]);
});

test('shows values only on request', async () => {
  await dispute({ maaaaaaaa: intact, mbbbbbbbb: damaged });
  expect((await run('compare')).out).not.toContain('99');
  const { out } = await run('compare', ['--values', '--limit', '2']);
  expect(out).toContain('price\n  maaaaaaaa: revision 3, 2 B\n  mbbbbbbbb: revision 3, 2 B\n  -10\n  +99\n');
  expect(out).toContain('and 1 more');
});

test('saves the snapshots, and replaces no file', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'compare-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  await dispute({ maaaaaaaa: intact, mbbbbbbbb: damaged });
  await json('compare', '--out', directory);
  expect(readdirSync(directory)).toEqual(['maaaaaaaa.db', 'mbbbbbbbb.db']);
  expect((await run('compare', ['--out', directory])).err).toContain('maaaaaaaa.db cannot be written');
});

test('says why there is nothing to compare', async () => {
  expect((await run('compare')).err).toContain('are not known to differ');
  await dispute({});
  expect((await run('compare')).err).toContain('are not ready');
});
