import { DynamoDBClient, PutItemCommand } from '@aws-sdk/client-dynamodb';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { authorsKeyOf, readAuthorsKey, readDeltaName } from '../../contracts/backup/keys.ts';
import { unpackAuthors } from '../../contracts/delta/authors.ts';
import { DynamoTenantStore } from '../../lambdas/adapters/dynamo-tenant-store.ts';
import { orderFor } from '../../lambdas/features/1-cluster/users/order.ts';
import { isRemoved } from '../../lambdas/features/1-cluster/users/state.ts';
import { createModule } from '../../local/services/dynamodb/index.ts';
import { createWorld, type World } from '../lambdas/api/world.ts';
import { startCloud, type TestCloud } from '../local/services/cloud.ts';
import { tenantTable } from '../local/services/tenant-table.ts';
import { fixture } from './fixture.ts';

/** Today's code on the items and objects that release 0.8 has stored (make-samples.ts). */
const { at, items, answers, usersOrder, delta } = fixture('samples-0.8');
let cloud: TestCloud;
let world: World;

beforeAll(async () => {
  cloud = await startCloud(createModule);
  const { ref: tableName } = await cloud.provision('AWS::DynamoDB::GlobalTable', 'Samples', tenantTable);
  const client = new DynamoDBClient(cloud.client);
  for (const Item of items) await client.send(new PutItemCommand({ TableName: tableName, Item }));
  const clock = { now: () => new Date(at), sleep: async () => undefined };
  world = createWorld({ clock, store: new DynamoTenantStore({ tableName, clock, client }) });
});
afterAll(() => cloud?.stop());

test('users keep their permissions and passwords, count as applied, and stay removed', async () => {
  const path = '/v1/tenants/acme/users';
  expect((await world.send('GET', path)).body).toMatchObject(answers[path]);
  const tenant = (await world.deps.store.get('acme'))!;
  expect(orderFor(tenant).mode).toBe('check');
  const checked = { incarnation: 99, isBehind: true };
  const behind = {
    ...tenant,
    incarnation: { ...tenant.incarnation, number: 99 },
    users: { ...tenant.users, checked },
  };
  expect(orderFor(behind).users).toMatchObject(usersOrder.users);
  expect(usersOrder.users).toContainEqual(
    expect.objectContaining({ name: 'app', passwordHash: expect.any(String) }),
  );
  expect(['former', 'app'].map((name) => isRemoved(tenant, name))).toEqual([true, false]);
});

test.each([
  ['a resized tenant', '/v1/usage?month=2026-01'],
  ['a deleted tenant', '/v1/usage?month=2026-01&tenants=deleted'],
])('the usage of %s is the same', async (_, path) => {
  // Prices may change.
  const amounts = answers[path].items.map(({ usd: _usd, ...others }) => others);
  expect(amounts).toMatchObject([{ unknownHours: 0 }]);
  expect((await world.send('GET', path)).body.items).toMatchObject(amounts);
});

test('the authors of a delta are found and read', async () => {
  const ref = readDeltaName(delta.key, 0)!;
  expect(authorsKeyOf(ref)).toBe(delta.authorsKey);
  expect(readAuthorsKey(delta.authorsKey)).toEqual({ first: ref.first, id: ref.id });
  expect(await unpackAuthors(Buffer.from(delta.object, 'base64'), ref)).toEqual(delta.authors);
});
