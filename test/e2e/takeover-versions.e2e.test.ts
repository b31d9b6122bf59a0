import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { defaultVersion } from '../../contracts/etcd/versions.ts';
import type { TestCloud } from './support/cloud/cloud.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { startLoad } from './support/load/load.ts';
import { expectNothingLost } from './support/load/nothing-lost.ts';
import { namesOf, operating } from './support/scenarios/operating.ts';
import {
  previousCommit,
  type ReleasedDeployment,
  startRelease,
} from './support/scenarios/previous-release.ts';
import { makeUsers, readWithEmptyRangeEnd } from './support/scenarios/tenant-users.ts';

// Tenants of release 0.8 meet the present image, which has 3.6.16 and lacks 3.6.14.
const specs = {
  running: { version: '3.6.14' },
  sleeper: { version: '3.6.16', members: 1 },
  dropped: { version: '3.6.14', members: 1 },
  newer: { version: '3.7.3', members: 1 },
};

let previous: ReleasedDeployment;
let cloud: TestCloud;

async function nanny(...args) {
  const { code, stdout, stderr } = await cloud.cli(...args);
  expect(code, stderr).toBe(0);
  return stdout;
}
const versionsOf = async (tenantId) =>
  (await cloud.tenant(tenantId)).members.map(({ version }) => version).sort();
const expectKey = async (tenantId) =>
  expect(await nanny('etcdctl', tenantId, '--', 'get', 'hello')).toContain('world');

beforeAll(async () => {
  previous = await startRelease(previousCommit, { etcdVersions: ['3.6.14', '3.6.16', '3.7.3'] });
  cloud = previous.cloud;
  for (const [tenantId, { version, ...spec }] of Object.entries(specs)) {
    // All of these versions are unsafe, so a new tenant can have only the default one.
    const created = await cloud.create(tenantId, spec);
    if (created.spec.version !== version)
      await cloud.ended(await operating(() => cloud, tenantId).change({ version }), 300_000);
    await nanny('etcdctl', tenantId, '--', 'put', 'hello', 'world');
  }
  for (const tenantId of ['sleeper', 'dropped']) await nanny('hibernate', tenantId, '--wait');
}, 900_000);
afterEach(({ task }) =>
  task.result?.state === 'fail' ? printTimelines(cloud, Object.keys(specs)) : undefined,
);
afterAll(() => previous?.dispose());

test('a deploy that would strand tenants is refused and names them, hibernated ones too', async () => {
  const directory = await previous.synthesized('without-3.6', { etcdVersions: ['3.7.5'] });
  await expect(cloud.cloud.stacks.own.update(directory)).rejects.toThrow(
    'dropped (3.6.14), running (3.6.14), sleeper (3.6.16). Keep the version',
  );
}, 300_000);

test('after an ordinary deploy, the list says who is behind, why, and what to run', async () => {
  await cloud.cloud.stacks.own.update(await previous.synthesized('next'));
  const list = await nanny('list');
  expect(list).toMatch(/^sleeper +hibernated .* 3\.6\.16\*/m);
  expect(list).toMatch(
    /3\.6\.14 is deprecated: .* other users' keys\.\n +To patch: nanny .*fleet patch --version 3\.6$/m,
  );
}, 600_000);

test('the deploy starts a fleet patch for the unsafe tenants, which an operator can stop', async () => {
  const status = async () => (await cloud.cli('fleet status', '--json')).stdout;
  await until('the fleet patch to start', async () => (await status()).includes('beginsAt'), {
    deadlineMs: 150_000,
    everyMs: 2_000,
  });
  expect(JSON.parse(await status()).rollout).toMatchObject({ state: 'running', version: defaultVersion });
  expect(JSON.parse(await nanny('fleet stop', '--json')).rollout).toMatchObject({
    state: 'stopped',
    patched: 0,
  });
}, 200_000);

test('a member whose version has left the image is replaced by one of the newest patch', async () => {
  const [victim] = namesOf(await cloud.tenant('running'));
  await operating(() => cloud, 'running').lose(victim);
  const { conditions } = await until(
    `${victim} to be replaced`,
    async () => {
      const now = await cloud.tenant('running');
      return !namesOf(now).includes(victim) && !now.remediation && now.phase === 'available' && now;
    },
    { deadlineMs: 120_000, everyMs: 500 },
  );
  expect(await versionsOf('running')).toEqual(['3.6.14', '3.6.14', defaultVersion]);
  expect(conditions).toContainEqual(
    expect.objectContaining({ type: 'UpToDate', reason: 'VersionDeprecated' }),
  );
});

test('hibernated tenants wake, with their exact version if the image has it', async () => {
  for (const [tenantId, version] of [
    ['sleeper', '3.6.16'],
    ['dropped', defaultVersion],
  ]) {
    await nanny('wake', tenantId, '--wait');
    await expectKey(tenantId);
    expect(await versionsOf(tenantId)).toEqual([version]);
  }
});

test('a tenant whose version has left the image is restored, recovered and resized', async () => {
  await nanny('restore', 'dropped', '--to', 'newest', '--yes', '--wait');
  const before = await cloud.tenant('dropped');
  await operating(() => cloud, 'dropped').lose(namesOf(before)[0]);
  await until(
    'a new cluster',
    async () => {
      const now = await cloud.tenant('dropped');
      return now.clusterId !== before.clusterId && now.phase === 'available' && !now.remediation;
    },
    { deadlineMs: 240_000, everyMs: 500 },
  );
  await cloud.ended(await operating(() => cloud, 'dropped').change({ version: '3.6.14', storageGiB: 11 }));
  await expectKey('dropped');
}, 600_000);

test('a member of the old image is downgraded to a patch release that its image lacks', async () => {
  await nanny('upgrade', 'newer', '--version', '3.6', '--wait');
  expect(await versionsOf('newer')).toEqual([defaultVersion]);
  await expectKey('newer');
}, 300_000);

test('a fleet patch under a writer loses nothing, reaches a hibernated tenant, and closes the leak', async () => {
  await nanny('hibernate', 'dropped', '--wait');
  await makeUsers(cloud, 'sleeper');
  expect(await readWithEmptyRangeEnd(cloud, 'sleeper')).toContain('other');
  const load = await startLoad(cloud, 'running', { prefix: 'patch/', perSecond: 30 });
  try {
    await load.goesOn();
    await nanny('fleet patch', '--version', '3.6', '--bake-minutes', '0');
    const rollout = await until(
      'the fleet patch to end',
      async () => {
        const { rollout } = await cloud.api.call({ method: 'GET', path: '/v1/fleet/patch' });
        return rollout.state !== 'running' && rollout;
      },
      { deadlineMs: 500_000, everyMs: 1_000 },
    );
    expect(rollout).toMatchObject({ state: 'done', patched: 3 });
    await expectNothingLost(load);
  } finally {
    await load.stop().catch(() => {});
  }
  expect(await versionsOf('running')).toEqual(Array(3).fill(defaultVersion));
  expect(await readWithEmptyRangeEnd(cloud, 'sleeper')).toEqual(['k/z']);
  expect(await cloud.tenant('dropped')).toMatchObject({
    phase: 'hibernated',
    spec: { version: defaultVersion },
  });
  expect(await nanny('list')).not.toContain('deprecated');
}, 700_000);
