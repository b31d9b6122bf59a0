import { describe, expect, test } from 'vitest';
import { record, started, told } from '../repair/world.ts';

const MiB = 1024 * 1024;

/**
 * A tenant with a quota of 100 MiB whose database holds 1 MiB of data and 94 MiB of history. The history is in the 300
 * revisions before `revision`, so only a compaction up to there frees it.
 */
async function fullOfHistory(spec, { revision = 5_000, compactRevision = 0 } = {}) {
  const world = await started({}, { quotaMiB: 100, ...spec });
  const [raft, { maintenance }] = [world.members.rafts[0], world.members];
  await world.settle(60);
  world.members.reach(revision);
  raft.compactRevision = compactRevision;
  const isFreed = (name) => {
    const compaction = maintenance.findIndex((line) => Number(/^compact (\d+)/.exec(line)?.[1]) >= revision);
    return (
      compaction >= 0 &&
      maintenance.slice(compaction).some((line) => line.startsWith(`defragment of ${name}`))
    );
  };
  world.members.alter = (status) => {
    if (status.self === undefined) return status;
    const dbSize = (isFreed(status.memberName) ? 1 : 95) * MiB;
    const self = { ...status.self, dbSize, dbSizeInUse: dbSize };
    return { ...status, self, compactRevision: raft.compactRevision };
  };
  const repaired = async () => {
    await world.look('acme', 'sweep');
    expect(await world.until(async () => (await record(world)).remediation === undefined, 300)).toBe(true);
    return (await told(world)).join('\n');
  };
  const compactions = () => maintenance.flatMap((line) => /^compact (\d+)/.exec(line)?.[1] ?? []).map(Number);
  return { world, repaired, compactions };
}

describe('a database that is nearly all history', () => {
  test.each([
    ['by default', {}],
    ['with automatic growth off', { autoQuotaMiB: 0 }],
    ['with automatic compaction off', { autoCompaction: { mode: 'off' } }],
  ])('is compacted, and neither gets a larger quota nor needs its owner, %s', async (_, spec) => {
    const { world, repaired, compactions } = await fullOfHistory(spec);
    expect(await repaired()).not.toMatch(/delete keys/);
    expect(compactions()).toEqual([4_000, 5_000]);
    expect((await record(world)).spec.quotaMiB).toBe(100);
  });

  test.each([
    ['is short', { revision: 301 }],
    ['has been compacted further', { revision: 5_000, compactRevision: 4_700 }],
  ])('is not said to keep 1,000 revisions if its history %s', async (_, history) => {
    const { repaired, compactions } = await fullOfHistory({}, history);
    expect(await repaired()).not.toMatch(/revisions kept/);
    expect(compactions()).toEqual([history.revision]);
  });

  test('gets the same remedies if its compactions take long', async () => {
    const { world, repaired } = await fullOfHistory({});
    world.members.long.times = 2;
    await repaired();
    const remedies = world.members.maintenance.map((line) => line.replace(/ of .*/, ''));
    expect(remedies).toEqual(['compact 4000', 'defragment', 'compact 5000', ...Array(3).fill('defragment')]);
    expect((await record(world)).spec.quotaMiB).toBe(100);
  });

  test('keeps its history until the change stream has stored it', async () => {
    const { world, repaired, compactions } = await fullOfHistory({}, { revision: 301 });
    const { stuck } = world.members.shipping;
    for (const { memberName } of world.ecs.alive('acme')) stuck.set(memberName, 'it is behind');
    await world.look('acme', 'sweep');
    await world.settle(15);
    expect(compactions()).toEqual([]);
    stuck.clear();
    await repaired();
    expect(compactions()).toEqual([301]);
  });

  test('is compacted although the change stream stays stuck', async () => {
    const { world, repaired, compactions } = await fullOfHistory({}, { revision: 301 });
    for (const { memberName } of world.ecs.alive('acme'))
      world.members.shipping.stuck.set(memberName, 'S3 is down');
    await repaired();
    expect(compactions()).toEqual([301]);
  });
});
