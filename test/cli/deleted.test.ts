import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { tombstoneOf } from '../../lambdas/features/deletion/steps/tombstone.ts';
import { backup } from '../contracts/tenant-record.ts';
import { upTo } from '../fakes/sim/sim-bucket.ts';
import { type CliWorld, createCliWorld } from './world.ts';

let world: CliWorld;
beforeEach(async () => {
  world = await createCliWorld();
});
afterEach(() => world.close());

/** Creates "acme" and, unless it stays, deletes it; with one backup. @returns its id */
async function createTenant(revision: number, stays = false): Promise<string> {
  const { store, deps, bucket } = world.api;
  expect((await world.run(['create', 'acme'])).code).toBe(0);
  const { firstIncarnation: number = 1 } = await world.api.finishCreation('acme');
  await world.api.write('acme', (found) => ({ ...found, incarnation: { ...found.incarnation, number } }));
  const full = backup('acme', `01B${revision}`, { incarnation: number, revision });
  bucket.put(full.key, upTo(revision));
  await store.putBackup(full);
  const tenant = (await store.get('acme'))!;
  if (!stays) {
    await store.putTombstone(tombstoneOf(tenant, deps.clock.now()));
    await store.remove('acme', tenant.recordVersion);
    world.api.advance(60_000);
  }
  return tenant.id!;
}

describe('deleted', () => {
  test('reports that no tenant has had this name', async () => {
    const { code, out } = await world.run(['deleted', 'acme']);
    expect([code, out]).toEqual([
      0,
      expect.stringContaining('There is no tenant "acme", and none was deleted'),
    ]);
    expect((await world.run(['deleted', 'acme', '--json'])).json).toEqual({ items: [] });
  });

  test('lists the tenants of a name, what can be restored of each, and how', async () => {
    const former = await createTenant(1_000);
    const present = await createTenant(5_000, true);
    const { out } = await world.run(['deleted', 'acme']);
    expect(out).toMatch(
      new RegExp(`${present} .* no \\(current\\) .* 1 .* 5000\\n${former} .* 1 .* 1000\\n`),
    );
    expect(out).toContain(`nanny restore acme --from-deleted ${former} --to newest --into <new tenant>`);
  });

  test('reports nothing to restore when only the current tenant has backups', async () => {
    await createTenant(5_000, true);
    expect((await world.run(['deleted', 'acme'])).out).toContain(
      'No deleted tenant of this name has a backup',
    );
  });
});

describe('restore --from-deleted', () => {
  test('in place requires --yes and reports the data loss', async () => {
    const former = await createTenant(1_000);
    await createTenant(5_000, true);
    const args = ['restore', 'acme', '--from-deleted', former, '--to', 'newest'];
    const unsure = await world.run(args);
    expect([unsure.code, unsure.err]).toEqual([
      2,
      expect.stringContaining(`nanny restore acme --from-deleted ${former} --to newest --yes`),
    ]);
    expect((await world.api.store.get('acme'))?.operation).toBeUndefined();
    const begun = await world.run([...args, '--yes']);
    expect([begun.code, begun.out]).toEqual([0, expect.stringContaining('The restore of "acme" is pending')]);
    expect((await world.api.store.get('acme'))?.restore?.pin.backupId).toBe('01B1000');
  });

  test('refuses an invalid id, and one that no tenant of this name had', async () => {
    await createTenant(5_000, true);
    const run = (id: string) => world.run(['restore', 'acme', '--from-deleted', id, '--to', 'newest']);
    expect((await run('../acme')).code).toBe(2);
    expect((await run('')).code).toBe(2);
    const none = await run('01HZZZZZZZZZZZZZZZZZZZZZZZ');
    expect([none.code, none.err]).toEqual([1, expect.stringContaining('nanny deleted acme')]);
  });
});
