import { PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { heartbeatKey } from '../../contracts/api/backups/copy.ts';
import { look } from './support/cloud/look.ts';
import { recordsOf } from './support/cloud/record.ts';
import { type TwoSites, twoSites } from './support/cloud/two-sites.ts';
import { until } from './support/cloud/until.ts';
import { alarming } from './support/scenarios/alarming.ts';
import { backingUp } from './support/scenarios/backing-up.ts';
import { follow } from './support/scenarios/follow.ts';
import { runbook } from './support/scenarios/runbook.ts';

/**
 * Each alarm of the second site fires on the fault in its runbook, pages once, and clears after the runbook's remedy.
 */
const timeout = 600_000;
const longAgo = () => new Date(Date.now() - 20 * 60_000).toISOString();

let sites: TwoSites;
const alarms = alarming(() => sites.second);
const drilled = (state: string) =>
  until(`the drill to be ${state}`, async () => (await sites.drill()).acme?.state === state, {
    everyMs: 2_000,
  });

beforeAll(async () => {
  sites = await twoSites(() => 100);
  await sites.first.create('acme', { members: 1 });
  await backingUp(() => sites.first, 'acme').full();
  await drilled('verified');
  sites.first.cloud.alarms.speed = 10;
  sites.second.cloud.alarms.speed = 60;
  for (const name of ['etcd-nanny-copy-lag', 'etcd-nanny-copy-unverified']) await alarms.becomes(name, 'OK');
}, timeout);
afterAll(() => sites?.dispose());

async function pagesOnce(alarm: string, fault: () => Promise<unknown>, remedy: () => Promise<unknown>) {
  await alarms.becomes(alarm, 'OK');
  alarms.count();
  await fault();
  await alarms.becomes(alarm, 'ALARM');
  await remedy();
  await alarms.becomes(alarm, 'OK');
  expect(alarms.paged().filter((name) => name === alarm)).toEqual([alarm]);
}

test('copy-lag', { timeout }, async () => {
  const { fault, back } = runbook('copy-lag');
  const { url: endpoint, region, credentials, buckets } = sites.first.cloud;
  const s3 = new S3Client({ endpoint, region, credentials });
  const oldHeartbeat = {
    Bucket: [...buckets.keys()][0],
    Key: heartbeatKey,
    Body: JSON.stringify({ at: longAgo() }),
  };
  await pagesOnce(
    'etcd-nanny-copy-lag',
    async () => {
      await follow(sites.first, fault, {});
      // A heartbeat that was in transit may arrive after the old one.
      await until(
        'the alarm',
        async () => {
          await s3.send(new PutObjectCommand(oldHeartbeat));
          return sites.second.cloud.alarms.get('etcd-nanny-copy-lag')?.state === 'ALARM';
        },
        { everyMs: 2_000 },
      );
    },
    () => follow(sites.first, back, {}),
  );
});

test('copy-unverified', { timeout }, async () => {
  const { fault, see, back, over } = runbook('copy-unverified');
  const [{ key }] = (await backingUp(() => sites.first, 'acme').list()).backups;
  const snapshots = [...sites.second.cloud.buckets.get(sites.copyBucket)!.objects.keys()].filter((each) =>
    each.endsWith('.snap'),
  );
  expect(snapshots).toContain(key);
  await pagesOnce(
    'etcd-nanny-copy-unverified',
    async () => {
      await follow(sites.second, fault, { '<key>': key });
      await drilled('failed');
    },
    async () => {
      await follow(sites.second, see, {});
      await follow(sites.first, back, {});
      await drilled('verified');
    },
  );
  await follow(sites.second, over, {});
});

test('old-cluster-active', { timeout }, async () => {
  const { fault, see, back } = runbook('old-cluster-active');
  await pagesOnce(
    'standby-old-cluster-active',
    async () => {
      await follow(sites.second, fault, {});
      // The alarm fires for three periods, which has to be enough for the remedy.
      sites.second.cloud.alarms.speed = 20;
      expect((await sites.first.cli('etcdctl', 'acme', '--', 'put', 'late', '1')).code).toBe(0);
      await until(
        'the write to be seen',
        async () => {
          // The bucket is checked every five real minutes.
          await recordsOf(sites.second).change('acme', ({ origin, ...tenant }) => ({
            ...tenant,
            origin: { ...origin, watch: { ...origin.watch, at: longAgo() } },
          }));
          await look(sites.second, 'acme');
          return (await sites.second.cli('timeline', 'acme')).stdout.includes('is active');
        },
        { everyMs: 2_000 },
      );
    },
    async () => {
      await follow(sites.second, see, {});
      await follow(sites.first, back, {});
    },
  );
});
