import { writeFileSync } from 'node:fs';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { minorOf, newestOfMinor } from '../../contracts/etcd/versions.ts';
import { endCertificates } from '../released/end-certificates.ts';
import type { ToldKey } from '../released/told.ts';
import { releasedPort } from '../released/told.ts';
import { told, unpackReleased } from '../released/unpack.ts';
import { etcdctl } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { backingUp } from './support/scenarios/backing-up.ts';
import { wrongWithUsers } from './support/scenarios/tenant-users.ts';

/** A local cloud as the previous release left it (test/released/make.ts), opened by the current code. */
let cloud: TestCloud;
const backups = backingUp(() => cloud, 'acme');
const [acme, trio] = [told.tenants[0]!, told.tenants[1]!];

beforeAll(async () => {
  cloud = await testCloud({ stateDir: unpackReleased({ members: true }), port: releasedPort });
});
afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') await printTimelines(cloud, ['acme', 'trio']);
});
afterAll(() => cloud?.dispose());

async function keysOf(tenantId: string): Promise<readonly ToldKey[]> {
  return JSON.parse(await run(tenantId, 'get', '--prefix=true', '-w', 'json', 'k')).kvs;
}

async function run(tenantId: string, ...args: string[]): Promise<string> {
  const ctl = await etcdctl(cloud, tenantId);
  try {
    return await ctl.run(...args);
  } finally {
    ctl.dispose();
  }
}

/** The first reconcile may run before the members are up; the next one is a minute later. */
const well = (tenantId: string) =>
  until(
    `${tenantId} to be well`,
    async () => {
      const now = await cloud.tenant(tenantId);
      const isHealthy = now.phase === 'available' && now.members.every(({ healthy }) => healthy);
      const isReady = now.conditions.some(({ type, status }) => type === 'Ready' && status === 'True');
      return isHealthy && isReady && now;
    },
    { deadlineMs: 200_000 },
  );

test('the tenants are healthy again, with the same clusters and members', async () => {
  for (const { document } of told.tenants) {
    const { clusterId, members, endpoints } = await well(document.tenantId);
    expect(clusterId).toBe(document.clusterId);
    expect(endpoints).toEqual(document.endpoints);
    const same = ({ name, etcdId, ip, zone }: (typeof members)[number]) => ({ name, etcdId, ip, zone });
    expect(members.map(same)).toEqual(document.members.map(same));
  }
});

test('every key is there, and the lease', async () => {
  expect(await keysOf('acme')).toEqual(acme.keys);
  expect(await keysOf('trio')).toEqual(trio.keys);
  expect(await run('acme', 'lease', 'timetolive', '--keys', told.lease)).toContain('k/leased');
});

test("users keep their passwords and permissions, and alice's existing certificate is still accepted", async () => {
  const ctl = await etcdctl(cloud, 'acme');
  try {
    writeFileSync(ctl.files.ca, told.alice.caBundle);
    writeFileSync(ctl.files.cert, told.alice.certificate);
    writeFileSync(ctl.files.key, told.alice.privateKey);
    const read = ctl.run('get', 'k/leased', '--print-value-only');
    // No certificate is valid for longer than a year.
    if (Date.parse(told.alice.notAfter) > Date.now()) expect(await read).toBe('1');
    else await expect(read).rejects.toThrow(/exited 1/);
  } finally {
    ctl.dispose();
  }
  expect(await wrongWithUsers(cloud, 'acme')).toEqual([]);
});

test('a full snapshot from the previous release is listed, and restores to a later second and to the newest state', async () => {
  const { backups: listed } = await backups.list();
  expect(listed.map(({ key }) => key)).toContain(told.newestFull);
  await backups.restore({ to: told.then.at, into: 'acme-then' });
  expect(await keysOf('acme-then')).toEqual(told.then.keys);
  const { revision } = JSON.parse(await run('acme', 'get', '-w', 'json', 'nothing')).header;
  await backups.shipped(revision);
  await backups.restore({ to: 'newest', into: 'acme-next' });
  expect(await keysOf('acme-next')).toEqual(await keysOf('acme'));
  expect(await wrongWithUsers(cloud, 'acme-next')).toEqual([]);
});

test('a new backup and an upgrade work', async () => {
  const before = await keysOf('acme');
  await backups.full();
  const version = newestOfMinor(minorOf(acme.document.version!))!;
  const patched = await cloud.cli('upgrade', 'acme', '--version', version, '--fast', '--wait');
  expect(patched.code, patched.stderr).toBe(0);
  expect((await well('acme')).members.map((member) => member.version)).toEqual([version]);
  expect(await keysOf('acme')).toEqual(before);
});

test('a local cloud also starts when the certificates of its members have expired', async () => {
  await cloud.dispose();
  const stateDir = unpackReleased({ members: true });
  await endCertificates(stateDir);
  cloud = await testCloud({ stateDir, port: releasedPort });
  for (const { document, keys } of told.tenants) {
    const { clusterId } = await well(document.tenantId);
    expect(clusterId).toBe(document.clusterId);
    expect(await keysOf(document.tenantId)).toEqual(keys);
  }
});
