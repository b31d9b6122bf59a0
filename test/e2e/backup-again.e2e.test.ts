import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { userEffects } from '../../contracts/api/wording/users.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { printTimelines, timelineOf } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { outlivesTest, RecordedHistory, withNumberedLeases } from './support/history/recorded-history.ts';
import { backingUp } from './support/scenarios/backing-up.ts';
import { keysIn } from './support/scenarios/tenant-keys.ts';
import { makeUsers, rootClient, wrongWithUsers } from './support/scenarios/tenant-users.ts';

/** Longer than the pause between two snapshots for changed users (decisions/0083). */
const usersMs = 400_000;
const recoveredMs = 240_000;

let cloud: TestCloud;
beforeAll(async () => {
  cloud = await testCloud();
});
afterAll(async () => {
  if (cloud) await printTimelines(cloud, ['users', 'again']);
  await cloud?.dispose();
});

const create = (tenantId: string) =>
  cloud.create(tenantId, { recovery: 'auto', members: 1, volume: 'ephemeral', quorumLossConfirmSeconds: 10 });

/** Destroys the only member and its disk, and waits until a new cluster has been restored from the bucket. */
async function loseAll(tenantId: string): Promise<void> {
  const { clusterId, members } = await cloud.tenant(tenantId);
  await cloud.cloud.hurt.act({ do: 'stop-task', member: members[0]!.name, hard: true });
  await until(
    `${tenantId} to be recovered`,
    async () => {
      const now = await cloud.tenant(tenantId);
      return now.phase === 'available' && now.remediation === null && now.clusterId !== clusterId;
    },
    { deadlineMs: recoveredMs, everyMs: 1_000 },
  );
}

describe('users that were created after the last full snapshot', () => {
  const backups = backingUp(() => cloud, 'users');
  const areUsersSaved = async () => {
    const { stdout } = await cloud.cli('restore', 'users', '--to', 'newest', '--dry-run');
    return stdout.split('\n').includes(userEffects.current);
  };

  test('trigger another full snapshot automatically, and are restored after a total loss', async () => {
    await create('users');
    await backups.full();
    const { length: before } = (await backups.list()).backups;
    await makeUsers(cloud, 'users');
    await until('the users to be backed up', areUsersSaved, { deadlineMs: usersMs, everyMs: 2_000 });
    const after = (await backups.list()).backups;
    expect(after.length).toBeGreaterThan(before);
    expect(after[0]!.reason).toBe('users-changed');
    expect(await wrongWithUsers(cloud, 'users')).toEqual([]);
    await loseAll('users');
    expect(await wrongWithUsers(cloud, 'users')).toEqual([]);
  }, 800_000);

  test('are kept by a restore to a snapshot from before them, without a user that was removed a moment ago', async () => {
    const oldest = (await backups.list()).backups.at(-1)!;
    const ctl = (...args: string[]) => cloud.cli('etcdctl', 'users', '--', ...args);
    expect((await ctl('user', 'add', 'leaver', '--no-password')).code).toBe(0);
    await backups.full();
    expect((await ctl('user', 'delete', 'leaver')).code).toBe(0);
    expect(await cloud.cli('restore', 'users', '--to', oldest.backupId, '--yes', '--wait')).toMatchObject({
      code: 0,
    });
    expect((await ctl('get', 'k/user')).stdout).toBe('');
    expect(await wrongWithUsers(cloud, 'users')).toEqual([]);
  }, 300_000);
});

test('a cluster that was never written to is recovered at the revision that its first backup states', async () => {
  const backups = backingUp(() => cloud, 'empty');
  await create('empty');
  await backups.full();
  await loseAll('empty');
  const client = await rootClient(cloud, 'empty');
  const { revision } = await client.status(10_000).finally(() => client.close());
  const { backups: listed } = await backups.list();
  expect(listed.find(({ reason }) => reason === 'beginning')).toMatchObject({ revision });
}, 500_000);

describe('everything is lost between a restore and its first full snapshot', () => {
  const backups = backingUp(() => cloud, 'again');
  /** Without access to this prefix no full snapshot of the restored cluster (incarnation 2) can be stored. */
  const resource = '/again/2/full/';

  test('the recovery brings back the restored state, not the one before the restore', async () => {
    await create('again');
    await backups.full();
    const client = await rootClient(cloud, 'again');
    const history = await RecordedHistory.begin(client, outlivesTest);
    await history.go(40);
    client.close();
    await backups.shipped(history.last.revision);
    const wanted = history.moments[20]!;
    await cloud.cloud.hurt.act({ do: 'deny', service: 's3', resource });
    await backups.restore({ to: wanted.revision });
    expect(withNumberedLeases(await keysIn(cloud, 'again'))).toEqual(withNumberedLeases(wanted.keys));
    const { backups: listed } = await backups.list();
    expect(listed.filter(({ incarnation }) => incarnation === 2).map(({ reason }) => reason)).toEqual([
      'beginning',
    ]);
    await loseAll('again');
    await cloud.cloud.hurt.act({ do: 'clear' });
    expect(withNumberedLeases(await keysIn(cloud, 'again'))).toEqual(withNumberedLeases(wanted.keys));
    const lines = (await timelineOf(cloud, 'again')).map(({ message }) => message);
    expect(lines.filter((line) => /the initial state of incarnation 2/.test(line))).not.toEqual([]);
  }, 500_000);

  test('after its deletion the tenant can be restored under another name', async () => {
    const before = await keysIn(cloud, 'again');
    const { code, stderr } = await cloud.cli('delete', 'again', '--yes', '--wait');
    expect([code, stderr]).toEqual([0, expect.anything()]);
    await until('the tenant to be gone', async () => (await cloud.cli('get', 'again')).code === 1);
    const refused = await cloud.cli('restore', 'again', '--to', 'newest', '--yes');
    expect(refused.code).toBe(1);
    expect(refused.stderr).toMatch(/was deleted at .*--into again/);
    const made = await cloud.cli('restore', 'again', '--to', 'newest', '--into', 'then', '--wait', '--json');
    expect(made.stderr).not.toMatch(/failed/);
    expect(made.code).toBe(0);
    expect(await keysIn(cloud, 'then')).toEqual(before);
  });
});
