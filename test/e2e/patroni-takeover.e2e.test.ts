import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { namesOf, operating } from './support/scenarios/operating.ts';
import { type PatroniCluster, startPatroni } from './support/scenarios/patroni.ts';
import {
  previousCommit,
  type ReleasedDeployment,
  startRelease,
} from './support/scenarios/previous-release.ts';

const folder = mkdtempSync(join(tmpdir(), 'nanny-patroni-etcd-'));
let previous: ReleasedDeployment;
let patroni: PatroniCluster;
afterAll(async () => {
  await patroni?.stop();
  await previous?.dispose();
  rmSync(folder, { recursive: true, force: true });
});

test('Patroni keeps its primary on a tenant of the latest release, through the deploy and new members', async () => {
  previous = await startRelease(previousCommit, {});
  const { cloud } = previous;
  const before = await cloud.create('ha', { clientRefreshSeconds: 10 });
  expect(await cloud.cli('connect', 'ha', '--format', 'patroni', '--out', folder)).toMatchObject({ code: 0 });
  patroni = await startPatroni(cloud, folder);
  await cloud.cloud.stacks.own.update(await previous.synthesized('next'));
  await cloud.ended(await operating(() => cloud, 'ha').change({ version: before.version }), 600_000);

  const after = await cloud.tenant('ha');
  expect(namesOf(after).filter((name) => namesOf(before).includes(name))).toEqual([]);
  expect(after.spec.grpc).toBe(before.spec.grpc);
  await patroni.reachEtcd();
  expect([await patroni.primary(), patroni.sql('create table kept (n int)')]).toEqual(['n1', 'CREATE TABLE']);
  expect(await patroni.nodes[0]!.ask('/history')).toEqual([]);
}, 1_500_000);
