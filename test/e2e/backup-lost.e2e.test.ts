import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { backedUp, totalLoss } from './support/scenarios/total-loss.ts';

/** A cluster that is recovered from its backups may lose writes acknowledged this long before the loss. */
const promisedMs = 10_000;

let cloud: TestCloud;
beforeAll(async () => {
  cloud = await testCloud();
});
afterAll(async () => {
  if (cloud) await printTimelines(cloud, ['three', 'one']);
  await cloud?.dispose();
});

describe.each([
  {
    tenantId: 'three',
    members: 3,
    scenario: 'all three members lost with their disks: new incarnation from backup and change stream',
  },
  {
    tenantId: 'one',
    members: 1,
    scenario: 'the only member lost with its disk: new incarnation from backup and change stream',
  },
] as const)('$scenario', ({ tenantId, members, scenario }) => {
  const seen = totalLoss(() => cloud, {
    topic: 'backup-lost',
    tenantId,
    members,
    scenario,
    volume: 'ephemeral',
    ready: () => backedUp(cloud, tenantId),
    strike: ({ members: all }) =>
      Promise.all(all.map(({ name }) => cloud.cloud.hurt.act({ do: 'stop-task', member: name, hard: true }))),
  });

  test('the timeline says what is lost, and that a backup is used, before the new cluster starts', () => {
    const { lines } = seen();
    const said = lines.findIndex((line) => /^Best source is backup .* is lost/.test(line));
    const done = lines.findIndex((line) => /Incarnation 2 begins from revision \d+/.test(line));
    expect(said).toBeGreaterThan(-1);
    expect(done).toBeGreaterThan(said);
  });

  test('only writes of the last 10 s before the loss are lost, and no key is invented', () => {
    const { agesOfLost, report } = seen();
    expect(agesOfLost.filter((age) => age > promisedMs)).toEqual([]);
    // Writes that the new cluster has acknowledged are all there.
    expect(agesOfLost.filter((age) => age < -promisedMs)).toEqual([]);
    expect(report.invented).toEqual([]);
  });
});
