import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient, GetCommand, PutCommand } from '@aws-sdk/lib-dynamodb';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { UnreadableRecordError } from '../../contracts/lib/errors.ts';
import * as items from '../../lambdas/adapters/dynamo-items.ts';
import { DynamoTenantStore } from '../../lambdas/adapters/dynamo-tenant-store.ts';
import { updateTenant } from '../../lambdas/engine/update-tenant.ts';
import { tombstoneOf } from '../../lambdas/features/4-lifecycle/deletion/steps/tombstone.ts';
import type { TenantRecord } from '../../lambdas/model/record/tenant.ts';
import { createModule } from '../../local/services/dynamodb/index.ts';
import { startCloud, type TestCloud } from '../local/services/cloud.ts';
import { tenantTable } from '../local/services/tenant-table.ts';
import { backup, operation, rollout, tenantRecord, timelineEvent } from './tenant-record.ts';

// biome-ignore lint/suspicious/noExplicitAny: raw items, which the tests change freely
type Item = Record<string, any>;

const at = '2026-11-22T10:00:00.000Z';
const clock = { now: () => new Date(at), sleep: async () => {} };
const key = items.tenantKey('acme');
let cloud: TestCloud;
let raw: DynamoDBDocumentClient;
let TableName: string;
let store: DynamoTenantStore;
let reported: string[];
let tables = 0;

beforeAll(async () => {
  cloud = await startCloud(createModule);
  raw = DynamoDBDocumentClient.from(new DynamoDBClient(cloud.client));
});
afterAll(() => cloud.stop());
beforeEach(async () => {
  TableName = (await cloud.provision('AWS::DynamoDB::GlobalTable', `Tenants${tables++}`, tenantTable)).ref;
  reported = [];
  const onUnreadable = ({ message }: Error) => void reported.push(message);
  store = new DynamoTenantStore({
    tableName: TableName,
    clock,
    client: new DynamoDBClient(cloud.client),
    onUnreadable,
  });
});

const stored = async (Key: Item): Promise<Item> => (await raw.send(new GetCommand({ TableName, Key }))).Item!;

/** Changes an item as another release would. @returns the new item */
async function rewrite(Key: Item, change: (item: Item) => unknown): Promise<Item> {
  const Item = await stored(Key);
  change(Item);
  await raw.send(new PutCommand({ TableName, Item }));
  return Item;
}

/** Adds a field to every object in the item. `members` and `users` are maps by name and have no fields of their own. */
function addFields(value: Item, path = 'item'): void {
  for (const [name, part] of Object.entries(value))
    if (typeof part === 'object') addFields(part, `${path}.${name}`);
  if (!Array.isArray(value) && !['item.members', 'item.spec.users'].includes(path))
    value.newer = { path, set: new Set([1, 2]) };
}

const update = async (change: (tenant: TenantRecord) => TenantRecord): Promise<Item> => {
  await updateTenant({ store, clock }, (await store.get('acme'))!, change);
  return stored(key);
};

describe('unknown fields of a tenant', () => {
  const condition = { status: 'True', reason: 'r', message: 'm', since: at } as const;
  const first = tenantRecord('acme', {
    status: {
      phase: 'creating',
      conditions: [
        { type: 'Ready', ...condition },
        { type: 'UpToDate', ...condition },
      ],
    },
    operation: { operationId: '01A', kind: 'create', since: at },
    deferred: [{ operationId: '01B', kind: 'patch', since: at }],
    remediation: {
      operationId: '01C',
      kind: 'recover',
      since: at,
      reason: 'r',
      zoneOut: { zone: 'us-east-1a', since: at },
    },
  });
  let newer: Item;
  beforeEach(async () => {
    await store.create(first);
    newer = await rewrite(key, addFields);
  });

  test('are hidden from readers', async () => {
    expect(JSON.parse(JSON.stringify(await store.get('acme')))).toEqual(first);
    expect(reported).toEqual([]);
  });

  test('survive a save at every depth, even if the objects around them are rebuilt', async () => {
    const saved = await update((tenant) => ({ ...tenant, ...structuredClone(first), fence: 7 }));
    expect(saved).toEqual({ ...newer, fence: 7, recordVersion: 2 });
  });

  test('follow their object to another position or state', async () => {
    const saved = await update(({ deferred, ...tenant }) => ({
      ...tenant,
      operation: deferred![0]!,
      status: { phase: 'available', since: at, conditions: tenant.status.conditions.toReversed() },
    }));
    expect(saved.operation).toEqual(newer.deferred[0]);
    expect(saved.status).toMatchObject({
      newer: newer.status.newer,
      conditions: newer.status.conditions.toReversed(),
    });
  });

  test('do not pass to an object that replaces theirs, and do not keep a removed one', async () => {
    const next = { operationId: '01D', kind: 'scale', since: at } as const;
    const saved = await update(({ remediation: _, ...tenant }) => ({
      ...tenant,
      operation: next,
      members: {},
    }));
    expect([saved.operation, saved.members, saved.remediation]).toEqual([next, {}, undefined]);
  });

  test('are dropped when their name has a meaning in the new state', async () => {
    await rewrite(key, (item) => Object.assign(item.members.mabcdefgh, { etcdId: 'abc' }));
    const saved = await update((tenant) => {
      const member = {
        ...tenant.members.mabcdefgh!,
        state: 'leaving',
        leavingSince: at,
        reason: 'r',
      } as const;
      return { ...tenant, members: { mabcdefgh: member } };
    });
    expect(saved.members.mabcdefgh).not.toHaveProperty('etcdId');
    expect(saved.members.mabcdefgh).toHaveProperty('newer');
  });

  test('cannot be introduced by this release', async () => {
    await expect(update((tenant) => ({ ...tenant, ...{ misspelt: 1 } }))).rejects.toThrow('misspelt');
  });
});

