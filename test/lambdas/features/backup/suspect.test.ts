import { expect, test } from 'vitest';
import type { NannyStatus } from '../../../../contracts/wire/admin.ts';
import { divergenceOf } from '../../../../lambdas/features/1-cluster/versions/version-rules.ts';
import { chooseBackup } from '../../../../lambdas/features/2-records/backup/plan/choose.ts';
import { readCatalogue } from '../../../../lambdas/features/2-records/backup/steps/catalogue.ts';
import { problemsOf } from '../../../fakes/sim/world.ts';
import { healed, record, started, told } from '../repair/world.ts';

test("if the shipping member's data differs from the others, its backups are marked as suspect and another member takes a new full snapshot", async () => {
  const world = await started();
  const before = await record(world);
  const odd = before.backups!.holder!.member;
  const old = await world.store.listBackups('acme');
  // It has shipped some deltas since the last full snapshot.
  world.members.reach(50);
  await world.look('acme', 'sweep');
  world.members.hashOf = (name) => (name === odd ? 666 : 1);
  world.members.alter = (status): NannyStatus => {
    const off = world.members.maintenance.some((line) => line.startsWith('disarm'));
    if (off || status.self === undefined) return status;
    // The alarm makes every /readyz fail.
    const state = status.etcd.state === 'ready' ? 'not-ready' : status.etcd.state;
    return { ...status, etcd: { ...status.etcd, state }, alarms: [{ etcdId: '0', alarm: 'CORRUPT' }] };
  };
  await world.look('acme', 'sweep');
  await world.until(healed(world), 120);
  await world.settle(60);
  expect(await problemsOf(world, 'acme')).toEqual([]);

  const after = await record(world);
  expect(after.backups?.suspectMembers).toEqual([odd]);
  expect(after.backups?.holder?.member).not.toBe(odd);
  const backups = await world.store.listBackups('acme');
  const taken = backups.filter(({ backupId }) => old.every((each) => each.backupId !== backupId));
  expect(taken.length).toBeGreaterThan(0);
  expect(taken.map(({ member }) => member)).not.toContain(odd);
  expect(backups.filter(({ doubted }) => doubted).every(({ member }) => member === odd)).toBe(true);
  expect(backups.some(({ doubted, doubtedChanges }) => doubted ?? doubtedChanges)).toBe(true);
  expect((await told(world)).join('\n')).toContain(`the data of ${odd} was found to differ`);

  const catalogue = await readCatalogue(
    { store: world.store, objects: world.members.bucket },
    'cell-1',
    'acme',
  );
  const newest = chooseBackup({ kind: 'newest' }, catalogue);
  expect(newest).toMatchObject({ kind: 'chosen' });
  expect(newest).not.toHaveProperty('doubt');
});

test.each([
  ['3.5.37', true],
  ['3.6.18', true],
  ['3.7.5', false],
])('etcd %s has the known bug by which the data of members can differ: %s', (version, has) => {
  expect(divergenceOf(version)?.includes('etcd#18667') ?? false).toBe(has);
});
