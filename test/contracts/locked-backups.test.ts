import { DeleteObjectCommand, GetObjectCommand, ListObjectVersionsCommand } from '@aws-sdk/client-s3';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { retain } from '../../contracts/api/backups/retention.ts';
import { realTiming } from '../../contracts/lib/timing.ts';
import { S3Client as NannyS3 } from '../../contracts/s3/client.ts';
import { planBackup } from '../../lambdas/features/2-records/backup/plan/plan.ts';
import { backupHandlers } from '../../lambdas/features/2-records/backup/steps/backup.ts';
import { readCatalogue } from '../../lambdas/features/2-records/backup/steps/catalogue.ts';
import { InMemoryTenantStore } from '../fakes/in-memory-tenant-store.ts';
import { simCell } from '../fakes/sim/cell.ts';
import { windowOf } from '../lambdas/features/backup/history.ts';
import { lostQuorum } from '../lambdas/safety/lost-quorum.ts';
import { user } from '../local/support/endpoint.ts';
import { startBackupBucket } from './backup-bucket.ts';
import { backup } from './tenant-record.ts';

const day = 86_400_000;
const lockDays = 30;

/** Configured as lib/state-stack.ts creates the bucket with `backupObjectLockDays: 30`. */
const properties = {
  ObjectLockEnabled: true,
  ObjectLockConfiguration: {
    ObjectLockEnabled: 'Enabled',
    Rule: { DefaultRetention: { Mode: 'GOVERNANCE', Days: lockDays } },
  },
  LifecycleConfiguration: {
    Rules: [{ Status: 'Enabled', NoncurrentVersionExpiration: { NoncurrentDays: 7 } }],
  },
};

let world: Awaited<ReturnType<typeof startBackupBucket>>;
let store: InMemoryTenantStore;
const now = new Date();
const old = (id: string, days: number) => {
  const contentAt = new Date(now.getTime() - days * day).toISOString();
  return backup('acme', id, { key: `cell-1/acme/1/full/${id}.snap`, revision: 1_000 - days, contentAt });
};
/** The newest backup, the one at the start of the window, and two that retention no longer needs. */
const backups = [old('04', 0), old('03', 2), old('02', 43), old('01', 44)];
const kept = [backups[1]!.key, backups[0]!.key];

beforeEach(async () => {
  world = await startBackupBucket(properties);
  store = new InMemoryTenantStore({ now: () => now });
  for (const each of backups) await store.putBackup(each);
  await world.put(...backups.map(({ key }) => key));
});
afterEach(() => world.stop());

const versions = async () => {
  const { Versions = [] } = await world.admin.send(
    new ListObjectVersionsCommand({ Bucket: world.Bucket, Prefix: 'cell-1/acme/' }),
  );
  return Versions.flatMap(({ Key, VersionId }) => (Key && VersionId ? [{ Key, VersionId }] : []));
};

/** Prunes backups as the backup function does. @returns the reported messages */
async function prune(): Promise<string> {
  const { remediation: _, ...tenant } = lostQuorum({});
  const last = { ...backups[0]!, startedAt: now.toISOString(), endedAt: now.toISOString() };
  const { backupId, incarnation, revision, bytes, reason, startedAt, contentAt, endedAt } = last;
  const record = {
    ...tenant,
    createdAt: new Date(now.getTime() - 100 * day).toISOString(),
    members: {},
    backups: { last: { backupId, incarnation, revision, bytes, reason, startedAt, contentAt, endedAt } },
  };
  const catalogue = await readCatalogue({ store, objects: world.objects }, 'cell-1', 'acme');
  const observation = { tasks: {}, nannies: {}, names: [], catalogue };
  const decision = planBackup(record, observation, now);
  if (decision.kind !== 'step' || decision.step.kind !== 'prune-backups') return JSON.stringify(decision);
  const handlers = backupHandlers({ cell: simCell, store, objects: world.objects } as never);
  const { message } = await handlers['prune-backups']!(decision.step, { tenant: record, observation, now });
  return message;
}

describe('with Object Lock', () => {
  test('retention hides old backups behind delete markers and destroys no version; the product does not see them any more', async () => {
    expect(await prune()).toContain('2 full snapshots');
    expect((await world.objects.list('cell-1/acme/')).map(({ key }) => key)).toEqual(kept);
    expect((await store.listBackups('acme')).map(({ backupId }) => backupId)).toEqual(['04', '03']);
    // A second round has nothing left to do: versions that the lock keeps do not make it fail.
    expect(await prune()).toContain('0 full snapshots');
    const all = await versions();
    expect(all.map(({ Key }) => Key).sort()).toEqual(backups.map(({ key }) => key).sort());
    for (const { Key, VersionId } of all) {
      const { Body } = await world.admin.send(new GetObjectCommand({ Bucket: world.Bucket, Key, VersionId }));
      expect(await Body!.transformToString()).toBe('content');
    }
  });

  test('the backup function cannot delete a version, with or without BypassGovernanceRetention', async () => {
    await prune();
    for (const version of await versions()) {
      for (const BypassGovernanceRetention of [undefined, true]) {
        const command = new DeleteObjectCommand({
          Bucket: world.Bucket,
          ...version,
          BypassGovernanceRetention,
        });
        await expect(world.client.send(command)).rejects.toMatchObject({ name: 'AccessDenied' });
      }
    }
    expect(await versions()).toHaveLength(4);
  });

  test('the lifecycle rule deletes hidden backups when their lock has expired; other backups stay', async () => {
    await prune();
    const bucket = world.buckets.get(world.Bucket)!;
    bucket.expire(Date.now() + (lockDays - 1) * day);
    expect(await versions()).toHaveLength(4);
    bucket.expire(Date.now() + (lockDays + 1) * day);
    expect((await versions()).map(({ Key }) => Key)).toEqual(kept);
  });

  test('nannies can write into a locked bucket, in one piece and in parts, and never overwrite an object', async () => {
    const s3 = new NannyS3({
      endpoint: world.endpoint.url,
      region: 'us-east-1',
      credentials: async () => ({ ...user, sessionToken: '' }),
      timing: realTiming,
    });
    const name = (key: string) => ({ bucket: world.Bucket, key: `cell-1/acme/1/${key}` });
    await s3.put(name('delta/a'), Buffer.from('segment'), {});
    const upload = await s3.createUpload(name('full/09.snap'), {});
    const etag = await s3.uploadPart(name('full/09.snap'), upload, 1, Buffer.from('snapshot'));
    await s3.completeUpload(name('full/09.snap'), upload, [etag]);
    await expect(s3.put(name('delta/a'), Buffer.from('other'), {})).rejects.toMatchObject({
      code: 'PreconditionFailed',
    });
    s3.close();
    const listed = (await world.objects.list('cell-1/acme/')).map(({ key }) => key);
    expect(listed).toEqual(expect.arrayContaining([name('delta/a').key, name('full/09.snap').key]));
  });
});

test('of the four backups of these tests, retention drops the two oldest', () => {
  const objects = backups.map(({ key, bytes }) => ({ key, bytes }));
  const { drop } = retain({ backups, deltas: {}, objects }, windowOf(24), now);
  expect(drop.backups.map(({ backupId }) => backupId).sort()).toEqual(['01', '02']);
});
