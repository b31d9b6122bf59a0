import { expect, test } from 'vitest';
import { authorsKeyOf, readAuthorsKey, readDeltaName } from '../../../../contracts/backup/keys.ts';
import { dayMs } from '../../../../contracts/lib/time-units.ts';
import { leftoversOf } from '../../../../lambdas/features/2-records/backup/catalogue/leftovers.ts';
import { backupHandlers } from '../../../../lambdas/features/2-records/backup/steps/backup.ts';
import { readCatalogue } from '../../../../lambdas/features/2-records/backup/steps/catalogue.ts';
import {
  clearTombstone,
  tombstoneOf,
} from '../../../../lambdas/features/4-lifecycle/deletion/steps/tombstone.ts';
import { drillCopy } from '../../../../lambdas/functions/copy/copy.ts';
import { createSource } from '../../../fakes/source-bucket.ts';
import { cell, createWorld } from '../../api/world.ts';

/** A bucket in which every delta has its authors, and some pages of both. */
async function bucketWithAuthors() {
  const source = await createSource();
  for (let revision = 31; revision <= 2_530; revision += 1) source.addDelta(revision, revision);
  const deltas = () => [...source.keys].flatMap((key) => readDeltaName(key, 0) ?? []);
  for (const delta of deltas()) source.keys.add(authorsKeyOf(delta));
  const authors = () => [...source.keys].filter(readAuthorsKey);
  const world = createWorld();
  const { clock, log } = world.deps;
  const deps = {
    cell,
    store: world.store,
    clock,
    log,
    objects: source.objects,
    descriptors: source.descriptors,
  };
  const catalogue = () => readCatalogue(deps, cell.id, 'acme');
  return { source, world, deps, deltas, authors, catalogue };
}

test('a catalogue lists at most a page of authors, and finds everything else, also in later incarnations', async () => {
  const { source, catalogue } = await bucketWithAuthors();
  const later = `${cell.id}/acme/2/full/later.snap`;
  source.keys.add(later);
  const { deltas, objects } = await catalogue();
  const keys = objects.map(({ key }) => key);
  expect(deltas[1]).toHaveLength(1_000);
  expect(keys).toEqual(expect.arrayContaining([source.descriptor.backups[0]!.key, later]));
  expect(keys.filter(readAuthorsKey).length).toBeLessThanOrEqual(1_000);
});

test('pruning deletes the authors of the pruned deltas, and later those whose delta is gone', async () => {
  const { source, world, deps, deltas, authors, catalogue } = await bucketWithAuthors();
  const keys = deltas()
    .slice(0, 1_500)
    .map(({ key }) => key);
  const context = { tenant: source.tenant, now: deps.clock.now() };
  await backupHandlers(deps)['prune-backups']({ kind: 'prune-backups', keys, backupIds: [] }, context);
  expect(authors()).toEqual(deltas().map(authorsKeyOf));

  const [gone] = deltas();
  source.keys.delete(gone!.key);
  const orphans = async () =>
    leftoversOf(await catalogue(), source.tenant, deps.clock.now())
      .map(({ key }) => key)
      .filter(readAuthorsKey);
  expect(await orphans()).toEqual([]);
  world.advance(2 * dayMs);
  expect(await orphans()).toEqual([authorsKeyOf(gone!)]);
});

test('a copy keeps the authors exactly as long as their deltas', async () => {
  const { source, world, deps, deltas, authors } = await bucketWithAuthors();
  source.addFull(2_500);
  await source.descriptors.put(source.descriptor, (await source.descriptors.get('acme'))!.etag);
  world.advance(40 * dayMs);
  const site = {
    ...source,
    ...deps,
    retentionDays: 35,
    metrics: { fleet() {} },
    verify: async () => 'Restored.',
  };
  await drillCopy(site, new Date(deps.clock.now().getTime() + dayMs));
  expect(deltas()).toHaveLength(30);
  expect(authors()).toEqual(deltas().map(authorsKeyOf));
});

test("a deleted tenant's tombstone stays until all authors are deleted, even those without a delta", async () => {
  const { source, world, deps, deltas, authors } = await bucketWithAuthors();
  for (const { key } of deltas().slice(1)) source.keys.delete(key);
  await deps.store.putTombstone(tombstoneOf(source.tenant, deps.clock.now()));
  world.advance(40 * dayMs);
  while ((await clearTombstone(deps, 'acme')) === 'more');
  expect([authors(), await deps.store.listTombstones('acme')]).toEqual([[], []]);
});