describe('unknown fields survive an update of', () => {
  test('an operation', async () => {
    const operationKey = items.operationKey('acme', '01A');
    await store.putOperation(operation('acme', '01A'));
    const newer = await rewrite(operationKey, addFields);
    await store.putOperation({ ...(await store.getOperation('acme', '01A'))!, message: 'next' });
    expect(await stored(operationKey)).toEqual({ ...newer, message: 'next' });
  });

  test('a backup', async () => {
    const backupKey = items.backupKey('acme', '01A');
    await store.putBackup(backup('acme', '01A'));
    const newer = await rewrite(backupKey, addFields);
    const doubted = { at, problem: 'p' };
    await store.putBackup({ ...(await store.listBackups('acme'))[0]!, doubted });
    expect(await stored(backupKey)).toEqual({ ...newer, doubted });
  });

  test('a fleet upgrade', async () => {
    await store.saveRollout(rollout(1), 0);
    const newer = await rewrite(items.rolloutKey, addFields);
    const known = (await store.getRollout())!;
    const event = { at, message: 'another' };
    await store.saveRollout({ ...known, recordVersion: 2, events: [event, ...known.events] }, 1);
    expect(await stored(items.rolloutKey)).toEqual({
      ...newer,
      recordVersion: 2,
      events: [event, ...newer.events],
    });
  });

  test('a tombstone that is replaced by the next one', async () => {
    const older = tombstoneOf(tenantRecord('acme'), new Date(at));
    await store.putTombstone(older);
    const newer = await rewrite(items.tombstoneKey('acme'), addFields);
    await store.putTombstone(
      tombstoneOf(tenantRecord('acme', { id: '01KAQZ5T0V0000000000000000' }), new Date(at)),
    );
    const movedKey = items.formerTombstoneKey(older);
    expect(await stored(movedKey)).toEqual({ ...newer, ...movedKey });
    expect(await stored(items.tombstoneKey('acme'))).not.toHaveProperty('newer');
  });

  test('a reservation', async () => {
    await store.reserveCell('c1', 'acme', { members: 3, at }, 1);
    await rewrite(items.reservationsKey('c1'), (item) => addFields(item.tenants.acme));
    await store.reserveCell('c1', 'acme', { members: 5, at }, 1);
    expect(await store.reservations('c1')).toEqual({ acme: { members: 5, at } });
    expect((await stored(items.reservationsKey('c1'))).tenants.acme).toHaveProperty('newer');
  });

  test("a cell's destructive tokens", async () => {
    await store.takeDestructiveToken('c1', 'first', clock.now());
    await rewrite(items.tokensKey('c1'), (item) => Object.assign(item, { newer: 1 }));
    await store.takeDestructiveToken('c1', 'second', clock.now());
    expect(await stored(items.tokensKey('c1'))).toMatchObject({ newer: 1, version: 2 });
  });
});

test('items that are written once are read without their unknown fields', async () => {
  const [event, answer] = [timelineEvent('acme', '01A'), { requestHash: 'h', status: 200, body: '{}' }];
  await store.appendEvent(event);
  await store.putIdempotent('acme', 'k', answer);
  for (const Key of [items.eventKey('acme', '01A'), items.idempotencyKey('acme', 'k')])
    await rewrite(Key, addFields);
  const read = [
    (await store.listEvents('acme', { limit: 1 })).items[0],
    await store.getIdempotent('acme', 'k'),
  ];
  expect(JSON.parse(JSON.stringify(read))).toEqual([event, answer]);
});

describe('an unreadable item', () => {
  test.each<[string, (item: Item) => unknown]>([
    ['spec.members', (item) => Object.assign(item.spec, { members: 'three', newer: 1 })],
    ['status.phase', (item) => Object.assign(item.status, { phase: 'migrating' })],
    ['schemaVersion', (item) => Object.assign(item, { schemaVersion: 2 })],
  ])('with a bad %s is reported, and is not missing', async (field, damage) => {
    await store.create(tenantRecord('acme'));
    await rewrite(key, damage);
    await expect(store.get('acme')).rejects.toThrow(UnreadableRecordError);
    expect(reported).toEqual([expect.stringContaining(field)]);
    expect((await store.list({ limit: 10 })).items).toEqual(['acme']);
  });

  test('among the reservations of a cell keeps its place, and can be written again', async () => {
    await store.reserveCell('c1', 'other', { members: 3, at }, 2);
    await rewrite(items.reservationsKey('c1'), (item) => Object.assign(item.tenants, { acme: 'damaged' }));
    expect(await store.reservations('c1')).toMatchObject({ other: { members: 3 }, acme: { members: 0 } });
    expect(await store.reserveCell('c1', 'third', { members: 3, at }, 2)).toBe(false);
    expect(await store.reserveCell('c1', 'acme', { members: 5, at }, 2)).toBe(true);
    expect((await store.reservations('c1')).acme).toEqual({ members: 5, at });
  });

  test('among the unhealthy tenants of a cell does not hide the others', async () => {
    for (const tenantId of ['acme', 'other']) await store.noteUnhealthy('c1', tenantId, clock.now());
    await rewrite(items.unhealthyKey('c1', 'acme'), (item) => Object.assign(item, { since: 7 }));
    expect(await store.unhealthyTenants('c1')).toMatchObject([
      { tenantId: 'acme' },
      { tenantId: 'other', since: at },
    ]);
  });
});
