import { PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { claimsOf } from '../../lambdas/features/4-lifecycle/handover/claim.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { look } from './support/cloud/look.ts';
import { isAlive, processesOf } from './support/cloud/processes.ts';
import { tableOf } from './support/cloud/table.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { backingUp } from './support/scenarios/backing-up.ts';
import { isHealthy, namesOf, operating } from './support/scenarios/operating.ts';

/** The table is restored to an earlier time, and its records must not act on what has come to exist since. */
const tenantId = 'acme';
const tenant = operating(() => cloud, tenantId);

let cloud: TestCloud;
beforeAll(async () => {
  cloud = await testCloud();
  await cloud.create(tenantId, { members: 1, quorumLossConfirmSeconds: 10 });
});
afterEach(({ task }) => (task.result?.state === 'fail' ? printTimelines(cloud, [tenantId]) : undefined));
afterAll(() => cloud?.dispose());

const slowly = { deadlineMs: 180_000, everyMs: 2_000 };
const untilTold = (text: string) =>
  until(
    `"${text}"`,
    async () => {
      await look(cloud, tenantId);
      return (await cloud.cli('get', tenantId)).stdout.includes(text);
    },
    slowly,
  );

test('a recovery is blocked by the claim of another attempt, and a rebuild lets the tenant go on', async () => {
  const { id } = await cloud.tenant(tenantId);
  const { url: endpoint, region, credentials, buckets } = cloud.cloud;
  const claim = { Bucket: [...buckets.keys()][0]!, Key: `${claimsOf({ tenantId, id })}2`, Body: 'another' };
  await new S3Client({ endpoint, region, credentials }).send(new PutObjectCommand(claim));
  await backingUp(() => cloud, tenantId).full();
  await cloud.cloud.hurt.act({ do: 'stop-all', tenant: tenantId, loseDisks: true });
  await until('the refusal', async () => (await tenant.lines()).join().includes('already claimed'), slowly);

  expect((await cloud.cli('rebuild', tenantId, '--yes')).stdout).toContain('a claim of incarnation 2');
  await tenant.command('restore', tenantId, '--to', 'newest', '--yes');
  await tenant.command('resume', tenantId);
  await until(
    'the restore',
    async () =>
      (await tenant.lines()).join().includes('Incarnation 3 begins') &&
      isHealthy(await cloud.tenant(tenantId)),
    slowly,
  );
}, 600_000);

test('a record that is rewound into its deletion leaves the later tenant of the name alone', async () => {
  await cloud.cli('chaos', 'throttle', '--service', 'ecs', '--operation', 'StopTask', '--tenant', tenantId);
  await tenant.command('delete', tenantId, '--yes', '--no-final-backup');
  await tableOf(cloud).copyTo('deleting');
  await cloud.cli('chaos', 'clear', '--tenant', tenantId);
  // The deletion may end by itself before this request arrives.
  await cloud.cli('delete', tenantId, '--yes', '--wait');
  expect((await cloud.cli('get', tenantId)).stderr).toContain(`There is no tenant "${tenantId}"`);
  await cloud.create(tenantId, { members: 1 });
  const [member] = namesOf(await cloud.tenant(tenantId));
  const { pid } = processesOf(cloud.stateDir, member!).etcd;
  await tableOf(cloud).rewindTo('deleting');
  await untilTold('Nothing is deleted');
  expect(isAlive(pid)).toBe(true);
}, 600_000);
