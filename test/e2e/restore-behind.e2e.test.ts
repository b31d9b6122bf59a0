import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { restoreToleranceMs } from '../../contracts/backup/time-marks.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { backingUp } from './support/scenarios/backing-up.ts';

let cloud: TestCloud;
const backups = backingUp(() => cloud, 'acme');

/** @returns the revision of the write */
async function put(key: string): Promise<number> {
  const { stdout } = await cloud.cli('etcdctl', 'acme', '--', 'put', key, '1', '-w', 'json');
  return JSON.parse(stdout).header.revision;
}

beforeAll(async () => {
  cloud = await testCloud();
  await cloud.create('acme', { members: 1 });
  await backups.full();
  await backups.shipped(await put('shipped'));
  const denied = await cloud.cli('chaos', 'deny', '--service', 's3', '--resource', '/acme/1/delta/');
  expect(denied.code).toBe(0);
}, 300_000);
afterAll(() => cloud?.dispose());

test('while no delta reaches S3, a download of the newest state has the last write', async () => {
  const revision = await put('downloaded');
  const file = join(cloud.stateDir, 'acme.db');
  const { stdout, stderr } = await cloud.cli('backup', 'download', 'acme', '--out', file, '--json');
  expect(JSON.parse(stdout), stderr).toMatchObject({ revision });
}, 120_000);

test('a clone of a time that the backups lack waits for the deltas, and has no later write', async () => {
  const revision = await put('before');
  await sleep(2 * restoreToleranceMs);
  const to = new Date().toISOString();
  await put('after');
  const { estimate, operation } = await backups.ask({ to, into: 'copy' });
  expect(estimate.waitsForBackups).toBe(true);
  cloud.cloud.faults.clear();
  expect((await cloud.ended(operation!, 240_000)).report).toMatchObject({ revision });
}, 300_000);
