import { setTimeout as sleep } from 'node:timers/promises';
import { DeleteObjectCommand, GetObjectCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { beforeAll, expect, test } from 'vitest';
import { descriptorKey } from '../../lambdas/features/2-records/backup/descriptor.ts';
import { issueCredentials } from './support/cloud/clients.ts';
import type { TestCloud } from './support/cloud/cloud.ts';
import { look } from './support/cloud/look.ts';
import { isAlive, processesOf } from './support/cloud/processes.ts';
import { isThorough } from './support/cloud/runtime.ts';
import { tableOf } from './support/cloud/table.ts';
import { until } from './support/cloud/until.ts';
import { startLoad, usualLoad } from './support/load/load.ts';
import { expectNothingLost } from './support/load/nothing-lost.ts';
import { backingUp } from './support/scenarios/backing-up.ts';
import { isHealthy, namesOf, operating } from './support/scenarios/operating.ts';
import { Stage } from './support/stage.ts';

/** The table is lost or rewound while clients write, and `nanny rebuild` repairs it around the running cluster. */
const stage = new Stage();
const { tenantId } = stage;
const tenant = operating(() => cloud, tenantId);
const backups = backingUp(() => cloud, tenantId);

let cloud: TestCloud;
let s3: S3Client;
let described: { Bucket: string; Key: string };
beforeAll(async () => {
  cloud = await stage.enter({ quorumLossConfirmSeconds: 10 });
  const { url: endpoint, region, credentials, buckets } = cloud.cloud;
  s3 = new S3Client({ endpoint, region, credentials });
  described = { Bucket: [...buckets.keys()][0]!, Key: descriptorKey(tenantId) };
});

const descriptorText = async () => (await s3.send(new GetObjectCommand(described))).Body!.transformToString();

/** Waits until the tenant is healthy and its descriptor lists its members and a backup of its present cluster. */
const settled = () =>
  until(
    'the tenant to be healthy and described',
    async () => {
      await look(cloud, tenantId);
      const now = await cloud.tenant(tenantId);
      const { members, incarnation, backups: { last } = {} } = JSON.parse(await descriptorText()).tenant;
      const isDescribed =
        Object.keys(members).sort().join() === namesOf(now).join() &&
        last?.incarnation === incarnation.number;
      return isHealthy(now) && now.members.length === 3 && now.remediation === null && isDescribed && now;
    },
    { deadlineMs: 180_000, everyMs: 1_000 },
  );

async function rebuild(...args: string[]) {
  const { code, stdout, stderr } = await cloud.cli('rebuild', ...args);
  console.log(`nanny rebuild ${args.join(' ')}\n${stdout}`);
  expect([code, stderr.includes('Error')], stderr).toEqual([0, false]);
  return stdout;
}

/** No write fails or is lost, and no process exits, from before the accident until after the rebuild. */
async function unnoticed(accident: () => Promise<void>, repair: () => Promise<void>): Promise<void> {
  const before = await settled();
  const pids = namesOf(before).map((name) => processesOf(cloud.stateDir, name).etcd.pid);
  const load = await startLoad(cloud, tenantId, { prefix: `${Date.now()}/`, perSecond: 100, ...usualLoad });
  try {
    await load.goesOn();
    await accident();
    // The control plane gets the chance to act on the damaged table.
    await look(cloud, tenantId);
    await sleep(12_000);
    await tableOf(cloud).registerCells();
    const begunAt = Date.now();
    await repair();
    console.log(`Dry run and rebuild took ${((Date.now() - begunAt) / 1000).toFixed(1)} s.`);
    expect(await rebuild()).toContain('1 consistent');
    expect(namesOf(await settled())).toEqual(namesOf(before));
    await expectNothingLost(load);
    expect(pids.map(isAlive)).toEqual([true, true, true]);
  } finally {
    await load.stop().catch(() => {});
  }
}

async function expectRepairsAndBackups(): Promise<void> {
  const [victim] = namesOf(await settled());
  await tenant.lose(victim!);
  await until(
    'the lost member to be replaced',
    async () => !namesOf(await cloud.tenant(tenantId)).includes(victim!),
  );
  await settled();
  await backups.full();
  expect((await tenant.command('backup verify', tenantId, '--wait')).operation.state).toBe('succeeded');
}

test('a tenant that has no descriptor gets one automatically', async () => {
  await settled();
  await s3.send(new DeleteObjectCommand(described));
  await tenant.change({ labels: { team: 'payments' } });
  await until('the descriptor', async () => {
    await look(cloud, tenantId);
    return (await descriptorText()).includes('payments');
  });
});

test('after all items are deleted, the rebuild restores record, backups, certificates and history', async () => {
  await issueCredentials(cloud, tenantId, 'mallory');
  expect((await cloud.cli('cert revoke', tenantId, '--user', 'mallory', '--wait')).code).toBe(0);
  await settled();
  const [{ id }, listed] = [await cloud.tenant(tenantId), await backups.list()];
  await tableOf(cloud).copyTo('before-the-loss');
  await unnoticed(
    () => tableOf(cloud).empty(),
    async () => {
      expect((await cloud.cli('create', tenantId)).stderr).toMatch(new RegExp(`nanny .*rebuild ${tenantId}`));
      expect(await rebuild()).toContain('The table has no record');
      await expect(cloud.tenant(tenantId)).rejects.toThrow(/no tenant/);
      expect(await rebuild('--from-table', 'before-the-loss', '--yes')).toContain(`${tenantId}: repaired`);
    },
  );
  expect(await cloud.tenant(tenantId)).toMatchObject({ id, spec: { labels: { team: 'payments' } } });
  expect((await backups.list()).backups).toEqual(expect.arrayContaining([...listed.backups]));
  expect(Object.keys(JSON.parse(await descriptorText()).tenant.pki.revoked.certificates)).toHaveLength(1);
  expect((await tenant.lines())[0]).toContain('Creation requested');
  await expectRepairsAndBackups();
}, 400_000);

test.runIf(isThorough)(
  'after the table is rewound to before a recovery, the rebuild adopts the running cluster',
  async () => {
    const old = await settled();
    await tableOf(cloud).copyTo('before-the-recovery');
    const oldDescriptor = await descriptorText();
    await cloud.cloud.hurt.act({ do: 'stop-all', tenant: tenantId, loseDisks: true });
    await until('the recovery', async () => (await cloud.tenant(tenantId)).clusterId !== old.clusterId, {
      deadlineMs: 180_000,
    });
    await unnoticed(
      async () => {
        await tableOf(cloud).rewindTo('before-the-recovery');
        // The worst case: the descriptor is just as old, so only the members know the present cluster.
        await s3.send(new PutObjectCommand({ ...described, Body: oldDescriptor }));
      },
      async () => {
        expect(await rebuild()).toContain('Incarnation 2 is running, but the record is at 1');
        expect(await rebuild('--yes')).toContain(`${tenantId}: repaired`);
      },
    );
    await expectRepairsAndBackups();
  },
  600_000,
);
