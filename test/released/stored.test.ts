import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { readCloudFile } from '../../local/runtime/state.ts';
import { openStore } from '../../local/services/ecs/store.ts';
import { MemberDisk } from '../../node-image/src/disk/member-disk.ts';
import { openReleasedTable, type ReleasedTable } from './open-table.ts';
import { releasedPort } from './told.ts';
import { told } from './unpack.ts';

/** What the release before has stored, read by the code of today. */
let table: ReleasedTable;
let { stateDir, store, keys } = {} as ReleasedTable;
beforeAll(async () => {
  table = await openReleasedTable(() => new Date(told.then.at));
  ({ stateDir, store, keys } = table);
});
afterAll(() => table?.stop());

/** Ids of all items of one kind that a tenant has. */
const idsOf = (tenantId: string, kind: string): string[] =>
  keys
    .filter(({ PK, SK }) => PK === `TENANT#${tenantId}` && SK.startsWith(`${kind}#`))
    .map(({ SK }) => SK.slice(kind.length + 1))
    .sort()
    .reverse();

test('reads the records of tenants, with their members and spec', async () => {
  for (const { document } of told.tenants) {
    const record = (await store.get(document.tenantId))!;
    expect(record.incarnation).toMatchObject({ state: 'formed', clusterId: document.clusterId });
    expect(Object.keys(record.members).sort()).toEqual(document.members.map(({ name }) => name).sort());
    expect(record.spec).toMatchObject(document.spec);
    // Records of the release before have no id. The one made for them is older than their first operation.
    const first = idsOf(document.tenantId, 'OP').at(-1)!;
    expect(record.id < first).toBe(true);
    expect(record.backups?.holder).toBeDefined();
  }
});

test.each(['acme', 'trio', 'gone'])('reads every operation, event and backup of %s', async (tenantId) => {
  const operations = await store.listOperations(tenantId, { limit: 1_000 });
  expect(operations.items.map(({ operationId }) => operationId)).toEqual(idsOf(tenantId, 'OP'));
  expect(operations.items.every(({ state }) => state === 'succeeded')).toBe(true);
  const events = await store.listEvents(tenantId, { limit: 1_000 });
  expect(events.items.map(({ eventId }) => eventId)).toEqual(idsOf(tenantId, 'EVENT'));
  const backups = await store.listBackups(tenantId);
  expect(backups.map(({ backupId }) => backupId)).toEqual(idsOf(tenantId, 'BACKUP'));
  for (const read of [operations.items, events.items, backups]) expect(read.length).toBeGreaterThan(0);
});

test('reads the tombstone of a deleted tenant, the places in the cell and the fleet patch', async () => {
  expect(await store.getTombstone('gone')).toMatchObject({ tenantId: 'gone', cell: 'c1' });
  expect(Object.keys(await store.reservations('c1')).sort()).toEqual(['acme', 'trio']);
  expect(await store.getRollout()).toMatchObject({ version: '3.6.14', canary: ['acme'] });
  expect(await store.unhealthyTenants('c1')).toEqual([]);
});

test('every kind of stored item has a test here', () => {
  const read =
    /^(TENANT#\S+ (TENANT|GRAVE|(OP|EVENT|BACKUP|IDEMP)#.+)|FLEET PATCH|CELL#c1 (PLACES|DESTRUCTIVE)|SICK#c1 .+)$/;
  expect(keys.map(({ PK, SK }) => `${PK} ${SK}`).filter((key) => !read.test(key))).toEqual([]);
});

test('reads idempotent answers and the tokens of a cell', async () => {
  for (const { PK, SK } of keys.filter((key) => key.SK.startsWith('IDEMP#'))) {
    const answer = await store.getIdempotent(PK.slice('TENANT#'.length), SK.slice('IDEMP#'.length));
    expect([200, 202]).toContain(answer?.status);
  }
  expect(await store.takeDestructiveToken('c1', 'acme/1', new Date(told.then.at))).toBe(true);
});

test('reads nanny.json on the disk of each member, with the change stream that it ships', async () => {
  const { volumes, tasks } = openStore(join(stateDir, 'ecs')).state;
  const running = new Set(
    Object.values(tasks).flatMap((task) => (task.lastStatus === 'RUNNING' ? [task.volume?.volumeId] : [])),
  );
  const shipping: (string | undefined)[] = [];
  for (const { document } of told.tenants) {
    for (const { name: memberName } of document.members) {
      const volume = Object.values(volumes).find(
        (each) => each.state === 'in-use' && readdirSync(each.directory).includes(memberName),
      )!;
      expect(running.has(volume.volumeId)).toBe(true);
      const disk = await MemberDisk.open(volume.directory, { tenantId: document.tenantId, memberName });
      expect(disk.saved).toMatchObject({ mode: 'resume', etcdVersion: '3.6.14' });
      if (disk.saved?.backup) shipping.push(document.tenantId);
    }
  }
  expect([...new Set(shipping)].sort()).toEqual(['acme', 'trio']);
});

test('reads the file that tells other processes where the cloud runs', () => {
  expect(readCloudFile(stateDir)).toMatchObject({ port: releasedPort, region: 'us-east-1' });
  expect(existsSync(join(stateDir, 'lock'))).toBe(false);
});

test("the volumes are tagged as the cell's, so that the control plane finds them", () => {
  const { volumes } = openStore(join(stateDir, 'ecs')).state;
  const values = Object.values(volumes).map(
    ({ tags }) => tags.find(({ key }) => key === 'etcd-nanny:cell')?.value,
  );
  expect(new Set(values)).toEqual(new Set(['etcd-nanny/c1']));
});
