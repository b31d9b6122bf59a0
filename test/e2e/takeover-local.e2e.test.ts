import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import type { Backup } from '../../contracts/api/backups/backup.ts';
import type { TenantDocument } from '../../lambdas/api-kit/tenant-document.ts';
import { runCli, type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { cloudPort } from './support/cloud/free-port.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { backingUp } from './support/scenarios/backing-up.ts';
import { namesOf } from './support/scenarios/operating.ts';
import { checkOut, previousCommit } from './support/scenarios/previous-release.ts';

/** A release runs its own local cloud and stops it. The present code opens that state. See also released-state. */
let checkout: string;
let cloud: TestCloud | undefined;

afterEach(async ({ task }) => {
  if (cloud && task.result?.state === 'fail') await printTimelines(cloud, ['acme']);
  await cloud?.dispose();
  cloud = undefined;
  rmSync(checkout, { recursive: true, force: true });
});

const setUp = [
  'put hello world',
  'user add root:admin',
  'role add root',
  'user grant-role root root',
  'user add alice:wonder',
  'auth enable',
];

test.each(['d9c5e007', 'b5be1d11', previousCommit])(
  'the state of %s starts with its keys, users and backups, and without a recovery',
  async (commit) => {
    checkout = checkOut(commit);
    const [stateDir, port] = [join(checkout, 'state'), await cloudPort()];
    const cliOf =
      (folder?: string) =>
      async (...args: string[]) => {
        const { code, stdout, stderr } = await runCli(args, stateDir, {}, folder);
        expect(code, stderr).toBe(0);
        return stdout;
      };
    const [released, nanny] = [cliOf(checkout), cliOf()];
    await released('local start', '--detach', '--no-demo', '--no-hosts', '--port', String(port));
    let before: TenantDocument;
    let backups: Backup[];
    try {
      // Earlier releases lack the option, and create no users.
      await released('create', 'acme', '--wait', ...(commit === previousCommit ? ['--auth', 'off'] : []));
      for (const line of setUp) await released('etcdctl', 'acme', '--', ...line.split(' '));
      await released('backup create', 'acme', '--wait');
      before = JSON.parse(await released('get', 'acme', '--json'));
      ({ backups } = JSON.parse(await released('backup list', 'acme', '--json')));
    } finally {
      await released('local stop');
    }

    const startedAt = new Date().toISOString();
    cloud = await testCloud({ stateDir, port });
    const after = await until(
      'all members to be seen healthy',
      async () => {
        const now = await cloud.tenant('acme');
        const areHealthy = now.members.every(({ healthy, seenAt }) => healthy && seenAt > startedAt);
        return now.phase === 'available' && areHealthy && now;
      },
      { deadlineMs: 200_000 },
    );
    expect([after.clusterId, namesOf(after)]).toEqual([before.clusterId, namesOf(before)]);
    const idsOf = (list) => list.map(({ backupId }) => backupId);
    const listed = await backingUp(() => cloud, 'acme').list();
    expect(idsOf(listed.backups)).toEqual(expect.arrayContaining(idsOf(backups)));
    await nanny('restore', 'acme', '--to', backups[0].backupId, '--into', 'copy', '--wait');
    for (const tenantId of ['acme', 'copy']) {
      expect(await nanny('etcdctl', tenantId, '--', 'get', 'hello')).toBe('hello\nworld\n');
      expect(await nanny('etcdctl', tenantId, '--', 'user', 'list')).toBe('alice\nroot\n');
    }
  },
  600_000,
);
