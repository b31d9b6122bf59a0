// @module-tag exhaustive

import { expect, test } from 'vitest';
import { activityOf } from '../../lambdas/engine/activity-of.ts';
import { transitions } from '../../packaging/docs/activities.ts';
import { moving } from '../lambdas/features/migration/moving.ts';
import { migrating } from '../lambdas/features/migration/world.ts';
import { runHistory } from './history.ts';
import { readRegression } from './regressions.ts';
import type { Script } from './script.ts';

const scripts = [
  'hibernation-without-source-pages.json',
  'restore-loses-source.json',
  'created-cluster-repaired-without-cloud-map.json',
  'paused-by-rebuild.json',
  '2999-removed-beside-cut.json',
  '3695-answers-again.json',
  '26-many-leave.json',
  '902625-slow-member-in-an-operation.json',
].map((file) => readRegression(file).script);
const deleted: Script = {
  ...scripts[0]!,
  faults: [],
  wishes: [{ id: 0, atS: 200, forS: 1, kind: 'delete' }],
};
const discarded: Script = {
  ...deleted,
  wishes: [{ id: 0, atS: 200, forS: 1, kind: 'delete', skipsFinalBackup: true }],
};
const restored = (recovery: 'auto' | 'approve', ...faults: Script['faults']): Script => ({
  ...deleted,
  spec: { members: 3, volume: 'ephemeral', recovery },
  tasks: { startMs: 400, stopMs: 800 },
  quietS: 300,
  faults,
  wishes: [{ id: 0, atS: 100, forS: 1, kind: 'restore', back: 0 }],
});
const withoutCloudMap = restored('auto', {
  id: 1,
  atS: 90,
  forS: 120,
  kind: 'service-down',
  service: 'cloud-map',
});
const duringRecovery = restored('approve', { id: 1, atS: 90, forS: 1, kind: 'others-die', victim: 0 });

/** These histories have no clone, and too few tenants to fill the queue of repairs. */
const outOfReach = ['creating → failed', 'awaiting-repair → repairing', 'repairing → awaiting-repair'];

/** Scripts have no migrations. */
async function transitionAtCommit(): Promise<string> {
  const { verified, post, record } = await migrating();
  await verified();
  const before = activityOf(await record()).name;
  await post('commit');
  return `${before} → ${activityOf(await record()).name}`;
}

async function transitionsOfMove(): Promise<string[]> {
  const { world, record, depart } = await moving();
  const next = { fence: 'fece2' };
  const steps = [
    () => depart('held'),
    () => depart('released'),
    () => depart('held', next),
    () => depart('stopping', next),
    () => world.settle(120),
  ];
  const seen = [];
  for (const take of steps) {
    const before = activityOf(await record()).name;
    await take();
    seen.push(`${before} → ${activityOf(await record()).name}`);
  }
  return seen;
}

test('the transitions in the diagram of activities happen', async () => {
  const seen = new Set([await transitionAtCommit(), ...(await transitionsOfMove())]);
  for (const script of [...scripts, deleted, discarded, withoutCloudMap, duringRecovery]) {
    const names = (await runHistory(script)).records().map((record) => activityOf(record).name);
    for (const [index, name] of names.slice(1).entries()) seen.add(`${names[index]} → ${name}`);
  }
  const drawn = Object.entries(transitions).flatMap(([from, next]) =>
    Object.keys(next).map((to) => `${from} → ${to}`),
  );
  expect(drawn.filter((each) => !seen.has(each))).toEqual(outOfReach);
}, 120_000);
